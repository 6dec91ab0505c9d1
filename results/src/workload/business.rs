//! What a workload did to its register, besides selling: one part for each kind of business, of which a workload has one.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::analysis::checker::History;
use crate::workload::jobs::{Runs, runs};
use crate::workload::numbers::{Numbers, numbers};
use crate::workload::permits::{Permits, permits};
use crate::workload::reading::Reading;
use crate::workload::reentry::Reentry;
use crate::workload::transfers::{Transfers, transfers};
use crate::workload::transitions::{Transitions, transitions};

/// The figures of a workload's own business; `null` for everything that it does not do.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Business {
    /// What became of serial numbers.
    pub numbers: Option<Numbers>,
    /// What became of the ticks of scheduled jobs.
    pub runs: Option<Runs>,
    /// What became of the states of orders.
    pub transitions: Option<Transitions>,
    /// What became of the money on accounts.
    pub transfers: Option<Transfers>,
    /// How readers and writers of documents fared.
    pub reading: Option<Reading>,
    /// What became of permits.
    pub permits: Option<Permits>,
    /// What became of callers that took the lock which they held.
    pub reentry: Option<Reentry>,
}

impl Business {
    /// What the register of a trial shows; what only its operations tell is left out.
    pub(crate) fn of(history: &History) -> Self {
        Self {
            numbers: numbers(history),
            runs: runs(history),
            transitions: transitions(history),
            transfers: transfers(history),
            permits: permits(history),
            reading: None,
            reentry: None,
        }
    }

    /// The business of all `parts` together.
    pub(crate) fn sum<'a>(parts: impl Iterator<Item = &'a Self> + Clone) -> Self {
        Self {
            numbers: Numbers::sum(parts.clone().filter_map(|part| part.numbers)),
            runs: Runs::sum(parts.clone().filter_map(|part| part.runs)),
            transitions: Transitions::sum(parts.clone().filter_map(|part| part.transitions)),
            transfers: Transfers::sum(parts.clone().filter_map(|part| part.transfers)),
            reading: Reading::sum(parts.clone().filter_map(|part| part.reading)),
            permits: Permits::sum(parts.clone().filter_map(|part| part.permits)),
            reentry: Reentry::sum(parts.filter_map(|part| part.reentry)),
        }
    }
}
