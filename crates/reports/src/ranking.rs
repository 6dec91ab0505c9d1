//! Whether one strategy of a group is faster than the others by more than noise.
//!
//! A group is a set of cells that differ only in their strategy.

use history::verdict::Verdict;
use itertools::Itertools;
use results::comparison::hidden_waits::p99_hides_waits;
use results::comparison::pace::{Cap, masks_lock_speed};
use results::run::CellResult;
use results::run::queries::serving;
use results::run::wording::whole_percent;
use results::stats::RANKED_TRIALS_MIN;
use results::stats::margins::LEAD_MIN;
use results::stats::ratios::Looks;
use text::lang::{Lang, tr};
use text::order::Order;

use crate::business_columns::ORDERS;
use crate::column::Column;
use crate::columns::{P99, SERVED, SLO_ATTAINMENT};
use crate::value::Value;
use crate::warnings::many_failed;

/// A metric of one cell as a multiple of another's, from the trials that they ran together.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Relative {
    pub(super) ratio: f64,
    low: f64,
    high: f64,
}

impl Relative {
    pub(super) fn of(column: &Column, cell: &CellResult, base: &CellResult) -> Option<Self> {
        // Runs of 0.1.0 have no `served`. Without rejections and cache hits, `throughput` equals
        // it.
        let served = if cell.per_trial.contains_key(serving::SERVED)
            || cell.rejected() > 0
            || cell.cache.is_some()
        {
            serving::SERVED
        } else {
            "throughput"
        };
        let keys = [
            (&SERVED, served),
            (&ORDERS, serving::ORDERS),
            (&SLO_ATTAINMENT, serving::SLO_ATTAINMENT),
            (&P99, "response.p99"),
        ];
        let (_, key) =
            keys.iter().find(|(known, _)| known.name(Lang::En) == column.name(Lang::En))?;

        let ratios =
            cell.relative_to(base, key).filter(|ratios| ratios.pairs >= RANKED_TRIALS_MIN)?;
        let (low, high) = ratios.interval(Looks::Once)?;
        Some(Self { ratio: ratios.estimate(), low, high })
    }

    fn is_noise(self) -> bool {
        (self.low..=self.high).contains(&1.0)
    }

    /// Whether one side is ahead by enough to be called the best.
    pub(super) fn is_lead(self) -> bool {
        !self.is_noise() && self.ratio.max(self.ratio.recip()) >= LEAD_MIN
    }

    pub(super) fn interval(self, lang: Lang) -> String {
        let [low, high] = [self.low, self.high].map(whole_percent);
        tr!(lang, "{low} to {high}", "{low} 至 {high}")
    }
}

/// The metric by which cells are ranked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Basis {
    Throughput,
    Latency,
}

#[derive(Debug, PartialEq)]
pub(super) enum Ranking<'r> {
    /// The best cell, and the others in order, each relative to it.
    Ranked {
        basis: Basis,
        best: &'r CellResult,
        others: Vec<(&'r CellResult, Relative)>,
    },
    TooFewTrials,
}

impl Basis {
    /// Ranks by latency if the scenario rather than the lock determines the rate, and otherwise by
    /// throughput.
    pub(super) fn of(cells: &[&CellResult]) -> Self {
        let paced = cells.iter().any(|cell| masks_lock_speed(cell));
        if paced { Self::Latency } else { Self::Throughput }
    }

    /// The metric of `cell` as a multiple of that in `base`.
    pub(super) fn relative(self, cell: &CellResult, base: &CellResult) -> Option<Relative> {
        Relative::of(if self == Self::Throughput { &SERVED } else { &P99 }, cell, base)
    }
}

/// Whether `cell` may be recommended: it ran without faults or mistakes, is not a control (a
/// strategy that only validates the checkers), and its verdict is valid, or unknown only for lack
/// of contention.
pub(super) fn eligible(cell: &CellResult) -> bool {
    (cell.verdict == Some(Verdict::Valid) || cell.uncontended)
        && !cell.head.has_fault()
        && !cell.head.strategy.starts_with("control-")
        && cell.head.mistake().is_none()
}

/// The settings that two cells must share for their speed to be compared.
pub(super) const fn conditions(cell: &CellResult) -> [&serde_json::Value; 4] {
    let options = &cell.head.options;
    [&options.workload, &options.load, &options.clients, &options.network]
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
    if basis == Basis::Latency && cells.iter().any(|cell| p99_hides_waits(cell)) {
        return None;
    }
    if cells.iter().any(|cell| (cell.trials as usize) < RANKED_TRIALS_MIN) {
        return Some(Ranking::TooFewTrials);
    }

    // Order the cells by their ratio to the first one, so that the best has the lowest score.
    let sign = if basis == Basis::Throughput { -1.0 } else { 1.0 };
    let scored = |cell| Some((sign * basis.relative(cell, cells[0])?.ratio, cell));
    let mut scored: Vec<_> = cells.iter().copied().map(scored).collect::<Option<_>>()?;
    scored.order_by(|(one, _), (other, _)| one.total_cmp(other));
    let (_, best) = scored[0];
    if basis == Basis::Latency && !latency_is_complete(best) {
        return None;
    }

    let others = scored[1..].iter().map(|(_, cell)| Some((*cell, basis.relative(cell, best)?)));
    Some(Ranking::Ranked { basis, best, others: others.collect::<Option<_>>()? })
}

/// Whether `cell` has the best value of `column` among the `cells` without violations, by more
/// than noise. For a duration, lower is better. A rate that the scenario sets is never the best.
pub(super) fn is_best(cells: &[&CellResult], column: &Column, cell: &CellResult) -> bool {
    let score = |cell: &CellResult| {
        let clean = cell.verdict == Some(Verdict::Valid) || cell.uncontended;
        match column.value(cell) {
            _ if !clean || cell.head.strategy.starts_with("control-") => None,
            Value::Micros(micros) | Value::AtLeastMicros(micros) => Some(1.0 / micros),
            Value::Number(_)
                if cells.iter().all(|cell| cell.trials == 0 || masks_lock_speed(cell)) =>
            {
                None
            }
            Value::Number(_) if cells.iter().any(|cell| Cap::is_stock(cell)) => None,
            value => value.magnitude(),
        }
    };

    // A latency cannot be the best if it is only a lower bound, or leaves out many failed
    // operations or long waits.
    let is_time = match column.value(cell) {
        Value::Micros(_) if !many_failed(cell) && !p99_hides_waits(cell) => true,
        Value::Micros(_) | Value::AtLeastMicros(_) => return false,
        _ => false,
    };

    let mut rivals = cells
        .iter()
        .filter(|rival| rival.head.id != cell.head.id && score(rival).is_some())
        .peekable();
    rivals.peek().is_some()
        && rivals.all(|rival| {
            let lead = Relative::of(column, cell, rival).filter(|lead| lead.is_lead());
            score(cell) > score(rival) && lead.is_some_and(|lead| (lead.ratio < 1.0) == is_time)
        })
}

fn latency_is_complete(cell: &CellResult) -> bool {
    matches!(P99.value(cell), Value::Micros(_)) && !many_failed(cell)
}
