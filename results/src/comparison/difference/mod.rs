//! Explains a metric from the time accounts of cells: why it differs between two, or what it mostly
//! consists of in one.
//!
//! `time` finds the parts of the time, and `commands` the commands of an acquisition. Both name
//! nothing rather than guess.

pub mod commands;
#[cfg(any(test, feature = "samples"))]
pub mod sample;

#[cfg(test)]
mod tests;
mod time;

use text::lang::Lang;
use text::message::text;

use crate::comparison::assessed::Remarks;
use crate::comparison::column::of_side;
use crate::comparison::hidden_waits::p99_hides_waits;
use crate::comparison::{Change, Comparison, Outcome};
use crate::run::difference::Difference;
use crate::run::metric::Metric;
use crate::run::{CellResult, RunResult};

/// What differs between `base` and `candidate`; `None` if nothing can be named. `ratio` is
/// candidate / base of `metric`. Without it, only the commands are compared.
pub fn difference(
    base: &CellResult,
    candidate: &CellResult,
    metric: Metric,
    ratio: Option<f64>,
) -> Option<Difference> {
    // A side that does not wait sends fewer commands, but it is its timeouts that change its speed.
    if !is_cost(metric) && base.head.tries_once() != candidate.head.tries_once() {
        return None;
    }

    let parts = ratio.and_then(|ratio| time::changed_parts(base, candidate, metric, ratio));
    let mut commands = commands::changes(base, candidate).unwrap_or_default();

    // More commands explain a higher cost or a lower speed, and fewer the reverse.
    let measured = || Some(metric.measure(candidate)? / metric.measure(base)?);
    let ratio = ratio.or_else(measured).filter(|ratio| ratio.ln().abs() > time::EFFECT_MIN);
    let is_worse = ratio.map(|ratio| (ratio < 1.0) == metric.more_is_better());
    commands.retain(|it| is_worse.is_none_or(|worse| worse == (it.candidate > it.base)));

    let has_more_trips = metric == Metric::RoundTrips && is_worse == Some(true);
    let unscripted = has_more_trips.then(|| commands::unscripted(base, candidate)).flatten();
    Difference {
        parts: parts.unwrap_or_default(),
        commands,
        unscripted: unscripted.unwrap_or_default(),
        per_request: candidate.head.is_application(),
    }
    .non_empty()
}

/// A clause on what `metric` mostly consists of in `cell`: a part of the time, or its commands.
pub fn composition(cell: &CellResult, metric: Metric, lang: Lang) -> Option<String> {
    if is_cost(metric) {
        commands::listing(cell, lang)
    } else {
        time::dominant_parts(cell, metric, lang)
    }
}

const fn is_cost(metric: Metric) -> bool {
    matches!(metric, Metric::CostCommands | Metric::RoundTrips)
}

/// Adds to `remarks` what explains each change of `comparison`, and where its p99 misleads.
pub fn explain(
    comparison: &Comparison,
    base_run: &RunResult,
    candidate_run: &RunResult,
    remarks: &mut Remarks,
) {
    for cell in &comparison.cells {
        let base = base_run.cells.iter().find(|it| it.head.id == cell.base);
        let candidate = candidate_run.cells.iter().find(|it| it.head.id == cell.candidate);
        let (Some(base), Some(candidate)) = (base, candidate) else { continue };

        let remarks = remarks.entry(cell.candidate.clone()).or_default();
        for change in &cell.figures {
            if let Some(found) = explanation(change, base, candidate) {
                remarks.entry(change.figure).or_default().difference = Some(found);
            }
        }

        for (side, cell) in [("base", base), ("candidate", candidate)] {
            if p99_hides_waits(cell) {
                let note = of_side(side, &text!("comparison-p99-hides-waits"));
                remarks.entry("response.p99").or_default().notes.push(note);
            }
        }
    }
}

/// The commands behind a cost, or the parts of the time behind a significant change of speed.
fn explanation(change: &Change, base: &CellResult, candidate: &CellResult) -> Option<Difference> {
    let metric = Metric::named(change.figure)?;
    if is_cost(metric) {
        return difference(base, candidate, metric, None);
    }

    let outcome = change.looks.unwrap_or(change.outcome);
    if !matches!(outcome, Outcome::Worse | Outcome::Better) {
        return None;
    }
    let parts = time::changed_parts(base, candidate, metric, change.ratio?)?;
    Some(Difference { parts, ..Difference::default() })
}
