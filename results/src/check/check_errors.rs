//! `check-errors.json`: why the final state of a trial could not be read.

use history::verdict::Finding;
use serde::{Deserialize, Serialize};
use text::message::{Message, message};

/// The file of [`CheckErrors`]; present only if there was one.
pub const CHECK_ERRORS_FILE: &str = "check-errors.json";

/// The errors of the requests that read the final state, as the server or its client gave them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CheckErrors {
    /// The error of reading the protected resource.
    pub resource: Option<String>,
    /// The error of listing the objects that the lock left on its server.
    pub leftovers: Option<String>,
    /// The error of counting the free permits.
    pub permits: Option<String>,
}

impl CheckErrors {
    /// Adds each error to the reasons of the `findings` that it left undecided.
    pub(super) fn explain(&self, findings: &mut [Finding]) {
        for what in findings.iter_mut().filter_map(|finding| finding.reason.as_mut()) {
            let error = match Unread::of(what) {
                Some(Unread::Resource) => &self.resource,
                Some(Unread::Leftovers) => &self.leftovers,
                None => continue,
            };
            if let Some(error) = error {
                *what = message!("with-error-of-check", what, error);
            }
        }
    }
}

/// A part of the final state that a checker did not get.
pub(super) enum Unread {
    Resource,
    Leftovers,
}

impl Unread {
    /// The part that a checker's `reason` names.
    pub(super) fn of(reason: &Message) -> Option<Self> {
        if reason.is("unknown-resource-unreadable") || reason.is("unknown-resources-unreadable") {
            return Some(Self::Resource);
        }
        reason.is("unknown-leftovers-unchecked").then_some(Self::Leftovers)
    }
}
