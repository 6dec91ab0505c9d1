//! Serial number results: duplicates, reordering and gaps, and which gaps are due to interrupted
//! clients (those that died, were cancelled or got no reply).

use std::collections::{BTreeMap, HashMap, HashSet};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::analysis::checker::History;
use crate::history::books::{Numbered, Series};
use crate::history::event::OpId;
use crate::workload::late_write::ReadableValues;

/// Serial number results of all series.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Numbers {
    /// Numbers allocated, including duplicates.
    pub drawn: u64,
    /// Numbers used, including duplicates.
    pub issued: u64,
    /// Allocations that were based on a stale counter, and numbers used out of allocation order.
    pub out_of_order: u64,
    /// Numbers allocated but never used.
    pub gaps: u64,
    /// The gaps whose number was allocated by a client that died, was cancelled or got no reply; no
    /// lock can prevent them.
    pub torn: u64,
}

impl Numbers {
    /// Sums `parts`; `None` if there are none.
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

/// The serial number results of one trial; `None` if the workload has no serial numbers, or if the
/// resource could not be read.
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

/// The analysis of one series of numbers.
pub(crate) struct Review {
    /// Allocations that were based on a stale counter, and numbers used out of allocation order.
    /// Excludes interrupted operations.
    pub(crate) out_of_order: Vec<Numbered>,
    /// Numbers that an uninterrupted operation allocated but that were never used; one entry per
    /// number.
    pub(crate) gaps: Vec<Numbered>,
    /// Unused numbers that only interrupted operations allocated.
    pub(crate) torn: u64,
}

impl Review {
    pub(crate) fn of(series: &Series, history: &History) -> Self {
        let used: HashSet<u64> = series.issued.iter().map(|used| used.number).collect();
        let mut unused: BTreeMap<u64, Option<OpId>> = BTreeMap::new();
        for drawn in series.drawn.iter().filter(|drawn| !used.contains(&drawn.number)) {
            let offending = unused.entry(drawn.number).or_default();
            *offending = offending.or((!history.interrupted(drawn.op)).then_some(drawn.op));
        }
        let torn = unused.values().filter(|offending| offending.is_none()).count() as u64;
        let gaps = unused.into_iter().filter_map(|(number, op)| Some(Numbered { number, op: op? }));
        Self { out_of_order: out_of_order(series, history), gaps: gaps.collect(), torn }
    }
}

fn out_of_order(series: &Series, history: &History) -> Vec<Numbered> {
    let mut next = ReadableValues::new(1);
    let mut indices: HashMap<OpId, usize> = HashMap::new();
    let mut offending = Vec::new();
    for (index, drawn) in series.drawn.iter().enumerate() {
        indices.insert(drawn.op, index);
        let step = (drawn.number, drawn.number.saturating_add(1));
        if !next.record_write(step, history.interrupted(drawn.op)) {
            offending.push(*drawn);
        }
    }
    let stale: HashSet<OpId> = offending.iter().map(|drawn| drawn.op).collect();
    let mut latest = None;
    for used in series.issued.iter().filter(|used| !history.interrupted(used.op)) {
        let index = indices.get(&used.op).copied();
        if index < latest && !stale.contains(&used.op) {
            offending.push(*used);
        }
        latest = latest.max(index);
    }
    offending
}
