//! Which of some locks leads, and how far the slowest are behind. The ratios are those of the
//! values in the table; the paired trials only tell a lead from noise.

use itertools::Itertools as _;
use results::cause::host;
use results::metrics::saturation;
use results::run::CellResult;
use results::run::wording::whole_percent;
use results::stats::RANKED_TRIALS_MIN as TRIALS_MIN;
use results::stats::margins::ALIKE_PERCENT;
use text::lang::{Lang, tr};
use text::order::Ordered;
use text::prose::enumeration;

use crate::column::Column;
use crate::columns::P99;
use crate::ranking::{Basis, Ranking, Relative, eligible, rank};

/// A clause names this many of the slowest locks, and at most as many leaders.
const NAMED: usize = 2;

pub(super) struct Standing<'r> {
    pub(super) basis: Basis,
    column: &'static Column,
    /// The eligible cells with their values, the best first.
    cells: Vec<(&'r CellResult, f64)>,
    has_enough_trials: bool,
    /// Whether another lock ran, but is not eligible.
    has_excluded: bool,
}

impl<'r> Standing<'r> {
    /// The standing of `all` by their `rate` or their p99; `None` if they cannot be compared.
    pub(super) fn of(all: &[&'r CellResult], rate: &'static Column) -> Option<Self> {
        let cells = all.iter().copied().filter(|cell| eligible(cell)).collect_vec();
        let has_enough_trials = cells.len() == 1 || rank(&cells)? != Ranking::TooFewTrials;
        let has_excluded = all.iter().any(|cell| cell.verdict.is_some() && !eligible(cell));

        let basis = Basis::of(&cells);
        let (column, sign) = if basis == Basis::Throughput { (rate, -1.0) } else { (&P99, 1.0) };
        let valued = cells.into_iter().map(|cell| Some((cell, column.value(cell).magnitude()?)));
        let valued = valued.collect::<Option<Vec<_>>>()?.into_iter();
        let cells = valued.ordered_by(|(_, a), (_, b)| (sign * a).total_cmp(&(sign * b))).collect();
        Some(Self { basis, column, cells, has_enough_trials, has_excluded })
            .filter(|it| it.best() > 0.0)
    }

    pub(super) fn best(&self) -> f64 {
        self.cells[0].1
    }

    pub(super) const fn is_contest(&self) -> bool {
        self.cells.len() > 1
    }

    /// Whether one of the compared locks may do better on a host with more CPU time to spare.
    pub(super) fn depends_on_host(&self) -> bool {
        let is_short_of_cpu =
            |cell: &CellResult| saturation::host(cell.host_cpu_percent) || host::may_limit(cell);
        self.is_contest() && self.cells.iter().any(|(cell, _)| is_short_of_cpu(cell))
    }

    pub(super) fn clause(&self, lang: Lang) -> String {
        let (best, _) = self.cells[0];
        let value = self.column.value(best).show(lang);
        let figure = match self.basis {
            Basis::Throughput => format!("{value}/s"),
            Basis::Latency => tr!(lang, "a p99 of {value}", "p99 {value}"),
        };
        let name = best.head.strategy_label();
        if !self.is_contest() {
            return tr!(lang, "{name} has {figure}", "{name} 的结果为 {figure}");
        }

        let level = self.cells.iter().filter(|(cell, _)| !self.is_behind(cell));
        let level = level.map(|(cell, _)| cell.head.strategy_label().to_owned()).collect_vec();
        // Noise can keep a lock level although a faster one is behind.
        let are_best = self.cells[..level.len()].iter().all(|(cell, _)| !self.is_behind(cell));
        let lead = match level.len() {
            _ if !self.has_enough_trials => tr!(
                lang,
                "{name} has {figure}, but a ranking needs {TRIALS_MIN} trials",
                "{name} 的结果为 {figure}，但排名至少需要 {TRIALS_MIN} 轮"
            ),
            1 => tr!(lang, "{name} leads with {figure}", "{name} 以 {figure} 领先"),
            count if are_best && count <= NAMED && count < self.cells.len() => {
                let names = enumeration(level, lang);
                tr!(lang, "{names} lead", "{names} 并列领先")
            }
            _ => tr!(lang, "no lock is clearly ahead", "没有明显的领先者"),
        };
        let among = if self.has_excluded {
            lang.pick(" among the valid locks", "（仅无违规的锁）")
        } else {
            ""
        };
        let gap = self.gap(lang);
        tr!(lang, "{lead}{among}; {gap}", "{lead}{among}；{gap}")
    }

    /// Whether the paired trials show `cell` behind the best by more than noise.
    fn is_behind(&self, cell: &CellResult) -> bool {
        Relative::of(self.column, cell, self.cells[0].0)
            .is_some_and(|it| it.is_lead() && (it.ratio < 1.0) == (self.basis == Basis::Throughput))
    }

    fn gap(&self, lang: Lang) -> String {
        let distance = |value: f64| (value / self.best() - 1.0).abs();
        let is_far = |value: f64| 100.0 * distance(value) > ALIKE_PERCENT;
        let far = self.cells.iter().filter(|(cell, value)| {
            is_far(*value) && (!self.has_enough_trials || self.is_behind(cell))
        });
        let shares = far.tail(NAMED).map(|(cell, value)| {
            let name = cell.head.strategy_label();
            let ratio = value / self.best();
            let share = whole_percent(ratio);
            match self.basis {
                Basis::Throughput => tr!(lang, "{name} has {share}", "{name} 为最高速率的 {share}"),
                Basis::Latency => {
                    tr!(lang, "{name} has {ratio:.1}", "{name} 为最低 p99 的 {ratio:.1} 倍")
                }
            }
        });

        let shares = enumeration(shares, lang);
        let widest = whole_percent(distance(self.cells[self.cells.len() - 1].1).max(0.01));
        match self.basis {
            _ if shares.is_empty() => {
                tr!(lang, "the locks differ by up to {widest}", "各锁最多相差 {widest}")
            }
            Basis::Throughput => shares + lang.pick(" of the best rate", ""),
            Basis::Latency => shares + lang.pick(" times the best p99", ""),
        }
    }
}
