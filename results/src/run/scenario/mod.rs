//! The effective scenario of a plan and of its run: the user's keys with every default filled in, and
//! what the command has added.

pub mod audit;
pub mod choice;
pub mod search;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use text::lang::Lang;

use crate::run::advice::Goal;
use crate::run::scenario::audit::AuditSettings;
use crate::run::scenario::choice::ChoiceSettings;
use crate::run::scenario::search::{Searched, Settings};
use crate::stats::percentiles::Percentile;

/// The settings of a run. The names of the fields are a part of the saved format.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
pub struct EffectiveScenario {
    /// The keys that have no field, in the syntax of a scenario.
    #[serde(flatten)]
    pub keys: Value,
    /// The SLO.
    pub slo: Option<Objective>,
    /// The defaults that describe the user's load or deployment, and that nothing was derived from, each as
    /// `KEY: VALUE`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub assumed: Vec<String>,
    /// The number of operations after which a trial ends.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub operations: Option<u64>,
    /// Whether compared cells may take turns in slices, if the scenario says so.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub slices: Option<bool>,
    /// The time for further trials while a rule is undecided, as a duration in text.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub budget: Option<String>,
    /// Whether an undecided rule fails the run, if the scenario says so.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub strict: Option<bool>,
    /// The rules for violations that `versus` blocks add to their metrics.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub implied_gates: Vec<String>,
    /// The rules that end a load early.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub stop_on: Vec<String>,
    /// Whether the run was started with `--trace-wire`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub trace_wire: bool,
    /// The number of `--hosts`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hosts: Option<u32>,
    /// The settings of the audit, if the run is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub audit: Option<AuditSettings>,
    /// How the run was started.
    #[serde(skip_serializing_if = "Invocation::is_plain")]
    pub invocation: Invocation,
    /// The settings of the capacity search, if the run is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub capacity: Option<Settings>,
    /// The multiple that this search sizes for, as its `target_scale`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub searched: Option<Searched>,
    /// The settings of the choice, if the run is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub choose: Option<ChoiceSettings>,
    /// What the remedies are compared by, if the run is an experiment.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub goal: Option<Goal>,
}

impl EffectiveScenario {
    /// The version of lockbench that began the run, if it is not this one. Trials of two versions are
    /// not comparable, so this one adds none to such a run.
    pub fn other_version(&self) -> Option<&str> {
        self.keys["lockbench"].as_str().filter(|it| *it != env!("CARGO_PKG_VERSION"))
    }

    /// The percentile that its SLO applies to.
    pub fn slo_percentile(&self) -> Percentile {
        Percentile::of_slo(self.slo.as_ref().and_then(|slo| slo.percentile.as_deref()))
    }

    /// The multiple of a replay or a crowd that its capacity search sizes for.
    pub fn target_scale(&self) -> Option<f64> {
        self.searched.as_ref()?.target_scale
    }
}

/// The `slo` block of an effective scenario.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Objective {
    /// The response time limit, as a duration in text.
    pub response: String,
    /// The name of the percentile that it applies to; `None` for the default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub percentile: Option<String>,
}

/// How a run was started. It does not affect what is measured.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
pub struct Invocation {
    /// The commit of `--base`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub base: Option<String>,
    /// The commit of the current directory.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub head: Option<Commit>,
    /// The path of the original file, if secrets were removed from the saved copy.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scenario: Option<String>,
    /// The number of `--trial`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub trial: Option<u32>,
    /// Whether the scenario needs `--allow-exec`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub allow_exec: bool,
    /// Whether remedies are tried after the trials.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub advise: bool,
    /// The flags for the NATS broker.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub flags: Vec<String>,
}

/// The commit that a run has measured.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Commit {
    pub hash: String,
    /// The first line of its message.
    pub subject: String,
    /// Whether tracked files differed from it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub modified: bool,
}

impl Commit {
    /// The beginning of `hash`, which git and its hosts accept for it.
    pub fn abbreviate(hash: &str) -> &str {
        hash.get(..10).unwrap_or(hash)
    }

    /// Its short hash and its subject.
    pub fn label(&self, lang: Lang) -> String {
        let hash = Self::abbreviate(&self.hash);
        let subject = &self.subject;
        let changes = lang.pick(", with uncommitted changes", "，含未提交的修改");
        format!("{hash} \"{subject}\"{}", if self.modified { changes } else { "" })
    }
}

impl Invocation {
    fn is_plain(&self) -> bool {
        *self == Self::default()
    }
}
