//! Workload-specific results, other than those of sales, rate limiters and caches. Each workload
//! fills in its own field.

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

/// Workload-specific metrics; `null` where not applicable.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Business {
    /// Serial number results.
    pub numbers: Option<Numbers>,
    /// Scheduled job results.
    pub runs: Option<Runs>,
    /// Order state results.
    pub transitions: Option<Transitions>,
    /// Account transfer results.
    pub transfers: Option<Transfers>,
    /// Document reader and writer results.
    pub reading: Option<Reading>,
    /// Semaphore permit results.
    pub permits: Option<Permits>,
    /// Reentrant acquire results.
    pub reentry: Option<Reentry>,
}

impl Business {
    /// Computes the results that follow from the final state of the resource. Leaves `reading` and
    /// `reentry` empty, because they need the operations.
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

    /// Merges `parts`, one per trial. Counts are summed; each field's own `sum` defines how its
    /// other values combine.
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
