//! Base against candidate, cell by cell: is it slower, is it less safe, and can the answer be trusted?
//!
//! Each figure is taken per trial. A change is *shown* if the Mann-Whitney test over the trials, corrected for the number
//! of cells, finds it at the level of 5 %; how large it is, the ratio of the medians and its interval say. Violations
//! are counted against violations: one more is worse, whatever the speed. Two runs of different times show no change of
//! any figure, because each saw the machine once.

mod apart;
mod column;
mod gate_metrics;
mod likeness;
pub mod table;
pub mod trend;

use serde::Serialize;

use crate::run::metric::Metric;
use crate::run::serving::SLO_ATTAINMENT;
use crate::run::{CellResult, RunResult};
use crate::text::quantity::quantity;

pub use apart::APART;
pub use column::{
    Better, Change, FIGURES, Figure, LEVEL, Outcome, Trials, column, gated, trials_needed,
};
pub use likeness::differences;

/// One side of a comparison.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Side {
    /// Id of the run.
    pub run: String,
    /// Which variant of it; `None` for all of it.
    pub variant: Option<String>,
}

/// Violations of a cell, base against candidate.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct SafetyChange {
    /// Violations that count, base.
    pub base: Option<u64>,
    /// Violations that count, candidate.
    pub candidate: Option<u64>,
    /// What that means.
    pub outcome: Outcome,
    /// What makes it worse, or why nothing can be said.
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
    /// Metrics, in the order of [`gated`], and then those that only a threshold uses.
    pub figures: Vec<Change>,
}

impl CellChange {
    /// The metrics that decide the outcome. `goodput` falls when a faster lock rejects more, so `slo-attainment` replaces it.
    fn decisive(&self) -> impl Iterator<Item = &Change> {
        let replaced = self.figures.iter().any(|it| it.figure == SLO_ATTAINMENT && it.p.is_some());
        self.figures.iter().filter(move |it| !replaced || it.figure != "goodput")
    }
}

/// Two runs, or two variants of one, side by side.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Comparison {
    /// Version of this document: 1.
    pub format: u32,
    /// Compared with.
    pub base: Side,
    /// Compared.
    pub candidate: Side,
    /// Whether every control of both gave the right answer.
    pub trusted: bool,
    /// In what the two are not alike; empty for runs that can be compared, and for variants of one run.
    pub differences: Vec<String>,
    /// Least and greatest candidate / base of the grants per second of the controls, which are the same in every run: so
    /// much at least changed by itself. `None` for variants of one run, and where no control was measured in both.
    pub controls: Option<(f64, f64)>,
    /// Cells that both have.
    pub cells: Vec<CellChange>,
    /// Cells that only one of them has.
    pub unpaired: Vec<String>,
    /// What must be known before anything else, such as that a run is untrusted.
    pub warnings: Vec<String>,
}

impl Comparison {
    /// Whether there is any figure that one of the sides measured.
    pub fn has_figures(&self) -> bool {
        let mut figures = self.cells.iter().flat_map(|cell| &cell.figures);
        figures.any(|figure| figure.outcome != Outcome::NotMeasured)
    }

    /// The worst of all outcomes; a comparison of nothing has no data.
    pub fn outcome(&self) -> Outcome {
        let figures = self.cells.iter().flat_map(|cell| cell.decisive().map(|one| one.outcome));
        let safety = self.cells.iter().map(|cell| cell.violations.outcome);
        let unpaired = if self.unpaired.is_empty() { Outcome::Same } else { Outcome::NoData };
        let blank = if self.has_figures() { Outcome::Same } else { Outcome::NoData };
        let clear = self.warnings.is_empty() && self.differences.is_empty();
        let doubted = if clear { Outcome::Same } else { Outcome::NoData };
        figures.chain(safety).chain([unpaired, blank, doubted]).max().unwrap_or(Outcome::NoData)
    }
}

/// Compares the cells of `variant` of each run, or all of them; cells are paired by the names of their axes and, where
/// several have the same names, by their order.
pub fn compare(
    (base, base_variant): (&RunResult, Option<&str>),
    (candidate, candidate_variant): (&RunResult, Option<&str>),
) -> Comparison {
    let whole = base_variant.is_none() && candidate_variant.is_none();
    let Paired { pairs, unpaired } =
        paired(of(base, base_variant), of(candidate, candidate_variant), whole);
    let unpaired = unpaired
        .into_iter()
        .map(|(cell, side)| format!("{} has no counterpart in the {side}", cell.head.id));
    let side = |run: &RunResult, variant: Option<&str>| Side {
        run: run.run.clone(),
        variant: variant.map(str::to_owned),
    };
    let apart = base.run != candidate.run;
    let mut cells = changes(&pairs);
    if apart {
        cells.iter_mut().flat_map(|cell| &mut cell.figures).for_each(apart::take_back);
    }
    for (cell, pair) in cells.iter_mut().zip(pairs) {
        cell.figures.extend(gate_metrics::changes([base, candidate], pair.into()));
    }
    Comparison {
        format: 1,
        base: side(base, base_variant),
        candidate: side(candidate, candidate_variant),
        trusted: base.trusted && candidate.trusted,
        differences: differences(base, candidate),
        controls: apart.then(|| apart::controls(base, candidate)).flatten(),
        cells,
        unpaired: unpaired.collect(),
        warnings: [("base", base), ("candidate", candidate)]
            .into_iter()
            .filter_map(doubt)
            .collect(),
    }
}

/// Cells of two sides, side by side.
#[derive(Debug)]
pub struct Paired<'r> {
    /// Base and candidate.
    pub pairs: Vec<(&'r CellResult, &'r CellResult)>,
    /// Those without a counterpart, and the side that lacks it.
    pub unpaired: Vec<(&'r CellResult, &'static str)>,
}

/// Pairs the cells of two sides. `whole`: a cell of a variant is the counterpart of one of the same variant only.
pub fn paired<'r>(
    base: Vec<&'r CellResult>,
    mut candidate: Vec<&'r CellResult>,
    whole: bool,
) -> Paired<'r> {
    let point = |cell: &CellResult| (axes(cell), whole.then(|| cell.head.variant.clone()));
    let (mut pairs, mut unpaired) = (Vec::new(), Vec::new());
    for cell in base {
        match candidate.iter().position(|other| point(other) == point(cell)) {
            Some(place) => pairs.push((cell, candidate.remove(place))),
            None => unpaired.push((cell, "candidate")),
        }
    }
    unpaired.extend(candidate.into_iter().map(|cell| (cell, "base")));
    Paired { pairs, unpaired }
}

/// Why nothing that is said about `run` can be trusted, if so.
pub fn doubt((side, run): (&str, &RunResult)) -> Option<String> {
    let what = match run.distrust() {
        Some(why) => format!("is untrusted: {why}"),
        None if run.partial => "has only partial results".to_owned(),
        None => return None,
    };
    Some(format!("the {side} {} {what}", run.run))
}

/// The cells of `variant` that make sense; those of all if it is `None`.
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

fn changes(pairs: &[(&CellResult, &CellResult)]) -> Vec<CellChange> {
    let mut cells: Vec<CellChange> = pairs
        .iter()
        .map(|(base, candidate)| CellChange {
            base: base.head.id.clone(),
            candidate: candidate.head.id.clone(),
            violations: safety(base, candidate),
            figures: Vec::new(),
        })
        .collect();
    let all: Vec<_> = pairs
        .iter()
        .map(|(base, candidate)| [base, candidate].map(|cell| Trials::all(cell)))
        .collect();
    for figure in gated() {
        for (cell, change) in cells.iter_mut().zip(column(figure, &all)) {
            cell.figures.push(change);
        }
    }
    cells
}

/// Violations of a cell, base against candidate: one more of any kind is worse, however many fewer there are of another.
pub fn safety(base: &CellResult, candidate: &CellResult) -> SafetyChange {
    let (before, after) = (base.violation_count(), candidate.violation_count());
    let (outcome, why) = match before.and_then(|_| grown(base, candidate)) {
        Some(grown) => (Outcome::Worse, Some(grown)),
        None => match undecided("base", base).or_else(|| undecided("candidate", candidate)) {
            Some(why) => (Outcome::NoData, Some(why)),
            None if is_more((before, base), (after, candidate)) => (Outcome::Better, None),
            None => (Outcome::Same, None),
        },
    };
    SafetyChange { base: before, candidate: after, outcome, why }
}

/// The kinds of which there are more: `oversell 0 -> 1`.
fn grown(base: &CellResult, candidate: &CellResult) -> Option<String> {
    let count = |cell: &CellResult, kind| cell.finding(kind).map_or(0, |finding| finding.count);
    let shown = |count: u64, cell: &CellResult| {
        if base.trials == candidate.trials {
            return count.to_string();
        }
        format!("{count} in {}", quantity(cell.trials, "trial"))
    };
    let kinds = candidate.counted.iter().filter_map(|kind| {
        let (before, after) = (count(base, *kind), count(candidate, *kind));
        is_more((Some(after), candidate), (Some(before), base)).then(|| {
            format!("{} {} -> {}", kind.name(), shown(before, base), shown(after, candidate))
        })
    });
    let kinds: Vec<String> = kinds.collect();
    (!kinds.is_empty()).then(|| kinds.join(", "))
}

/// Whether one cell has more violations than another for each trial: only one of them may have been measured again.
fn is_more(
    (one, cell): (Option<u64>, &CellResult),
    (other, than): (Option<u64>, &CellResult),
) -> bool {
    let weight = |count: Option<u64>, trials: u32| {
        u128::from(count.unwrap_or(0)) * u128::from(trials.max(1))
    };
    weight(one, than.trials) > weight(other, cell.trials)
}

fn undecided(side: &str, cell: &CellResult) -> Option<String> {
    let why = match Metric::Violations.measure(cell) {
        None => "not checked".to_owned(),
        Some(_) => Metric::Violations.doubt(cell)?,
    };
    Some(format!("{side}: {why}"))
}

#[cfg(test)]
mod tests;
