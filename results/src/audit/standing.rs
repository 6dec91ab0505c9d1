//! How a finding stands against a baseline, and why it does not fail its audit.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use text::lang::Lang;

/// How the result of a property differs from that in a baseline.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "AuditChange")]
pub enum Change {
    /// The baseline did not have this finding.
    New,
    /// Its consequence is worse, or it is easier to trigger.
    Worse,
    /// The baseline tested the property, and this audit did not.
    Untested,
    /// The baseline had a defect or an inherent limit, which is gone.
    Fixed,
    /// Its consequence is milder, or it is decided now.
    Better,
    /// Nothing has changed.
    Same,
}

/// Why a finding does not fail its audit.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", tag = "by")]
#[schemars(rename = "AuditWaiver")]
pub enum Waiver {
    /// The scenario accepts it.
    Accept {
        /// The reason that the scenario gives.
        reason: String,
    },
    /// The baseline has it too.
    Baseline,
    /// Its consequence is below `--fail-on`.
    FailOn,
    /// `--ignore-trigger` has its trigger.
    IgnoreTrigger,
}

impl Change {
    pub const fn is_regression(self) -> bool {
        matches!(self, Self::New | Self::Worse)
    }

    pub const fn label(self, lang: Lang) -> &'static str {
        match self {
            Self::New => lang.pick("new", "新增"),
            Self::Worse => lang.pick("worse", "后果加重"),
            Self::Untested => lang.pick("no longer tested", "不再测试"),
            Self::Fixed => lang.pick("fixed", "已修复"),
            Self::Better => lang.pick("better", "有所改善"),
            Self::Same => lang.pick("unchanged", "未变"),
        }
    }
}

impl Waiver {
    pub fn label(&self, lang: Lang) -> String {
        match self {
            Self::Accept { reason } => [lang.pick("accepted", "已接受"), reason].join(lang.colon()),
            Self::Baseline => lang.pick("known from the baseline", "基线中已有").to_owned(),
            Self::FailOn => lang.pick("below --fail-on", "低于 --fail-on").to_owned(),
            Self::IgnoreTrigger => {
                lang.pick("excused by --ignore-trigger", "已由 --ignore-trigger 豁免").to_owned()
            }
        }
    }
}
