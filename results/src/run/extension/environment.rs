//! What `RunResult::environment` holds besides the facts about the machine and its servers.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::audit::Finding;
use crate::run::extension::advice::Advice;
use crate::run::extension::audits::LockAudits;
use crate::run::extension::changes::RuleChanges;
use crate::run::extension::keyed::{Extension, Malformed};
use crate::run::extension::stops::LoadStops;

/// Checks the types of the values of this module, in a saved `environment`.
pub(crate) fn validate(environment: &Value) -> Result<(), Malformed> {
    AuditFindings::get(environment)?;
    LockAudits::get(environment)?;
    Advice::get(environment)?;
    RuleChanges::get(environment)?;
    LoadStops::get(environment)?;
    DriverDigests::get(environment)?;
    HostMachines::get(environment).map(drop)
}

/// The findings of an audit. `run.json` has them at its top level instead.
pub(crate) struct AuditFindings;

impl Extension for AuditFindings {
    const KEY: &str = "audit";
    type Data = Vec<Finding>;
}

/// The digests of the code that drivers loaded, by the id of the cell.
pub(crate) struct DriverDigests;

impl Extension for DriverDigests {
    const KEY: &str = "driver_digests";
    type Data = BTreeMap<String, BTreeSet<String>>;
}

/// A description of each load host, by its name.
pub(crate) struct HostMachines;

impl Extension for HostMachines {
    const KEY: &str = "hosts";
    type Data = BTreeMap<String, String>;
}
