//! The checkers of an application, whose history has no holds: they check its requests against its
//! `HttpRecord`. `findings` has what they share, also with the checkers of data that apply to both.

pub(super) mod broken_invariant;
pub(super) mod duplicate_order;
pub(super) mod findings;
pub(super) mod lock_out;
pub(super) mod lost_order;
pub(super) mod stale_read;
