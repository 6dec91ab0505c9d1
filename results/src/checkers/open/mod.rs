//! The checkers of open kinds, one file each.

use serde_json::Value;

use crate::analysis::checker::History;
use crate::analysis::tally::Tally;
use crate::history::verdict::Finding;
use crate::history::verdict::kind::{Kind, OpenKind};

#[cfg(test)]
pub(crate) mod order_limit;

/// A kind of violation, and its checker.
pub(crate) struct Entry {
    pub(crate) kind: OpenKind,
    /// Concludes an empty tally from the history and the parameters that the workload gave. It is
    /// pure, and fails only if the parameters are malformed.
    pub(crate) check: fn(Tally, &History, &Value) -> serde_json::Result<Finding>,
}

pub(crate) static OPEN_CHECKERS: &[&Entry] = &[
    #[cfg(test)]
    &order_limit::ENTRY,
];

/// Every kind of violation that this build checks.
pub fn all_kinds() -> impl Iterator<Item = Kind<'static>> {
    Kind::released().chain(open_kinds())
}

pub(crate) fn open_kinds() -> impl Iterator<Item = Kind<'static>> {
    OPEN_CHECKERS.iter().map(|entry| Kind::Open(&entry.kind))
}
