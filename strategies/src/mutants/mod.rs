//! Deliberately broken locks for `lockbench selftest`. The checkers must detect each of them.
//!
//! They have their own catalogue, so that no scenario can name one. To add one, define it in a file
//! here with the kind of violation that it must cause, and list it below.
//!
//! Most mutants implement the `Wire` of a polling Redis lock with one defect, and reuse the retry
//! loop of the correct locks. The others alter a Redlock `Recipe` or a Redisson lock.
//! `Mutant::shows` names the violation that the selftest expects.

mod broken;
mod careless;
mod crowded;
mod fenced;
mod forgetful;
mod misreporting;
pub mod mutant;
mod panics;
mod quorums;
mod sketches;
mod sleepy;
mod watchdogs;

use crate::mutants::mutant::Mutant;

/// The catalogue of mutants.
pub static MUTANTS: &[&Mutant] = &[
    &broken::IGNORES_NX,
    &broken::GET_THEN_SET,
    &broken::REENTRANT_FOR_ALL,
    &broken::LEASE_TOO_SHORT,
    &careless::PLAIN_DEL,
    &careless::SHARED_OWNER,
    &careless::GET_THEN_DEL,
    &crowded::READER_BESIDE_WRITER,
    &crowded::PERMIT_RETURNED_TWICE,
    &fenced::CONSTANT_TOKEN,
    &fenced::TOKEN_BEFORE_GRANT,
    &forgetful::NO_TTL,
    &forgetful::LEASE_TOO_LONG,
    &sleepy::SLEEPY_WAITER,
    &misreporting::TIMEOUT_KEEPS_LOCK,
    &misreporting::RELEASE_ALWAYS_SUCCEEDS,
    &misreporting::QUEUE_IGNORED,
    &misreporting::SILENT_EXPIRY,
    &panics::PANICS,
    &sketches::OWNER_NOT_RETURNED,
    &sketches::RELEASES_ANYWAY,
    &sketches::HELD_BY_ME_THEN_UNLOCK,
    &quorums::TWO_OF_FIVE,
    &quorums::NEVER_LATE,
    &watchdogs::RENEWS_WRONG_OWNER,
];

/// Looks up a mutant by name.
pub fn find(name: &str) -> Option<&'static Mutant> {
    MUTANTS.iter().copied().find(|mutant| mutant.entry.name == name)
}
