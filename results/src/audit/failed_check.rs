//! A script or a case that a lock has failed, by which two locks are compared.

use history::timeline::Step;
use history::timeline::step::disturbed_position;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::audit::impact::Consequence;

/// A script or a generated case that did not pass.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "AuditFailedCheck")]
pub struct FailedCheck {
    /// Its name, which may change between versions.
    pub name: String,
    /// What it showed; absent if it could not decide.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub consequence: Option<Consequence>,
    /// The number of the disturbed request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub request: Option<usize>,
    /// The command of that request, if it was decoded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub command: Option<String>,
}

impl FailedCheck {
    /// The check with this `name`, which could not decide.
    pub fn undecided(name: String) -> Self {
        Self { name, ..Self::default() }
    }

    /// Whether a lock with this result may have the failure `other` too. A change can renumber the
    /// requests of a call or rename one, so either identifies a request.
    pub fn explains(&self, other: &Self) -> bool {
        let is_same_request = self.request == other.request
            || self.command.is_some() && self.command == other.command;
        let is_as_bad = is_same_request && self.consequence >= other.consequence;
        self.name == other.name && (self.consequence.is_none() || is_as_bad)
    }

    /// Whether this is a defect or an inherent limit that none of `others` explains.
    pub fn is_beyond(&self, others: &[Self]) -> bool {
        self.consequence.is_some() && !others.iter().any(|other| other.explains(self))
    }
}

/// The request that the first fault in `timeline` has hit.
pub(super) fn disturbed_request(timeline: &[Step]) -> Option<&Step> {
    Some(&timeline[disturbed_position(timeline)?])
}

/// The command of that request, if it was decoded.
pub fn disturbed_command(timeline: &[Step]) -> Option<String> {
    disturbed_request(timeline)?.meaning.command.clone()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn failed(request: usize, command: &str, consequence: Consequence) -> FailedCheck {
        FailedCheck {
            name: "lost reply".to_owned(),
            consequence: Some(consequence),
            request: Some(request),
            command: Some(command.to_owned()),
        }
    }

    #[test]
    fn a_failure_is_explained_by_one_of_its_request_that_is_no_milder() {
        let own = failed(2, "create", Consequence::Blocked);
        for (other, is_explained) in [
            (failed(2, "create2", Consequence::Blocked), true),
            (failed(1, "create", Consequence::Unsafe), true),
            (FailedCheck::undecided(own.name.clone()), true),
            (failed(3, "getChildren", Consequence::Blocked), false),
            (failed(2, "create", Consequence::Contract), false),
            (FailedCheck { name: "lost request".to_owned(), ..own.clone() }, false),
        ] {
            assert_eq!(!own.is_beyond(std::slice::from_ref(&other)), is_explained, "{other:?}");
        }
    }
}
