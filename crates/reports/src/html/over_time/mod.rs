//! The charts over time, which the templates in `over-time/` lay out and `report.js` draws.
//!
//! A [`Board`] has the charts of one group of cells, with a column for each cell. A column is a
//! stack of `panels` on one time axis, below the `marks` of its faults, stalls and SLO miss. Each
//! panel has the same axes in all columns of its board.

mod board;
mod marks;
mod panels;
mod resources;
#[cfg(test)]
mod tests;

use std::cmp::Reverse;

use itertools::Itertools;
use results::metrics::over_time::chart::Chart;
use results::run::{CellResult, RunResult};
use text::lang::{Lang, tr};
use text::order::Order;

pub(super) use self::board::Board;
use self::board::Event;
use crate::group::Group;
use crate::model::Report;

/// The most cells that have these charts, which keeps the page of a large matrix small and quick.
const CELLS_MAX: usize = 32;
/// Featured boards after the first start collapsed once this many cells are shown.
const CELLS_OPEN: usize = 4;
/// A check writes half as many steps at most, so a longer chart is damaged.
const STEPS_MAX: usize = 240;

/// The boards of a report.
pub(super) struct Boards<'a> {
    /// Those in the section "Over time": their load varies, or one of their cells has an [`Event`].
    pub(super) featured: Vec<Board<'a>>,
    /// Those in the sections of their groups.
    others: Vec<Board<'a>>,
    /// Whether the load of a featured board varies.
    pub(super) load_varies: bool,
    /// The cells that have the data for charts, but are beyond the limit.
    omitted: Vec<&'a CellResult>,
}

impl<'a> Boards<'a> {
    pub(super) fn of(report: &'a Report<'a>) -> Self {
        let cells = report.groups.iter().flat_map(|group| group.cells.iter().copied());
        let mut shown = cells.filter(|cell| is_drawable(cell)).collect_vec();
        shown.order_by_key(|cell| Reverse((has_event(report.run, cell), cell.peak().is_some())));
        let omitted = shown.split_off(shown.len().min(CELLS_MAX));

        let boards = report.groups.iter().enumerate().filter_map(|(index, group)| {
            let cells = group.cells.iter().copied().filter(|cell| contains(&shown, cell));
            Board::of(report, index, &cells.collect_vec())
        });

        // An audit leads with its findings, and a capacity search with its curve.
        let can_feature = !report.run.is_audit() && report.run.capacity.is_empty();
        let (mut featured, others): (Vec<_>, Vec<_>) =
            boards.partition(|board| can_feature && (board.has_event() || board.load_varies()));
        featured.order_by_key(|board| Reverse((board.load_varies(), board.has_event())));

        let mut cells_so_far = 0;
        for (place, board) in featured.iter_mut().enumerate() {
            cells_so_far += board.cells.len();
            board.is_open = place == 0 || cells_so_far <= CELLS_OPEN;
        }

        let load_varies = featured.iter().any(Board::load_varies);
        Self { featured, others, load_varies, omitted }
    }

    /// The board that belongs in the section of the group at `index`.
    pub(super) fn within(&self, index: usize) -> Option<&Board<'a>> {
        self.others.iter().find(|board| board.index == index)
    }

    /// Whether the board of the group at `index` is in the section "Over time".
    pub(super) fn features(&self, index: usize) -> bool {
        self.featured.iter().any(|board| board.index == index)
    }

    /// Whether every cell of `group` that ran has these charts.
    pub(super) fn cover(&self, group: &Group<'_>) -> bool {
        let mut ran =
            group.cells.iter().filter(|cell| cell.activity.is_some() || !cell.series.is_empty());
        ran.all(|cell| is_drawable(cell)) && !self.omit_from(group)
    }

    /// Whether a cell of `group` is beyond the limit.
    pub(super) fn omit_from(&self, group: &Group<'_>) -> bool {
        group.cells.iter().any(|cell| contains(&self.omitted, cell))
    }

    /// Says that the limit was reached; `None` if it was not.
    pub(super) fn limit_note(&self, lang: Lang) -> Option<String> {
        if self.omitted.is_empty() {
            return None;
        }

        let all = CELLS_MAX + self.omitted.len();
        Some(tr!(
            lang,
            "Only {CELLS_MAX} of {all} cells have charts over time, first those that missed the \
             SLO, stalled or grew. run.json has the data of all, as over_time.",
            "{all} 个单元中只有 {CELLS_MAX} 个绘制了时序图，SLO 未达标、出现停顿或增长的单元优先。\
             全部数据见 run.json 中的 over_time。"
        ))
    }
}

fn contains(cells: &[&CellResult], cell: &CellResult) -> bool {
    cells.iter().any(|other| std::ptr::eq(*other, cell))
}

fn has_event(run: &RunResult, cell: &CellResult) -> bool {
    Event::ALL.iter().any(|event| event.occurred_in(run, cell))
}

/// Whether `cell` has a chart whose steps all begin within its window.
fn is_drawable(cell: &CellResult) -> bool {
    let Some(over_time) = cell.over_time.as_deref() else {
        return false;
    };

    let Chart { step_us, length_us, offered, .. } = &over_time.chart;
    let steps = offered.len();
    (1..=STEPS_MAX).contains(&steps)
        && *step_us > 0
        && step_us.saturating_mul(steps as u64 - 1) < *length_us
}
