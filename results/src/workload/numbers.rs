//! Serial numbers: which were used twice or out of order, which never, and what of that a death explains.

use std::collections::{BTreeMap, HashMap, HashSet};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::analysis::checker::History;
use crate::history::books::{Numbered, Series};
use crate::history::event::OpId;
use crate::workload::late_write::Current;

/// Serial number results of all series.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Numbers {
    /// Numbers allocated, including duplicates.
    pub drawn: u64,
    /// Numbers used, including duplicates.
    pub issued: u64,
    /// Allocations that missed the previous one, and numbers used out of allocation order.
    pub out_of_order: u64,
    /// Numbers allocated but never used.
    pub gaps: u64,
    /// Of these, allocated by a client that died, was cancelled or got no reply; no lock can prevent them.
    pub torn: u64,
}

impl Numbers {
    /// One for all of `parts`; `None` without any.
    pub(crate) fn sum(parts: impl Iterator<Item = Self>) -> Option<Self> {
        parts.reduce(|sum, part| Self {
            drawn: sum.drawn.saturating_add(part.drawn),
            issued: sum.issued.saturating_add(part.issued),
            out_of_order: sum.out_of_order.saturating_add(part.out_of_order),
            gaps: sum.gaps.saturating_add(part.gaps),
            torn: sum.torn.saturating_add(part.torn),
        })
    }
}

/// What became of the numbers; `None` for a workload without any, or if the register could not be read.
pub(crate) fn numbers(history: &History) -> Option<Numbers> {
    let serials = history.aftermath.serials.as_ref()?;
    Numbers::sum(serials.iter().map(|series| {
        let review = Review::of(series, history);
        Numbers {
            drawn: series.drawn.len() as u64,
            issued: series.issued.len() as u64,
            out_of_order: review.out_of_order.len() as u64,
            gaps: review.gaps.len() as u64 + review.torn,
            torn: review.torn,
        }
    }))
}

/// A look at one series.
pub(crate) struct Review {
    /// Draws that did not know the one before, and uses in another order than the draws, by operations that came to
    /// their end.
    pub(crate) out_of_order: Vec<Numbered>,
    /// Draws of numbers that were never used, by operations that came to their end; one per number.
    pub(crate) gaps: Vec<Numbered>,
    /// Numbers never used that only operations drew which did not come to their end.
    pub(crate) torn: u64,
}

impl Review {
    pub(crate) fn of(series: &Series, history: &History) -> Self {
        let used: HashSet<u64> = series.issued.iter().map(|used| used.number).collect();
        let mut unused: BTreeMap<u64, Option<OpId>> = BTreeMap::new();
        for drawn in series.drawn.iter().filter(|drawn| !used.contains(&drawn.number)) {
            let guilty = unused.entry(drawn.number).or_default();
            *guilty = guilty.or((!history.interrupted(drawn.op)).then_some(drawn.op));
        }
        let torn = unused.values().filter(|guilty| guilty.is_none()).count() as u64;
        let gaps = unused.into_iter().filter_map(|(number, op)| Some(Numbered { number, op: op? }));
        Self { out_of_order: out_of_order(series, history), gaps: gaps.collect(), torn }
    }
}

fn out_of_order(series: &Series, history: &History) -> Vec<Numbered> {
    let mut next = Current::new(1);
    let mut places: HashMap<OpId, usize> = HashMap::new();
    let mut guilty = Vec::new();
    for (place, drawn) in series.drawn.iter().enumerate() {
        places.insert(drawn.op, place);
        let step = (drawn.number, drawn.number.saturating_add(1));
        if !next.follows(step, history.interrupted(drawn.op)) {
            guilty.push(*drawn);
        }
    }
    let stale: HashSet<OpId> = guilty.iter().map(|drawn| drawn.op).collect();
    let mut latest = None;
    for used in series.issued.iter().filter(|used| !history.interrupted(used.op)) {
        let place = places.get(&used.op).copied();
        if place < latest && !stale.contains(&used.op) {
            guilty.push(*used);
        }
        latest = latest.max(place);
    }
    guilty
}
