//! What `lockbench audit` adds to its scenario.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::audit::policy::Policy;
use crate::audit::repetition::Repetition;

/// The settings of `lockbench audit`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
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
    /// The variant of the target that is audited.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub variant: Option<String>,
    /// Set for the audit of a candidate within a run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub gated: Option<Gated>,
    /// Set for the audits that follow that one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub repetition: Option<Repetition>,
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

/// What the audit of a candidate decides in the run that it is a part of.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
pub struct Gated {
    /// The ids of the cells of that run, by the label of their lock or endpoint in the audit.
    pub cells: BTreeMap<String, Vec<String>>,
    /// The variant that they are compared with.
    pub base: Option<String>,
    /// The folder of its audit in that run.
    pub base_folder: Option<String>,
}

/// The settings of `--explore`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Exploration {
    /// The time for all locks together.
    pub seconds: u64,
    /// The seed of the random schedules.
    pub seed: u64,
}
