//! `environment` in `run.json`.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::audit::regression::Regression;
use crate::run::cell::CellHead;
use crate::run::stops::LoadStop;

/// The file of a trial that lists the digests of its drivers, if they report any.
pub const DIGESTS_FILE: &str = "driver-digests.json";

/// Where a run took place, and what happened beside its trials.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Environment {
    /// What the runner observed of the machine and the servers. Runs are compared by it, key by key.
    #[serde(flatten)]
    pub facts: Value,
    /// A description of each load host, by its name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hosts: Option<BTreeMap<String, String>>,
    /// The digests of the code that drivers loaded, by the id of the cell.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub driver_digests: BTreeMap<String, BTreeSet<String>>,
    /// The loads that a rule of `stop-on` ended. Only a resumed run can have several.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub load_stops: Vec<LoadStop>,
    /// What the gate `new-defects` found.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub audits: Vec<LockAudit>,
}

/// The audit of one lock or endpoint of a candidate.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LockAudit {
    /// The ids of the cells that use it.
    pub cells: Vec<String>,
    /// The variant that it is compared with.
    pub base: Option<String>,
    /// The run directory of the audit that has the evidence, relative to that of the run.
    pub(crate) folder: String,
    #[serde(flatten)]
    pub found: Regression,
}

impl LockAudit {
    /// Whether the cell `head` belongs to the variant that it is compared with.
    pub(crate) fn takes_for_base(&self, head: &CellHead) -> bool {
        head.variant.is_some() && self.base == head.variant
    }
}
