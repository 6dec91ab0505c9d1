//! Compares the performance and safety of a base and a candidate, cell by cell.
//!
//! Each metric has one value per trial. The trials of two variants ran together, so they are
//! compared in pairs, by their index in `CellResult::per_trial`. Those of two runs are compared as
//! independent samples. A performance change between two separate runs is never conclusive, because
//! each run is a single sample of the host. Violations are compared by count: a single additional
//! one is a regression, regardless of performance.
//!
//! [`compare`] pairs the cells, and the `column` module tests each metric across all the pairs.
//! `comparability` lists how the runs differ in scenario and environment. `Assessed` joins the
//! resulting [`Comparison`] with the remarks of the scenario's rules, and `table` renders it.
//! `difference` says which part of the time, and which commands, are behind a change. `trend`
//! follows one metric over many runs instead of two.
//!
//! A cell is one combination of strategy, workload, load and fault; a trial is one repetition of
//! it. A control is a strategy with a known verdict that is run to validate the checkers.

pub mod assessed;
pub mod column;
mod comparability;
pub mod difference;
mod gate_metrics;
pub mod hidden_waits;
pub mod pace;
mod separate_runs;
pub mod table;
pub mod trend;

pub(crate) use column::paired_column;
pub use column::{
    Better, Change, FIGURES, Figure, LEVEL, Outcome, PAIRS_MIN, Trials, column, comparable, gated,
    trials_needed,
};
pub use comparability::differences;
pub use separate_runs::APART;
use serde::Serialize;
use text::message::text;

use crate::run::metric::Metric;
use crate::run::{CellResult, GateResult, RunResult};
use crate::stats::ratios::Looks;

/// One side of a comparison.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Side {
    /// Id of the run.
    pub run: String,
    /// The variant; `None` for the whole run.
    pub variant: Option<String>,
}

/// The change in the violations of a cell from base to candidate.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct SafetyChange {
    /// The base's violations of the kinds that decide the verdict.
    pub base: Option<u64>,
    /// The candidate's violations of the kinds that decide the verdict.
    pub candidate: Option<u64>,
    /// The conclusion.
    pub outcome: Outcome,
    /// Which kinds increased, or why the result is inconclusive.
    pub why: Option<String>,
}

/// One cell that both sides have.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct CellChange {
    /// Id of the base's cell.
    pub base: String,
    /// Id of the candidate's cell.
    pub candidate: String,
    /// Violations.
    pub violations: SafetyChange,
    /// Metrics, in the order of [`gated`], and then those that are shown only because a gate sets a
    /// threshold on them.
    pub figures: Vec<Change>,
}

/// A comparison of two runs, or of two variants of one run.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Comparison {
    /// Version of this document: 1.
    pub format: u32,
    /// The reference side.
    pub base: Side,
    /// The side under test.
    pub candidate: Side,
    /// Whether both runs are trusted: every control had its expected verdict.
    pub trusted: bool,
    /// How the runs differ in scenario or environment; empty for comparable runs and for variants
    /// of one run.
    pub differences: Vec<String>,
    /// The minimum and maximum candidate / base ratio of the controls' throughput. Controls are
    /// identical in every run, so at least this much change is due to the host. `None` for variants
    /// of one run, or if no control was measured in both.
    pub controls: Option<(f64, f64)>,
    /// Cells that both sides have.
    pub cells: Vec<CellChange>,
    /// Cells that only one side has.
    pub unpaired: Vec<String>,
    /// Warnings that undermine the whole comparison, such as an untrusted run.
    pub warnings: Vec<String>,
}

impl Comparison {
    /// Whether either side measured any metric.
    pub fn has_figures(&self) -> bool {
        let mut metrics = self.cells.iter().flat_map(|cell| &cell.figures);
        metrics.any(|change| change.outcome != Outcome::NotMeasured)
    }
}

/// Compares the given variant of each run, or all its cells for `None`. Cells are paired by the
/// names of their strategy, workload, load and other dimensions, and by order if several have the
/// same names.
pub fn compare(
    (base, base_variant): (&RunResult, Option<&str>),
    (candidate, candidate_variant): (&RunResult, Option<&str>),
) -> Comparison {
    let whole = base_variant.is_none() && candidate_variant.is_none();
    let Paired { pairs, unpaired } =
        paired(of(base, base_variant), of(candidate, candidate_variant), whole);
    let unpaired = unpaired.into_iter().map(|(cell, side)| {
        text!("comparison-cell-unpaired", cell = cell.head.id, what = side_name(side))
    });

    let apart = base.run != candidate.run;
    // Rules against a base decide how many trials their run has.
    let is_sequential = base.gates.iter().any(GateResult::may_add_trials);
    let looks = if is_sequential { Looks::Repeated } else { Looks::Once };
    let mut cells = changes(&pairs, (!apart && !whole).then_some(looks));
    if apart {
        cells.iter_mut().flat_map(|cell| &mut cell.figures).for_each(separate_runs::downgrade);
    }

    for (cell, pair) in cells.iter_mut().zip(pairs) {
        cell.figures.extend(gate_metrics::changes([base, candidate], pair.into()));
    }

    let side = |run: &RunResult, variant: Option<&str>| Side {
        run: run.run.clone(),
        variant: variant.map(str::to_owned),
    };
    Comparison {
        format: 1,
        base: side(base, base_variant),
        candidate: side(candidate, candidate_variant),
        trusted: base.trusted && candidate.trusted,
        differences: differences(base, candidate),
        controls: if apart { separate_runs::controls(base, candidate) } else { None },
        cells,
        unpaired: unpaired.collect(),
        warnings: [("base", base), ("candidate", candidate)]
            .into_iter()
            .filter_map(doubt)
            .collect(),
    }
}

/// The cells of two sides, matched into pairs.
#[derive(Debug)]
pub struct Paired<'r> {
    /// Base and candidate.
    pub pairs: Vec<(&'r CellResult, &'r CellResult)>,
    /// Cells without a counterpart, each with the name of the side that lacks it.
    pub unpaired: Vec<(&'r CellResult, &'static str)>,
}

/// Pairs the cells of two sides. With `whole`, paired cells must also belong to the same variant.
pub fn paired<'r>(
    base: Vec<&'r CellResult>,
    mut candidate: Vec<&'r CellResult>,
    whole: bool,
) -> Paired<'r> {
    let point = |cell: &CellResult| (axes(cell), whole.then(|| cell.head.variant.clone()));
    let mut pairs = Vec::new();
    let mut unpaired = Vec::new();
    for cell in base {
        match candidate.iter().position(|other| point(other) == point(cell)) {
            Some(place) => pairs.push((cell, candidate.remove(place))),
            None => unpaired.push((cell, "candidate")),
        }
    }
    unpaired.extend(candidate.into_iter().map(|cell| (cell, "base")));
    Paired { pairs, unpaired }
}

/// A warning if `run` is untrusted or partial.
pub fn doubt((side, run): (&str, &RunResult)) -> Option<String> {
    let what = side_name(side);
    let name = &run.run;
    match run.distrust() {
        Some(why) => Some(text!("comparison-run-untrusted", what, name, why)),
        None => run.partial.then(|| text!("comparison-run-partial", what, name)),
    }
}

/// The message that names `side`.
pub(crate) fn side_name(side: &str) -> String {
    match side {
        "base" => text!("comparison-base"),
        "candidate" => text!("comparison-candidate"),
        other => format!("the {other}"),
    }
}

/// The applicable cells of `variant`, or of the whole run for `None`.
pub fn of<'r>(run: &'r RunResult, variant: Option<&str>) -> Vec<&'r CellResult> {
    let wanted = |cell: &&CellResult| {
        cell.head.applicable && (variant.is_none() || cell.head.variant.as_deref() == variant)
    };
    run.cells.iter().filter(wanted).collect()
}

/// What two cells must share to be two measurements of the same thing.
fn axes(cell: &CellResult) -> [String; 7] {
    let head = &cell.head;
    let swept = head.swept.as_deref().unwrap_or_default();
    [&head.strategy, &head.workload, &head.load, &head.caller, &head.guard, &head.fault, swept]
        .map(str::to_owned)
}

/// Compares the violations and every tested metric of `pairs`. `paired` is set if the trials of
/// both sides ran together, and says how often their intervals were inspected.
fn changes(pairs: &[(&CellResult, &CellResult)], paired: Option<Looks>) -> Vec<CellChange> {
    let mut cells: Vec<CellChange> = pairs
        .iter()
        .map(|(base, candidate)| CellChange {
            base: base.head.id.clone(),
            candidate: candidate.head.id.clone(),
            violations: safety(base, candidate),
            figures: Vec::new(),
        })
        .collect();

    let trials: Vec<_> = pairs
        .iter()
        .map(|(base, candidate)| [base, candidate].map(|cell| Trials::all(cell)))
        .collect();
    for figure in gated() {
        let column = match paired {
            Some(looks) => paired_column(figure, &trials, looks),
            None => column(figure, &trials),
        };
        for (cell, change) in cells.iter_mut().zip(column) {
            cell.figures.push(change);
        }
    }
    cells
}

/// Compares the violations of a cell. An increase in any kind is worse, even if other kinds
/// decrease.
pub fn safety(base: &CellResult, candidate: &CellResult) -> SafetyChange {
    let before = base.violation_count();
    let after = candidate.violation_count();

    let (outcome, why) = if before.is_some()
        && let Some(grown) = grown(base, candidate)
    {
        (Outcome::Worse, Some(grown))
    } else if let Some(why) = undecided("base", base).or_else(|| undecided("candidate", candidate))
    {
        (Outcome::NoData, Some(why))
    } else if is_more((before, base), (after, candidate)) {
        (Outcome::Better, None)
    } else {
        (Outcome::Same, None)
    };
    SafetyChange { base: before, candidate: after, outcome, why }
}

/// Lists the kinds that increased: `oversell 0 -> 1`.
fn grown(base: &CellResult, candidate: &CellResult) -> Option<String> {
    let count = |cell: &CellResult, kind| cell.finding(kind).map_or(0, |finding| finding.count);
    let count_base = base.trials;
    let count_candidate = candidate.trials;
    let kinds = candidate.counted.iter().copied().filter_map(|kind| {
        let before = count(base, kind);
        let after = count(candidate, kind);
        is_more((Some(after), candidate), (Some(before), base)).then(|| {
            let kind = kind.name();
            if count_base == count_candidate {
                return format!("{kind} {before} -> {after}");
            }
            text!(
                "comparison-violations-grew",
                kind,
                count_before = before,
                count_base,
                count_after = after,
                count_candidate
            )
        })
    });
    let kinds: Vec<String> = kinds.collect();
    (!kinds.is_empty()).then(|| kinds.join(", "))
}

/// Whether one cell has more violations per trial than another. Trial counts can differ, because
/// only one side may have been rerun.
fn is_more(
    (one, cell): (Option<u64>, &CellResult),
    (other, than): (Option<u64>, &CellResult),
) -> bool {
    let weight = |count: Option<u64>, trials: u32| {
        u128::from(count.unwrap_or(0)) * u128::from(trials.max(1))
    };
    weight(one, than.trials) > weight(other, cell.trials)
}

/// Why the violations of `cell`, which is on this `side`, cannot be compared; `None` if they can.
fn undecided(side: &str, cell: &CellResult) -> Option<String> {
    let why = match Metric::Violations.measure(cell) {
        None => text!("comparison-not-checked"),
        Some(_) => Metric::Violations.doubt(cell)?,
    };
    Some(column::of_side(side, &why))
}

#[cfg(test)]
mod tests;
