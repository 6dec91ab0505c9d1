//! Serial number results: duplicates, reordering and gaps, and which gaps are due to interrupted
//! clients (those that died, were cancelled or got no reply).

use std::sync::Arc;

use history::books::{Numbered, Series};
use history::paging::array::Paged;
use history::paging::index::Index;
use roaring::RoaringTreemap;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::analysis::checker::History;
use crate::analysis::op_set::OpSet;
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
    Numbers::sum(serials.iter().zip(&*Review::all(history)).map(|(series, review)| Numbers {
        drawn: series.drawn.len() as u64,
        issued: series.issued.len() as u64,
        out_of_order: review.out_of_order.len() as u64,
        gaps: review.gaps.len() as u64 + review.torn,
        torn: review.torn,
    }))
}

/// The analysis of one series of numbers.
pub(crate) struct Review {
    /// Allocations that were based on a stale counter, and numbers used out of allocation order.
    /// Excludes interrupted operations.
    pub(crate) out_of_order: Paged<Numbered>,
    /// Numbers that an uninterrupted operation allocated but that were never used; one entry per
    /// number.
    pub(crate) gaps: Paged<Numbered>,
    /// Unused numbers that only interrupted operations allocated.
    pub(crate) torn: u64,
}

impl Review {
    /// The review of each series, in the order of `Aftermath::serials`.
    pub(crate) fn all(history: &History) -> Arc<Vec<Self>> {
        let serials = history.aftermath.serials.iter().flatten();
        history.derived(|| serials.map(|series| Self::of(series, history)).collect())
    }

    fn of(series: &Series, history: &History) -> Self {
        let used: RoaringTreemap = series.issued.iter().map(|used| used.number).collect();
        let unused =
            Index::of(&series.drawn, |it| (!used.contains(it.number)).then_some(it.number));

        let mut gaps = Paged::default();
        let mut torn = 0;
        for allocations in unused.groups() {
            match allocations.map(|at| series.drawn[at]).find(|it| !history.interrupted(it.op)) {
                Some(offending) => gaps.push(offending),
                None => torn += 1,
            }
        }
        Self { out_of_order: out_of_order(series, history), gaps, torn }
    }
}

/// The allocations that were based on a stale counter, then the numbers used out of allocation
/// order.
fn out_of_order(series: &Series, history: &History) -> Paged<Numbered> {
    let mut next = ReadableValues::new(1);
    let mut offending = Paged::default();
    for drawn in &series.drawn {
        let step = (drawn.number, drawn.number.saturating_add(1));
        if !next.record_write(step, history.interrupted(drawn.op)) {
            offending.push(*drawn);
        }
    }

    // An operation whose allocation was stale is already listed, and is not listed again.
    let stale: OpSet = offending.iter().map(|drawn| drawn.op).collect();
    let indices = Index::of(&series.drawn, |drawn| Some(drawn.op.0));
    let mut latest = None;
    for used in series.issued.iter().filter(|used| !history.interrupted(used.op)) {
        let index = indices.last(used.op.0);
        if index < latest && !stale.contains(used.op) {
            offending.push(*used);
        }
        latest = latest.max(index);
    }
    offending
}
