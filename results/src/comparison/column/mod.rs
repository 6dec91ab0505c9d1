//! Compares one metric between base and candidate, across several cells.
//!
//! The metric has one value per trial. A change is *significant* if a test over the trials,
//! corrected for the number of cells, detects it.
//!
//! Trials that ran together are tested as paired ratios (`stats::ratios`). Independent trials get a
//! Mann-Whitney test and a bootstrap interval. In both cases, Holm's method then corrects the
//! p-values of all cells.

mod bootstrap;
mod holm;
mod mann_whitney;

use std::cmp::Ordering;
use std::ops::Range;

use serde::Serialize;
use text::message::text;

use crate::evidence::resolution::COMPARED_SHARE_MIN;
use crate::evidence::{Question, unserved};
use crate::metrics::over_time::stalls;
use crate::run::CellResult;
use crate::run::latency::Latency;
use crate::run::metric::Metric;
use crate::run::queries::serving::{SERVED, SLO_ATTAINMENT, STALL_MAX, TIMEOUT_SHARE};
use crate::stats::margins::NEGLIGIBLE;
use crate::stats::median::median;
use crate::stats::percentiles::Percentile;
use crate::stats::ratios::{Looks, Ratios};

/// The significance level: the accepted false-positive rate for each metric over all its cells.
pub const LEVEL: f64 = 0.05;

/// The fewest pairs of trials from which a t test concludes.
pub const PAIRS_MIN: usize = 3;

/// A metric that is compared.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Figure {
    /// Its name in gates.
    pub name: &'static str,
    /// The metric.
    pub metric: Metric,
    /// The direction of improvement.
    pub better: Better,
}

impl Figure {
    /// Whether it counts messages instead of measuring time.
    pub(crate) const fn is_count(&self) -> bool {
        matches!(self.metric, Metric::CostCommands | Metric::RoundTrips)
    }

    /// Why its values in the trials of `cell` cannot be compared; `None` if they can.
    pub(crate) fn distrust(&self, cell: &CellResult) -> Option<String> {
        self.metric.distrust(cell).or_else(|| Question::new(self.metric, cell).read().distrust())
    }

    /// `value` as it enters a ratio. A metric that is often 0 counts as at least its resolution, or
    /// one timeout would be infinitely worse than none.
    fn resolved(&self, value: f64) -> f64 {
        match self.metric {
            Metric::TimeoutShare => value.max(COMPARED_SHARE_MIN),
            Metric::Stall => value.max(stalls::RESOLUTION as f64 / 1e3),
            _ => value,
        }
    }

    /// Its values in the trials of `candidate`, as multiples of those in `base`.
    pub(crate) fn ratios(&self, base: &CellResult, candidate: &CellResult) -> Option<Ratios> {
        let resolved = |cell: &CellResult| {
            let values = cell.per_trial.get(self.name)?.iter();
            Some(values.map(|value| Some(self.resolved((*value)?))).collect::<Vec<_>>())
        };
        Ratios::of(&resolved(base)?, &resolved(candidate)?)
    }
}

/// The metrics compared for every cell. [`gated`] has the complete list.
pub const FIGURES: [Figure; 7] = [
    Figure { name: "throughput", metric: Metric::Throughput, better: Better::More },
    Figure { name: "goodput", metric: Metric::Goodput, better: Better::More },
    latency("response.p50", Latency::Response, Percentile::P50),
    latency("response.p99", Latency::Response, Percentile::P99),
    latency("wait.p99", Latency::Wait, Percentile::P99),
    latency("hand-over.p50", Latency::HandOver, Percentile::P50),
    Figure { name: "cost.commands", metric: Metric::CostCommands, better: Better::Less },
];

/// The metrics compared in addition to [`FIGURES`].
const ADDED: [Figure; 3] = [
    Figure { name: "cost.round-trips", metric: Metric::RoundTrips, better: Better::Less },
    Figure { name: SERVED, metric: Metric::Served, better: Better::More },
    Figure { name: SLO_ATTAINMENT, metric: Metric::SloAttainment, better: Better::More },
];

/// The metrics that are compared only if a rule names them, because they are usually 0, or set by the
/// scenario.
const ON_REQUEST: [Figure; 3] = [
    latency("hold.p50", Latency::Hold, Percentile::P50),
    Figure { name: TIMEOUT_SHARE, metric: Metric::TimeoutShare, better: Better::Less },
    Figure { name: STALL_MAX, metric: Metric::Stall, better: Better::Less },
];

/// Every metric that is always compared. A gate can compare each with a base. It starts with
/// [`FIGURES`].
pub fn gated() -> impl Iterator<Item = &'static Figure> {
    FIGURES.iter().chain(&ADDED)
}

/// Every metric that a gate can compare with a base.
pub fn comparable() -> impl Iterator<Item = &'static Figure> {
    gated().chain(&ON_REQUEST)
}

const fn latency(name: &'static str, latency: Latency, point: Percentile) -> Figure {
    Figure { name, metric: Metric::Latency(latency, point), better: Better::Less }
}

/// The direction in which a metric improves.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Better {
    /// Higher is better.
    More,
    /// Lower is better.
    Less,
}

impl Better {
    pub(super) const fn opposite(self) -> Self {
        match self {
            Self::More => Self::Less,
            Self::Less => Self::More,
        }
    }

    /// The outcome if the metric moved in the direction `way`.
    fn of(self, way: Self) -> Outcome {
        if self == way { Outcome::Better } else { Outcome::Worse }
    }
}

/// The outcome of a comparison.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Outcome {
    /// Neither side measured it.
    NotMeasured,
    /// No significant change.
    Same,
    /// Significantly better.
    Better,
    /// Inconclusive.
    NoData,
    /// Significantly worse.
    Worse,
}

/// The change of one metric of one cell from base to candidate. Durations are in microseconds,
/// rates per second, and shares between 0 and 1.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Change {
    /// The name of the metric, as in gates.
    pub figure: &'static str,
    /// The number of trials of base and candidate.
    pub trials: [usize; 2],
    /// Median of the base's trials.
    pub base: Option<f64>,
    /// Median of the candidate's trials.
    pub candidate: Option<f64>,
    /// The estimate of candidate / base: from pairs of trials for variants, and otherwise from the
    /// medians.
    pub ratio: Option<f64>,
    /// The 95% confidence interval of the ratio.
    pub interval: Option<(f64, f64)>,
    /// The two-sided p-value of the test over the trials.
    pub p: Option<f64>,
    /// The p-value, Holm-corrected for the number of cells.
    pub p_adjusted: Option<f64>,
    /// Whether the metric got better, got worse or stayed the same.
    pub outcome: Outcome,
    /// The outcome of the test, if `outcome` was downgraded because the sides are separate runs and
    /// a change in the host may be the cause.
    pub looks: Option<Outcome>,
    /// Why there is no conclusion, if so.
    pub why: Option<String>,
}

impl Change {
    /// Creates a change from two values, without a significance test.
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

    /// Whether the change is not significant, although its confidence interval allows a large
    /// change in the direction `way`.
    pub(super) fn may_hide(&self, way: Better) -> bool {
        let ratios = self.interval.or(self.ratio.map(|ratio| (ratio, ratio)));
        self.outcome == Outcome::Same
            && ratios.is_some_and(|(low, high)| match way {
                Better::More => high > 1.0 + NEGLIGIBLE,
                Better::Less => low < 1.0 - NEGLIGIBLE,
            })
    }

    /// Whether the change is not significant, but its confidence interval is too wide to call the
    /// two sides equal.
    pub(crate) fn is_inconclusive(&self) -> bool {
        self.may_hide(Better::More) || self.may_hide(Better::Less)
    }
}

/// A range of the trials of a cell.
#[derive(Debug, Clone)]
pub struct Trials<'r> {
    /// The cell.
    pub cell: &'r CellResult,
    /// Trial indices, from 0. Indices beyond its last trial are ignored.
    pub which: Range<usize>,
}

impl<'r> Trials<'r> {
    /// All trials of `cell`.
    pub const fn all(cell: &'r CellResult) -> Self {
        Self { cell, which: 0..usize::MAX }
    }

    pub(crate) fn values(&self, figure: &Figure) -> Vec<f64> {
        per_trial(figure, self).values
    }
}

/// Compares `figure` in each pair of base and candidate, and corrects the tests for the number of
/// pairs.
pub fn column(figure: &Figure, pairs: &[[Trials<'_>; 2]]) -> Vec<Change> {
    compared(figure, pairs, None)
}

/// Like [`column`], for all trials of cells whose trials with the same index ran together.
pub(crate) fn paired_column(
    figure: &Figure,
    pairs: &[[Trials<'_>; 2]],
    looks: Looks,
) -> Vec<Change> {
    compared(figure, pairs, Some(looks))
}

fn compared(figure: &Figure, pairs: &[[Trials<'_>; 2]], paired: Option<Looks>) -> Vec<Change> {
    let mut column: Vec<Change> = pairs.iter().map(|pair| change(figure, pair, paired)).collect();
    conclude(&mut column, figure.better, paired);
    column
}

/// Compares one metric of one cell, before the correction for multiple comparisons.
fn change(figure: &Figure, [base, candidate]: &[Trials<'_>; 2], paired: Option<Looks>) -> Change {
    let before = per_trial(figure, base);
    let after = per_trial(figure, candidate);
    let mut change = Change {
        trials: [before.values.len(), after.values.len()],
        ..Change::untested(figure.name, median(before.values.clone()), median(after.values.clone()))
    };

    if before.values.is_empty() && after.values.is_empty() {
        change.why = before.scarcity.and(after.scarcity);
        return change;
    }

    // The outcome stays inconclusive unless `conclude` finds a usable test.
    change.outcome = Outcome::NoData;
    if let Some(why) = before.why_unusable("base").or(after.why_unusable("candidate")) {
        change.why = Some(why);
        return change;
    }
    if figure.better == Better::More && [change.base, change.candidate] == [Some(0.0); 2] {
        change.why = Some(text!("comparison-both-zero"));
        return change;
    }

    let ratio = change
        .candidate
        .zip(change.base)
        .map(|(candidate, base)| figure.resolved(candidate) / figure.resolved(base));
    change.ratio = ratio.filter(|ratio| ratio.is_finite());
    if change.ratio.is_some_and(|ratio| ratio <= 1.0 + NEGLIGIBLE)
        && let Some(why) = unserved::added(figure.metric, base.cell, candidate.cell)
    {
        change.why = Some(why);
        return change;
    }

    if let Some(looks) = paired {
        let ratios = figure.ratios(base.cell, candidate.cell);
        change.trials = [ratios.map_or(1, |ratios| ratios.pairs); 2];
        change.ratio = ratios.map(Ratios::estimate).or(change.ratio);
        change.interval = ratios.and_then(|ratios| ratios.interval(looks));
        change.p = ratios.map_or(Some(1.0), |ratios| ratios.p_value(looks));
    } else {
        let [before, after] = [before, after].map(|side| {
            side.values.iter().map(|value| figure.resolved(*value)).collect::<Vec<_>>()
        });
        change.interval = bootstrap::ratio_interval(&before, &after);
        change.p = mann_whitney::p_value(&before, &after);
    }
    change
}

/// The values of a metric in the trials that measured it. A trial with too few samples has no
/// percentile.
struct PerTrial {
    values: Vec<f64>,
    /// Why the trials had too few samples for the metric, if so.
    scarcity: Option<String>,
    /// Why the values cannot be trusted, if so.
    distrust: Option<String>,
}

impl PerTrial {
    fn why_unusable(&self, side: &str) -> Option<String> {
        if let Some(why) = &self.distrust {
            return Some(of_side(side, why));
        }
        self.values.is_empty().then(|| match &self.scarcity {
            Some(why) => of_side(side, why),
            None if side == "base" => text!("comparison-base-not-measured"),
            None => text!("comparison-candidate-not-measured"),
        })
    }
}

/// Says that `why` concerns `side`, which is `base` or `candidate`.
pub(super) fn of_side(side: &str, why: &str) -> String {
    if side == "base" {
        text!("comparison-base-reason", why)
    } else {
        text!("comparison-candidate-reason", why)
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
        scarcity: figure.metric.scarcity(cell).map(|why| text!("comparison-in-each-trial", why)),
        distrust: figure.distrust(cell),
    }
}

/// Applies Holm's correction to the tests of one metric, and sets their outcomes.
fn conclude(column: &mut [Change], better: Better, paired: Option<Looks>) {
    let mut tested: Vec<&mut Change> =
        column.iter_mut().filter(|change| change.p.is_some()).collect();
    let p_values: Vec<f64> = tested.iter().filter_map(|change| change.p).collect();
    for (change, p) in tested.iter_mut().zip(holm::adjusted(&p_values)) {
        change.p_adjusted = Some(p);

        // With few trials, a rank test cannot be significant, so finding no difference means
        // nothing and the outcome stays inconclusive. A single t test of pairs can be.
        let [base, candidate] = change.trials;
        let has_few = mann_whitney::least_p_value(base, candidate) * p_values.len() as f64 >= LEVEL;
        let has_t_test = paired == Some(Looks::Once) && base >= PAIRS_MIN;
        if has_few && !has_t_test {
            change.why = Some(too_few(change.trials, p_values.len()));
            continue;
        }

        // The distributions can differ while the medians are equal. The change then has no
        // direction, and counts as `Same`.
        let direction = match change.ratio {
            Some(ratio) => ratio.partial_cmp(&1.0),
            None => change.candidate.partial_cmp(&change.base),
        };
        change.outcome = match direction {
            Some(Ordering::Greater) if p < LEVEL => better.of(Better::More),
            Some(Ordering::Less) if p < LEVEL => better.of(Better::Less),
            _ => Outcome::Same,
        };

        // Few pairs pass only if their interval excludes a large regression.
        if has_few && change.may_hide(better.opposite()) {
            change.outcome = Outcome::NoData;
            change.why = Some(text!("comparison-too-few-pairs", count = base));
        }
    }
}

fn too_few([base, candidate]: [usize; 2], cells: usize) -> String {
    let needed = trials_needed(cells);
    text!(
        "comparison-too-few-trials",
        base,
        candidate,
        what = text!("cells", count = cells),
        count = needed
    )
}

/// The fewest trials per side with which a change in one of `cells` cells can be significant.
pub fn trials_needed(cells: usize) -> usize {
    let mut trials = 1;
    while mann_whitney::least_p_value(trials, trials) * cells.max(1) as f64 >= LEVEL {
        trials += 1;
    }
    trials
}
