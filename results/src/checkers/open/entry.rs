//! The declaration by which the checker of an open kind is registered.

use serde_json::Value;

use crate::analysis::checker::History;
use crate::analysis::tally::Tally;
use crate::history::verdict::Finding;
use crate::history::verdict::kind::OpenKind;

/// A kind of violation, and its checker.
pub(crate) struct Entry {
    pub(crate) kind: OpenKind,
    /// Concludes an empty tally from the history and the parameters that the workload gave. It is
    /// pure, and fails only if the parameters are malformed.
    pub(crate) check: fn(Tally, &History, &Value) -> serde_json::Result<Finding>,
}
