//! What the command line and newer keys add to `Plan::effective` and `RunResult::scenario`.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::audit::policy::Policy;
use crate::run::extension::keyed::{Extension, Malformed};

/// Checks the types of the values of this module, in a saved `scenario`.
pub(crate) fn validate(scenario: &Value) -> Result<(), Malformed> {
    AuditSettings::get(scenario)?;
    Budget::get(scenario)?;
    HostCount::get(scenario)?;
    ImpliedGates::get(scenario)?;
    Slicing::get(scenario)?;
    Strict::get(scenario)?;
    Invocation::get(scenario)?;
    Operations::get(scenario)?;
    TraceWire::get(scenario).map(drop)
}

/// The settings of `lockbench audit`.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct AuditSettings {
    /// What to audit, as given on the command line.
    pub target: String,
    /// The patterns of the properties to test, separated by commas; all if `None`.
    pub only: Option<String>,
    /// The settings of `--explore`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub explore: Option<Exploration>,
    /// Whether all generated cases are run.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub thorough: bool,
    /// The findings that do not fail it.
    #[serde(flatten)]
    pub policy: Policy,
}

impl AuditSettings {
    /// The patterns of `--only`.
    pub fn patterns(&self) -> impl Iterator<Item = &str> {
        self.only.iter().flat_map(|only| only.split(',')).map(str::trim)
    }
}

impl Extension for AuditSettings {
    const KEY: &str = "audit";
    type Data = Self;
}

/// The settings of `--explore`.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct Exploration {
    /// The time for all locks together.
    pub seconds: u64,
    /// The seed of the random schedules.
    pub seed: u64,
}

/// How a run was started. It does not affect what is measured.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
pub struct Invocation {
    /// The commit of `--base`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub base: Option<String>,
    /// The path of the original file, if secrets were removed from the saved copy.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scenario: Option<String>,
    /// The number of `--trial`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub trial: Option<u32>,
    /// Whether the scenario needs `--allow-exec`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub allow_exec: bool,
    /// The flags for the NATS broker.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub flags: Vec<String>,
}

impl Extension for Invocation {
    const KEY: &str = "invocation";
    type Data = Self;
}

/// The number of `--hosts`.
pub struct HostCount;

impl Extension for HostCount {
    const KEY: &str = "hosts";
    type Data = u32;
}

/// The number of operations after which a trial ends. The options of each cell have it too.
pub struct Operations;

impl Extension for Operations {
    const KEY: &str = "operations";
    type Data = u64;
}

/// `true` with `--trace-wire`. The options of each cell have it too.
pub struct TraceWire;

impl Extension for TraceWire {
    const KEY: &str = "trace-wire";
    type Data = bool;
}

impl TraceWire {
    /// Whether it is `true` in `carrier`.
    pub fn is_on(carrier: &Value) -> bool {
        Self::of(carrier) == Some(true)
    }
}

/// The time for further trials while a rule is undecided, as written.
pub struct Budget;

impl Extension for Budget {
    const KEY: &str = "budget";
    type Data = String;
}

/// Whether an undecided rule fails the run.
pub struct Strict;

impl Extension for Strict {
    const KEY: &str = "strict";
    type Data = bool;
}

/// Whether compared cells may take turns in slices.
pub struct Slicing;

impl Extension for Slicing {
    const KEY: &str = "slices";
    type Data = bool;
}

/// The rules for violations that `versus` blocks add to their metrics.
pub struct ImpliedGates;

impl Extension for ImpliedGates {
    const KEY: &str = "implied-gates";
    type Data = Vec<String>;
}
