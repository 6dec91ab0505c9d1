//! Order state results: transitions made from a stale state.

use std::sync::Arc;

use history::books::{OrderFile, Transition};
use history::paging::array::Paged;
use history::paging::index::Index;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::analysis::checker::History;
use crate::workload::late_write::ReadableValues;

/// State transition results of all orders.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Transitions {
    /// Orders that made a transition.
    pub orders: u64,
    /// Transitions that were made.
    pub made: u64,
    /// Transitions that were made from a state that was no longer current.
    pub stale: u64,
}

impl Transitions {
    /// Sums `parts`; `None` if there are none.
    pub(crate) fn sum(parts: impl Iterator<Item = Self>) -> Option<Self> {
        parts.reduce(|sum, part| Self {
            orders: sum.orders.saturating_add(part.orders),
            made: sum.made.saturating_add(part.made),
            stale: sum.stale.saturating_add(part.stale),
        })
    }
}

/// The order state results of one trial; `None` if the workload has no order states, or if the
/// resource could not be read.
pub(crate) fn transitions(history: &History) -> Option<Transitions> {
    let files = history.aftermath.orders.as_ref()?;
    Transitions::sum(files.iter().zip(&*Review::all(history)).map(|(file, review)| {
        let made = file.transitions.len() as u64;
        let stale = review.stale.len() as u64;
        Transitions { orders: review.orders, made, stale }
    }))
}

/// The analysis of the orders under one lock key.
pub(crate) struct Review {
    orders: u64,
    /// Transitions from a stale state. Excludes those of clients that died, were cancelled or got
    /// no reply.
    pub(crate) stale: Paged<Stale>,
}

/// A transition from a state that was not current.
#[derive(Clone, Copy)]
pub(crate) struct Stale {
    pub(crate) step: Transition,
    /// The order's previous transition; `None` if there was none.
    pub(crate) before: Option<Transition>,
}

impl Review {
    /// The review of each key, in the order of `Aftermath::orders`.
    pub(crate) fn all(history: &History) -> Arc<Vec<Self>> {
        let files = history.aftermath.orders.iter().flatten();
        history.derived(|| files.map(|file| Self::of(file, history)).collect())
    }

    fn of(file: &OrderFile, history: &History) -> Self {
        let steps = &file.transitions;
        let mut orders = 0;
        let mut stale = Paged::default();
        for positions in Index::of(steps, |step| Some(step.order)).groups() {
            orders += 1;
            let mut current = ReadableValues::new(0);
            let mut last = None;
            for (at, step) in positions.map(|at| (at, steps[at])) {
                let before = last.replace(step);
                if !current.record_write((step.from, step.to), history.interrupted(step.op)) {
                    stale.push((at, Stale { step, before }));
                }
            }
        }

        // Return the stale transitions in the order of the log, not grouped by order.
        let logged = Index::of(&stale, |(at, _)| Some(*at as u64));
        Self { orders, stale: logged.positions().map(|at| stale[at].1).collect() }
    }
}
