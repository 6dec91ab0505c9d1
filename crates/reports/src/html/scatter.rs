//! A scatter plot of the headline rate against recovery time, with one point for each strategy.

use itertools::Itertools as _;
use results::run::decision::{Candidate, Decision};
use results::run::wording;
use text::lang::Lang;

use crate::group::Group;
use crate::value::Value;

/// The points and axis ticks of the plot. Positions are percentages of the plot, from its lower
/// left corner.
pub(super) struct Scatter<'a> {
    /// The cells whose rates it shows: the first that ran without faults.
    pub(super) group: &'a Group<'a>,
    pub(super) marks: Vec<Mark<'a>>,
    pub(super) x_ticks: Vec<(f64, String)>,
    pub(super) y_ticks: Vec<(f64, String)>,
}

pub(super) struct Mark<'a> {
    pub(super) x: f64,
    pub(super) y: f64,
    pub(super) candidate: &'a Candidate,
    pub(super) values: String,
}

impl<'a> Scatter<'a> {
    /// Lays out the plot; `None` if no strategy has both a rate and a recovery time.
    pub(super) fn of(decision: &'a Decision, groups: &'a [Group<'a>]) -> Option<Self> {
        let mut healthy = groups.iter().filter(|group| !group.cells[0].head.has_fault());
        let group = healthy.find(|group| group.has(group.headline()))?;

        let rate = |name: &str| group.headline().value(group.cell_of(name)?).magnitude();
        let points = decision
            .strategies
            .iter()
            .filter_map(|it| Some((it.recovery?.us as f64, rate(&it.strategy)?, it)))
            .collect_vec();

        let (width, x_ticks) = axis(
            points.iter().map(|(recovery, ..)| *recovery).reduce(f64::max)?,
            wording::duration,
        );
        let (height, y_ticks) =
            axis(points.iter().map(|(_, rate, _)| *rate).reduce(f64::max)?, wording::number);

        let marks = points.into_iter().map(|(x, y, candidate)| {
            let values = format!(
                "{}/s, {}",
                wording::number(y),
                Value::span(candidate.recovery).show(Lang::En)
            );
            Mark { x: 100.0 * x / width, y: 100.0 * y / height, candidate, values }
        });
        Some(Self { group, marks: marks.collect(), x_ticks, y_ticks })
    }
}

/// The length of an axis from zero to beyond `max`, and its round ticks.
fn axis(max: f64, show: fn(f64) -> String) -> (f64, Vec<(f64, String)>) {
    let length = max.max(1.0) * 1.15;

    // The step is the smallest round number of which five cover the axis.
    let unit = 10_f64.powf((length / 5.0).log10().floor());
    let step = unit
        * [1.0, 2.0, 5.0].into_iter().find(|factor| unit * factor * 5.0 >= length).unwrap_or(10.0);
    let ticks = (1..=5).map(|index| f64::from(index) * step).filter(|tick| *tick <= length);
    (length, ticks.map(|tick| (100.0 * tick / length, show(tick))).collect())
}
