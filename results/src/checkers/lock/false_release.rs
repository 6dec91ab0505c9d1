//! Violation A17 (see `docs/correctness.md`): a release reported success and did not free the
//! caller's lock.

use history::event::{Event, Released, flags};
use history::hold::Hold;
use history::trial::Handoff;
use history::verdict::{Finding, Proof, ViolationKind};
use text::message::{Message, message};

use crate::analysis::by_key::by_key;
use crate::analysis::checker::{Checker, History};
use crate::analysis::lockouts::idle;
use crate::analysis::tally::{Tally, granted, named, released, reported};
use crate::analysis::wait::Wait;

/// Counts successful releases after which the client still held the lock, or which removed nothing.
/// The opportunities for a violation are releases that returned.
pub(crate) struct FalseRelease(pub(crate) Handoff);

impl Checker for FalseRelease {
    fn kind(&self) -> ViolationKind {
        ViolationKind::FalseRelease
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        for (holds, waits) in by_key(history.holds(), history.waits()) {
            for (index, hold) in holds.iter().enumerate() {
                if hold.release_return().is_some() {
                    tally.add_opportunities(1);
                }
                if !reported(hold, Released::Removed) {
                    continue;
                }

                let owner = undisturbed_owner(history, holds, index, waits);
                if owner.is_none() && !hold.has(flags::STILL_HELD) {
                    continue;
                }
                let proof = if owner.is_some() { Proof::ClockBounds } else { Proof::Server };
                tally.by(proof).violation_at(hold.last_seen(), || describe(hold, owner));
            }
        }

        let success = |hold: &Hold| reported(hold, Released::Removed);
        if idle::find(history, self.0)
            .iter()
            .any(|lockout| lockout.proved && lockout.after.is_some_and(success))
        {
            // This does not prove a false release, because an acquire that was reported as rejected
            // but took the key would look the same. So the verdict is `unknown`.
            return tally.undecided(history, &message!("unknown-locked-after-release"));
        }
        tally.conclude_if_tried(history, &message!("unknown-no-release"))
    }
}

/// Describes the false release of `hold`. `owner` is the hold that had replaced it, if that is the
/// proof.
fn describe(hold: &Hold, owner: Option<&Hold>) -> (Message, Vec<Event>) {
    let why = match owner {
        Some(owner) => message!("false-release-other-owner", what = named(owner.op)),
        None => message!("false-release-still-held"),
    };
    let what = message!("false-release", count_key = hold.key, what = named(hold.op), why);

    let acquisitions = owner.into_iter().chain([hold]).map(granted);
    (what, acquisitions.chain(released(hold)).collect())
}

/// Finds the hold that replaced the one at `index` and survived its release. The proof is that the
/// successor's own release later removed a lock, which can only have been its own.
#[inline]
fn undisturbed_owner<'a>(
    history: &History,
    holds: &'a [Hold],
    index: usize,
    waits: &[Wait],
) -> Option<&'a Hold> {
    let hold = &holds[index];
    let later = &holds[index + 1..];
    let margin = history.clocks.widest;
    let owner = hold.successor(later, |one, other| history.margin(one, other))?;

    let end = owner.last_seen().saturating_add(margin);
    let unordered = holds[..index].iter().rev().take_while(|it| hold.start - it.start < margin);
    // After a server fault nothing is proved, because the fault can undo a release or leave two
    // servers in charge.
    let faulted =
        || history.injections.iter().any(|fault| fault.workers.is_none() && fault.planned < end);

    let survived = reported(owner, Released::Removed)
        && owner.release_call()? > hold.last_seen().saturating_add(margin)
        && !unordered.chain(later).any(|other| other.op != owner.op && other.request_sent() < end)
        && !waits.iter().any(|wait| wait.perhaps && wait.from < end)
        && !faulted();
    survived.then_some(owner)
}
