//! The findings of open kinds. A trial and a cell carry them in their `Activity`, which is
//! non-exhaustive and so can gain fields without breaking the released API.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::history::verdict::Finding;
use crate::history::verdict::kind::OpenKind;
use crate::metrics::finding_summary::FindingSummary;

/// What the checker of an open kind found in one trial.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct OpenFinding {
    #[serde(flatten)]
    pub(crate) kind: OpenKind,
    /// The finding. Its own `kind` is the released kind whose rules the open kind follows.
    pub(crate) finding: Finding,
}

/// Findings for a kind of violation that is not a key of `violations`, over all trials.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub(crate) struct OpenSummary {
    #[serde(flatten)]
    pub(crate) kind: OpenKind,
    #[serde(flatten)]
    pub(crate) summary: FindingSummary,
}
