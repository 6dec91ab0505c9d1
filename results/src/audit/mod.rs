//! The result of `lockbench audit`: a finding for each property of each lock, or one for each cause
//! if the property has defects.
//!
//! `property` and `application` list the properties of locks and of applications. A [`Finding`] has
//! the [`Outcome`] for one of them, its sentences as codes with values (`text::audit`), and a
//! `timeline` of the steps that led to it. The check that finds a defect states its consequence
//! and its trigger (`impact`); `inference` supplies them where none has. A `Policy`, which is saved
//! with the run, then decides which findings fail the audit, and gives the others a waiver.
//!
//! The rest serves reports. `advice` chooses a cause and a fix by the evidence in a finding, and
//! `grouping` collects the findings that have the same cause. `layout` shows a timeline as rows, and
//! `lanes` as a diagram.

pub mod advice;
pub mod application;
mod assessment;
pub mod baseline;
pub mod catalogue;
pub mod failed_check;
pub mod grouping;
pub mod impact;
mod inference;
pub mod lanes;
pub mod layout;
pub mod policy;
pub mod property;
pub mod property_id;
pub mod regression;
pub mod repetition;
pub mod standing;

use std::num::NonZeroU32;

use history::timeline::Step;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use text::audit::{Message, sentences};
use text::lang::Lang;

use crate::audit::failed_check::FailedCheck;
use crate::audit::impact::{Consequence, Rating, Trigger};
use crate::audit::lanes::HoldSpan;
use crate::audit::property_id::PropertyId;
use crate::audit::standing::{Change, Waiver};

/// The property that the cells of an audit test: exclusion under a short contended load.
pub const LOAD: &str = PropertyId::ExclusionLoad.name();

/// The property that `--explore` tests: random sequences of faults cause no violation.
pub const EXPLORE: &str = PropertyId::ExploreFaults.name();

/// The result of testing one property.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "AuditResult")]
pub enum Outcome {
    /// The lock has the property.
    Pass,
    /// The lock lacks the property, and a correct lock of its class has it.
    Defect,
    /// No lock of this class has the property.
    Inherent,
    /// The check could not decide.
    Inconclusive,
    /// The lock does not claim the property, or its servers cannot be tested for it.
    NotApplicable,
}

impl Outcome {
    /// Whether it fails the audit.
    pub const fn fails(self) -> bool {
        matches!(self, Self::Defect | Self::Inconclusive)
    }

    /// Whether the property was tested with a result.
    pub(crate) const fn is_decided(self) -> bool {
        matches!(self, Self::Pass | Self::Defect | Self::Inherent)
    }
}

/// What an audit found out about one property of one lock.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "AuditFinding")]
pub struct Finding {
    /// The strategy, as its cell names it.
    pub strategy: String,
    /// The id of the property, such as `release.late`.
    pub property: String,
    /// The result.
    pub result: Outcome,
    /// `messages` in English.
    pub detail: String,
    /// What happened, or why the property was not tested; one sentence each.
    pub messages: Vec<Message>,
    /// The command that repeats only this check.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub command: Option<String>,
    /// The steps that led to the result; empty for `not-applicable`, and for the `pass` of a lock.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub timeline: Vec<Step>,
    /// The library and version that the lock's driver reports.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub library: Option<String>,
    /// The product of the lock's servers, such as `redis`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub product: Option<String>,
    /// How many generated cases were run for this property, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cases: Option<NonZeroU32>,
    /// `jvm` for an application that runs on one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub runtime: Option<String>,
    /// How the lock was measured to differ from the driver protocol, without being wrong.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub traits: Vec<Message>,
    /// What a `defect` or an `inherent` limit costs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub consequence: Option<Consequence>,
    /// What it takes to show.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trigger: Option<Trigger>,
    /// The id of the mistake behind a `defect`, such as `get-then-del`, or `unknown`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<String>,
    /// How the result differs from that of `--baseline`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub change: Option<Change>,
    /// Why it does not fail the audit, although it would otherwise.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waiver: Option<Waiver>,
    /// The holds of a lock during the timeline.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub holds: Vec<HoldSpan>,
    /// The scripts and cases of a lock that have this result, or could not decide.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub failed_checks: Vec<FailedCheck>,
}

impl Finding {
    /// Like [`Self::new`], with the `rating` that its check states.
    pub fn rated(
        strategy: &str,
        property: &str,
        result: Outcome,
        messages: Vec<Message>,
        rating: Option<Rating>,
    ) -> Self {
        Self {
            strategy: strategy.to_owned(),
            property: property.to_owned(),
            result,
            detail: sentences(&messages, Lang::En),
            messages,
            command: None,
            timeline: Vec::new(),
            library: None,
            product: None,
            cases: None,
            runtime: None,
            traits: Vec::new(),
            consequence: rating.map(|rating| rating.consequence),
            trigger: rating.map(|rating| rating.trigger),
            cause: None,
            change: None,
            waiver: None,
            holds: Vec::new(),
            failed_checks: Vec::new(),
        }
    }

    /// Whether it fails its audit unless it has a waiver.
    pub fn is_failure(&self) -> bool {
        self.result.fails() || self.change.is_some_and(Change::is_regression)
    }

    /// Whether it fails its audit.
    pub fn fails(&self) -> bool {
        self.is_failure() && self.waiver.is_none()
    }

    /// `detail` in `lang`.
    pub fn detail_in(&self, lang: Lang) -> String {
        if lang == Lang::En { self.detail.clone() } else { sentences(&self.messages, lang) }
    }

    /// Adds a script or a case that has led to this finding.
    pub fn add_failed_check(&mut self, check: FailedCheck) {
        if !self.failed_checks.contains(&check) {
            self.failed_checks.push(check);
        }
    }
}
