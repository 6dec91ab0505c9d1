//! Whether one strategy of a group is faster than the others by more than noise.
//!
//! A group is a set of cells that differ only in their strategy.

use itertools::Itertools;

use crate::history::verdict::Verdict;
use crate::report::column::Column;
use crate::report::columns::{P99, SERVED};
use crate::report::pace::{Cap, masks_lock_speed};
use crate::report::value::Value;
use crate::report::warnings::many_failed;
use crate::run::CellResult;
use crate::stats::change_points::level::Level;
use crate::stats::change_points::t_test;
use crate::text::lang::Lang;

pub(super) const TRIALS_MIN: usize = 3;
/// The minimum ratio between two results that counts as a lead, however steady the trials are.
const LEAD_MIN: f64 = 1.05;
const SIGNIFICANCE: f64 = 0.05;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Basis {
    Throughput,
    Latency,
}

#[derive(Debug, PartialEq)]
pub(super) enum Ranking<'r> {
    Winner {
        basis: Basis,
        best: &'r CellResult,
        next: &'r CellResult,
    },
    /// The leading cells, whose differences are within noise.
    Tie(Basis, Vec<&'r CellResult>),
    TooFewTrials,
}

impl Basis {
    /// Ranks by latency if the scenario rather than the lock determines the rate, and otherwise by
    /// throughput.
    fn of(cells: &[&CellResult]) -> Self {
        let paced = cells.iter().any(|cell| masks_lock_speed(cell));
        if paced { Self::Latency } else { Self::Throughput }
    }

    pub(super) fn value(self, cell: &CellResult) -> Value {
        match self {
            Self::Throughput => SERVED.value(cell),
            Self::Latency => P99.value(cell),
        }
    }

    /// Maps `value` to a logarithmic scale on which higher is better, so that ratios become
    /// differences.
    fn score(self, value: f64) -> f64 {
        if self == Self::Throughput { value.ln() } else { -value.ln() }
    }

    fn trials(self, cell: &CellResult) -> Vec<f64> {
        let values = match self {
            Self::Throughput => cell.served_or_estimate().map(|it| it.per_trial),
            Self::Latency => Some(cell.trial_values("response.p99")),
        };
        let scores = values.into_iter().flatten().map(|value| self.score(value));
        scores.filter(|score| score.is_finite()).collect()
    }
}

/// Whether `cell` may be recommended: it ran without faults or mistakes, is not a control (a strategy that only
/// validates the checkers), and its verdict is valid, or unknown only for lack of contention.
pub(super) fn eligible(cell: &CellResult) -> bool {
    (cell.verdict == Some(Verdict::Valid) || cell.uncontended)
        && cell.head.fault == "none"
        && !cell.head.strategy.starts_with("control-")
        && cell.head.mistake().is_none()
}

/// The settings that two cells must share for their speed to be compared.
pub(super) fn conditions(cell: &CellResult) -> [&serde_json::Value; 4] {
    ["workload", "load", "clients", "network"].map(|key| &cell.head.options[key])
}

/// Ranks those of `cells` that are `eligible`; `None` if they cannot be compared.
pub(super) fn rank<'r>(cells: &[&'r CellResult]) -> Option<Ranking<'r>> {
    let cells = cells.iter().copied().filter(|cell| eligible(cell)).collect_vec();
    let basis = Basis::of(&cells);
    let alike = cells.iter().map(|cell| conditions(cell)).all_equal();
    let saturated = |cell: &&CellResult| {
        cell.saturated.is_some_and(|it| it.generator == Some(true) || it.witness == Some(true))
    };
    if cells.len() < 2 || !alike || cells.iter().any(saturated) {
        return None;
    }
    if cells.iter().any(|cell| (cell.trials as usize) < TRIALS_MIN) {
        return Some(Ranking::TooFewTrials);
    }
    let scored = |cell| {
        let trials = Some(basis.trials(cell)).filter(|trials| trials.len() >= TRIALS_MIN)?;
        Some((basis.score(basis.value(cell).magnitude()?), trials, cell))
    };
    let mut scored: Vec<_> = cells.into_iter().map(scored).collect::<Option<_>>()?;
    scored.sort_by(|a, b| b.0.total_cmp(&a.0));
    let (top, ref leading, best) = scored[0];
    if basis == Basis::Latency && !latency_is_complete(best) {
        return None;
    }
    let close = scored
        .iter()
        .filter(|(score, trials, _)| top - score < LEAD_MIN.ln() || !ahead(leading, trials));
    Some(match close.map(|(.., cell)| *cell).collect_vec() {
        tied if tied.len() > 1 => Ranking::Tie(basis, tied),
        _ => Ranking::Winner { basis, best, next: scored[1].2 },
    })
}

/// Whether `cell` has the best value of `column` among the `cells` without violations, and that
/// value is clearly better than the worst. For a duration, lower is better. Values that are
/// displayed identically all count as best. A rate that the scenario sets is never the best.
pub(super) fn is_best(cells: &[&CellResult], column: &Column, cell: &CellResult) -> bool {
    let score = |cell: &CellResult| {
        let clean = cell.verdict == Some(Verdict::Valid) || cell.uncontended;
        match column.value(cell) {
            _ if !clean || cell.head.strategy.starts_with("control-") => None,
            Value::Micros(micros) => (!many_failed(cell)).then(|| 1.0 / micros),
            Value::AtLeastMicros(_) => None,
            Value::Number(_)
                if cells.iter().all(|cell| cell.trials == 0 || masks_lock_speed(cell)) =>
            {
                None
            }
            Value::Number(_) if cells.iter().any(|cell| Cap::is_stock(cell)) => None,
            value => value.magnitude(),
        }
    };
    let scored = cells.iter().filter_map(|cell| Some((score(cell)?, *cell)));
    let range = scored.minmax_by(|a, b| a.0.total_cmp(&b.0)).into_option();
    let shown = |cell| column.value(cell).show(Lang::En);
    range.is_some_and(|(worst, best)| {
        best.0 > worst.0 * LEAD_MIN && score(cell).is_some() && shown(cell) == shown(best.1)
    })
}

fn latency_is_complete(cell: &CellResult) -> bool {
    matches!(P99.value(cell), Value::Micros(_)) && !many_failed(cell)
}

/// Whether every trial of `one` beats every trial of `other`, and a t-test agrees.
fn ahead(one: &[f64], other: &[f64]) -> bool {
    let sample = |values| {
        let level = Level::of(values);
        Level { variance: level.variance * level.count / (level.count - 1.0), ..level }
    };
    one.iter().all(|a| other.iter().all(|b| a > b))
        && t_test::p_value(&sample(one), &sample(other)).is_some_and(|p| p < SIGNIFICANCE)
}
