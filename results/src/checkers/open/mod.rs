//! The checkers of open kinds, one file each.
//!
//! `ViolationKind` and `Check` are released and cannot gain variants, so a newer kind of violation
//! is identified by its name. Its file declares an `Entry`, which is registered in `OPEN_CHECKERS`.
//! A trial selects open kinds by name in `open-checks.json`.

use crate::checkers::open::entry::Entry;
use crate::history::verdict::kind::Kind;

mod broken_invariant;
mod duplicate_order;
pub(crate) mod entry;
mod lock_out;
mod lost_order;
#[cfg(test)]
pub(crate) mod order_limit;
mod stale_read;

pub(crate) static OPEN_CHECKERS: &[&Entry] = &[
    &duplicate_order::ENTRY,
    &lost_order::ENTRY,
    &lock_out::ENTRY,
    &stale_read::ENTRY,
    &broken_invariant::ENTRY,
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
