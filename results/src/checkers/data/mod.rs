//! The checkers of the protected data.
//!
//! Most of them report what a replay in `workload` finds in the logs of the resource, and add the
//! holds of the operations involved as evidence. Several report the same kind of violation,
//! `lost-update`, each for another workload.

pub(super) mod balance;
pub(super) mod double_run;
pub(super) mod duplicate_rebuild;
pub(super) mod lost_update;
pub(super) mod over_admission;
pub(super) mod overcrowding;
pub(super) mod oversell;
pub(super) mod revision;
pub(super) mod serial_number;
pub(super) mod stale_transition;
pub(super) mod stale_write_accepted;
