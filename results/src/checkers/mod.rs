//! The checkers, one file each.
//!
//! `trial.json` lists the [`Check`]s of a trial, and [`checker`] maps each to a [`Checker`]: a pure
//! function from the [`History`] to a [`Finding`]. Every checker counts violations, and the
//! opportunities for one, in a `Tally`, which derives the verdict. Without an opportunity, that
//! verdict is `unknown`.
//!
//! The checkers in `lock` read holds, waits and tokens, and those in `data` check what happened to
//! the protected resource. Those in `application` check the requests of an application.

use history::paging::parallel;
use history::trial::Check;
use history::verdict::Finding;

use crate::analysis::checker::{Checker, History};
use crate::checkers::application::{
    broken_invariant, duplicate_order, lock_out, lost_order, stale_read,
};
use crate::checkers::data::{
    balance, double_run, duplicate_rebuild, lost_update, over_admission, overcrowding, oversell,
    revision, serial_number, stale_transition, stale_write_accepted,
};
use crate::checkers::lock::{
    false_release, fifo_inversion, grant_born_dead, leak, loss_unnoticed, lost_wake_up,
    mutual_exclusion, non_owner_release, permit_over_issue, phantom_hold, reader_writer_overlap,
    split_grant, starvation, token_not_monotonic,
};

mod application;
mod data;
pub(crate) mod lock;

/// Returns the checker that implements `check`.
pub fn checker(check: &Check) -> Box<dyn Checker> {
    match check {
        Check::MutualExclusion => Box::new(mutual_exclusion::MutualExclusion),
        Check::ReaderWriterOverlap => Box::new(reader_writer_overlap::ReaderWriterOverlap),
        Check::PermitOverIssue { limit } => {
            Box::new(permit_over_issue::PermitOverIssue { limit: *limit })
        }
        Check::StaleWriteAccepted => Box::new(stale_write_accepted::StaleWriteAccepted),
        Check::NonOwnerRelease => Box::new(non_owner_release::NonOwnerRelease),
        Check::GrantBornDead => Box::new(grant_born_dead::GrantBornDead),
        Check::TokenNotMonotonic => Box::new(token_not_monotonic::TokenNotMonotonic),
        Check::LostWakeUp { bound_ns } => {
            Box::new(lost_wake_up::LostWakeUp { bound_ns: *bound_ns })
        }
        Check::Starvation => Box::new(starvation::Starvation),
        Check::PhantomHold(handoff) => Box::new(phantom_hold::PhantomHold(*handoff)),
        Check::FalseRelease(handoff) => Box::new(false_release::FalseRelease(*handoff)),
        Check::FifoInversion => Box::new(fifo_inversion::FifoInversion),
        Check::LossUnnoticed => Box::new(loss_unnoticed::LossUnnoticed),
        Check::SplitGrant => Box::new(split_grant::SplitGrant),
        Check::Leak => Box::new(leak::Leak),
        Check::Oversell => Box::new(oversell::Oversell),
        Check::LostUpdate => Box::new(lost_update::LostUpdate),
        Check::SerialNumber => Box::new(serial_number::SerialNumber),
        Check::DoubleRun => Box::new(double_run::DoubleRun),
        Check::StaleTransition => Box::new(stale_transition::StaleTransition),
        Check::Balance => Box::new(balance::Balance),
        Check::Revisions => Box::new(revision::Revisions),
        Check::OverAdmission => Box::new(over_admission::OverAdmission),
        Check::Overcrowding { limit } => Box::new(overcrowding::Overcrowding { limit: *limit }),
        Check::DuplicateRebuild => Box::new(duplicate_rebuild::DuplicateRebuild),
        Check::DuplicateOrder => Box::new(duplicate_order::DuplicateOrder),
        Check::LostOrder => Box::new(lost_order::LostOrder),
        Check::LockOut => Box::new(lock_out::LockOut),
        Check::StaleRead => Box::new(stale_read::StaleRead),
        Check::BrokenInvariant => Box::new(broken_invariant::BrokenInvariant),
    }
}

/// Runs each of `checks` on `history`, on all cores, and returns the findings in the same order.
pub fn all_findings(checks: &[Check], history: &History) -> Vec<Finding> {
    parallel::map(checks.iter(), |check| checker(check).check(history))
}
