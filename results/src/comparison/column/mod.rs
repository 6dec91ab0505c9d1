//! One figure of several cells, base against candidate, and what it shows.
//!
//! Each figure is taken per trial. A change is *shown* if the Mann-Whitney test over the trials, corrected for the number
//! of cells, finds it; how large it is, the ratio of the medians and its interval say.

mod bootstrap;
mod holm;
mod mann_whitney;

use std::cmp::Ordering;
use std::ops::Range;

use serde::Serialize;

use crate::run::CellResult;
use crate::run::metric::{Latency, Metric};
use crate::run::serving::{SERVED, SLO_ATTAINMENT};
use crate::stats::median::median;
use crate::stats::percentiles::Percentile;
use crate::text::quantity::quantity;

/// The chance of a false alarm that is taken, for each figure over all its cells.
pub const LEVEL: f64 = 0.05;

/// A figure that is compared.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Figure {
    /// Its name, as gates write it.
    pub name: &'static str,
    /// What it is. For `served` and `slo-attainment`, which [`Metric`] lacks, the metric with the same unit.
    pub metric: Metric,
    /// Which way it is better.
    pub better: Better,
}

impl Figure {
    /// Whether it counts messages instead of measuring time.
    pub(crate) const fn is_count(&self) -> bool {
        matches!(self.metric, Metric::CostCommands | Metric::RoundTrips)
    }
}

/// What is compared of every cell.
pub const FIGURES: [Figure; 7] = [
    Figure { name: "throughput", metric: Metric::Throughput, better: Better::More },
    Figure { name: "goodput", metric: Metric::Goodput, better: Better::More },
    latency("response.p50", Latency::Response, Percentile::P50),
    latency("response.p99", Latency::Response, Percentile::P99),
    latency("wait.p99", Latency::Wait, Percentile::P99),
    latency("hand-over.p50", Latency::HandOver, Percentile::P50),
    Figure { name: "cost.commands", metric: Metric::CostCommands, better: Better::Less },
];

/// What comparisons have in addition to [`FIGURES`].
const ADDED: [Figure; 3] = [
    Figure { name: "cost.round-trips", metric: Metric::RoundTrips, better: Better::Less },
    Figure { name: SERVED, metric: Metric::Throughput, better: Better::More },
    Figure { name: SLO_ATTAINMENT, metric: Metric::Goodput, better: Better::More },
];

/// Every metric that is compared, and that a gate can compare with a base. It starts with [`FIGURES`].
pub fn gated() -> impl Iterator<Item = &'static Figure> {
    FIGURES.iter().chain(&ADDED)
}

const fn latency(name: &'static str, latency: Latency, point: Percentile) -> Figure {
    Figure { name, metric: Metric::Latency(latency, point), better: Better::Less }
}

/// Which way a figure is better.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Better {
    /// The more the better.
    More,
    /// The less the better.
    Less,
}

impl Better {
    /// What it means that a figure went `way`.
    fn of(self, way: Self) -> Outcome {
        if self == way { Outcome::Better } else { Outcome::Worse }
    }
}

/// What came of a comparison.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Outcome {
    /// Neither was measured.
    NotMeasured,
    /// No change is shown.
    Same,
    /// Shown to be better.
    Better,
    /// It cannot be said.
    NoData,
    /// Shown to be worse.
    Worse,
}

/// One figure of one cell, base against candidate. Durations are microseconds, rates per second, shares 0 to 1.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Change {
    /// The figure, as gates name it.
    pub figure: &'static str,
    /// Trials of base and candidate.
    pub trials: [usize; 2],
    /// Median of the base's trials.
    pub base: Option<f64>,
    /// Median of the candidate's trials.
    pub candidate: Option<f64>,
    /// Candidate / base, of the medians.
    pub ratio: Option<f64>,
    /// Interval of the ratio at 95 %.
    pub interval: Option<(f64, f64)>,
    /// Of the Mann-Whitney test over the trials, two-sided.
    pub p: Option<f64>,
    /// The same, corrected for the number of cells (Holm).
    pub p_adjusted: Option<f64>,
    /// What that means.
    pub outcome: Outcome,
    /// What it looks like, where that may be the machine.
    pub looks: Option<Outcome>,
    /// Why nothing can be said, if so.
    pub why: Option<String>,
}

/// A change within this share is too small to matter.
const NEGLIGIBLE: f64 = 0.1;

impl Change {
    /// Two values, before any test.
    pub(super) const fn untested(
        figure: &'static str,
        base: Option<f64>,
        candidate: Option<f64>,
    ) -> Self {
        Self {
            figure,
            trials: [0; 2],
            base,
            candidate,
            ratio: None,
            interval: None,
            p: None,
            p_adjusted: None,
            outcome: Outcome::NotMeasured,
            looks: None,
            why: None,
        }
    }

    /// Whether no change is significant, although the interval allows a large one in the direction `way`.
    pub(super) fn may_hide(&self, way: Better) -> bool {
        let ratios = self.interval.or(self.ratio.map(|ratio| (ratio, ratio)));
        self.outcome == Outcome::Same
            && ratios.is_some_and(|(low, high)| match way {
                Better::More => high > 1.0 + NEGLIGIBLE,
                Better::Less => low < 1.0 - NEGLIGIBLE,
            })
    }

    /// Whether "no significant change" does not mean "about the same".
    pub(crate) fn is_inconclusive(&self) -> bool {
        self.may_hide(Better::More) || self.may_hide(Better::Less)
    }
}

/// Some of the trials of a cell.
#[derive(Debug, Clone)]
pub struct Trials<'r> {
    /// Which cell.
    pub cell: &'r CellResult,
    /// Which of its trials, from 0; those that it does not have are left out.
    pub which: Range<usize>,
}

impl<'r> Trials<'r> {
    /// All that the cell has.
    pub const fn all(cell: &'r CellResult) -> Self {
        Self { cell, which: 0..usize::MAX }
    }
}

/// `figure` in each pair of base and candidate; the tests are corrected for the number of pairs.
pub fn column(figure: &Figure, pairs: &[[Trials<'_>; 2]]) -> Vec<Change> {
    let mut column: Vec<Change> = pairs.iter().map(|pair| change(figure, pair)).collect();
    conclude(&mut column, figure.better);
    column
}

/// One figure of one cell, before the other cells are known.
fn change(figure: &Figure, [base, candidate]: &[Trials<'_>; 2]) -> Change {
    let (before, after) = (per_trial(figure, base), per_trial(figure, candidate));
    let mut change = Change {
        trials: [before.values.len(), after.values.len()],
        ..Change::untested(figure.name, median(before.values.clone()), median(after.values.clone()))
    };
    if before.values.is_empty() && after.values.is_empty() {
        change.why = before.scarcity.and(after.scarcity);
        return change;
    }
    change.outcome = Outcome::NoData;
    if let Some(why) = before.why_not("base").or(after.why_not("candidate")) {
        change.why = Some(why);
        return change;
    }
    if figure.better == Better::More && [change.base, change.candidate] == [Some(0.0); 2] {
        change.why = Some("0 on both sides: no decrease is possible".to_owned());
        return change;
    }
    let ratio = change.candidate.zip(change.base).map(|(candidate, base)| candidate / base);
    change.ratio = ratio.filter(|ratio| ratio.is_finite());
    change.interval = bootstrap::ratio_interval(&before.values, &after.values);
    change.p = mann_whitney::p_value(&before.values, &after.values);
    change
}

/// A figure of those trials of a cell that measured it; one with few samples in a trial has no percentile there.
struct PerTrial {
    values: Vec<f64>,
    scarcity: Option<String>,
    distrust: Option<String>,
}

impl PerTrial {
    fn why_not(&self, side: &str) -> Option<String> {
        if let Some(why) = &self.distrust {
            return Some(format!("{side}: {why}"));
        }
        self.values.is_empty().then(|| match &self.scarcity {
            Some(why) => format!("{side}: {why}"),
            None => format!("the {side} did not measure it"),
        })
    }
}

fn per_trial(figure: &Figure, Trials { cell, which }: &Trials<'_>) -> PerTrial {
    let trials = cell.per_trial.get(figure.name).map_or(&[][..], Vec::as_slice);
    let trials = trials.iter().take(which.end).skip(which.start);
    PerTrial {
        values: trials
            .flatten()
            .copied()
            .filter(|value| value.is_finite() && *value >= 0.0)
            .collect(),
        scarcity: figure.metric.scarcity(cell).map(|why| format!("in each trial {why}")),
        distrust: figure.metric.distrust(cell),
    }
}

/// Corrects the tests of one figure for their number, and says what each shows.
fn conclude(column: &mut [Change], better: Better) {
    let mut tested: Vec<&mut Change> =
        column.iter_mut().filter(|change| change.p.is_some()).collect();
    let p_values: Vec<f64> = tested.iter().filter_map(|change| change.p).collect();
    for (change, p) in tested.iter_mut().zip(holm::adjusted(&p_values)) {
        change.p_adjusted = Some(p);
        let [base, candidate] = change.trials;
        // Where even the clearest difference would not be shown, its absence shows nothing.
        if mann_whitney::least_p_value(base, candidate) * p_values.len() as f64 >= LEVEL {
            change.why = Some(too_few(change.trials, p_values.len()));
            continue;
        }
        // Trials can differ while their medians do not: then there is no way in which it changed.
        change.outcome = match change.candidate.partial_cmp(&change.base) {
            Some(Ordering::Greater) if p < LEVEL => better.of(Better::More),
            Some(Ordering::Less) if p < LEVEL => better.of(Better::Less),
            _ => Outcome::Same,
        };
    }
}

fn too_few([base, candidate]: [usize; 2], cells: usize) -> String {
    let needed = trials_needed(cells);
    let cells = quantity(cells, "cell");
    format!(
        "too few trials ({base} and {candidate}) to detect a difference in {cells}; each side needs {needed}"
    )
}

/// The smallest number of trials on each side with which a change of one of `cells` cells can be shown at all.
pub fn trials_needed(cells: usize) -> usize {
    let mut trials = 1;
    while mann_whitney::least_p_value(trials, trials) * cells.max(1) as f64 >= LEVEL {
        trials += 1;
    }
    trials
}
