//! Violation A6 (see `docs/correctness.md`): lock state remained on the server after its clients
//! finished.

use history::event::{Event, Released};
use history::hold::Hold;
use history::verdict::{Finding, ViolationKind};
use text::message::message;

use crate::analysis::checker::{Checker, History};
use crate::analysis::tally::{Tally, called, granted, released, reported};
use crate::analysis::wait::{Wait, of_key};

/// Counts the lock objects that remain after the trial and never expire. An object that can only
/// have been left by a waiter that was cancelled at the end of the trial is not counted, but makes
/// the verdict `unknown`. The opportunities for a violation are acquisitions.
pub(crate) struct Leak;

impl Checker for Leak {
    fn kind(&self) -> ViolationKind {
        ViolationKind::Leak
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        tally.add_opportunities(history.holds().len() as u64);
        let Some(leftovers) = &history.aftermath.leftovers else {
            return tally.undecided(history, &message!("unknown-leftovers-unchecked"));
        };

        let mut left_by_cancelled = false;
        for leftover in leftovers.iter().filter(|leftover| leftover.expires_in_ms.is_none()) {
            let key = leftover.key();
            if key.is_some_and(|key| only_cancelled_waiters_explain(history, key)) {
                left_by_cancelled = true;
                continue;
            }
            tally.violation(1, || {
                let what = message!("leak-never-expires", name = leftover.name);
                (what, key.map_or_else(Vec::new, |key| last_user(history, key)))
            });
        }

        if left_by_cancelled {
            let reason = &message!("unknown-leftover-of-cancelled");
            return tally.undecided(history, reason);
        }
        tally.conclude(history, &message!("unknown-no-acquisition"))
    }
}

/// Whether only cancelled waiters can have left an object of `key`: every hold of it was
/// released, and no other acquire has an unknown outcome.
fn only_cancelled_waiters_explain(history: &History, key: u32) -> bool {
    let was_released =
        |hold: &Hold| reported(hold, Released::Removed) || reported(hold, Released::NotHeld);
    of_key(history.waits(), key).iter().any(|wait| wait.perhaps)
        && last_unknown_acquire(history, key).is_none()
        && history.holds_of(key).iter().all(was_released)
}

/// The last acquire of `key` with an unknown outcome, excluding those cancelled at the end of the
/// trial.
fn last_unknown_acquire(history: &History, key: u32) -> Option<&Wait> {
    of_key(history.waits(), key)
        .iter()
        .rev()
        .find(|wait| wait.perhaps && !history.was_cancelled(wait))
}

/// The events of the operation most likely to have left an object of `key`. In order of preference,
/// that is the key's last hold without a confirmed removal, the last acquire with an unknown
/// outcome, or the last hold.
pub(crate) fn last_user(history: &History, key: u32) -> Vec<Event> {
    let holds = || history.holds_of(key).iter().rev();
    let unreleased = holds().find(|hold| !reported(hold, Released::Removed));
    if let (None, Some(wait)) = (unreleased, last_unknown_acquire(history, key)) {
        return vec![called(wait.op, key, wait.from)];
    }

    let Some(hold) = unreleased.or_else(|| holds().next()) else { return Vec::new() };
    [granted(hold)].into_iter().chain(released(hold)).collect()
}

#[cfg(test)]
mod tests {
    use history::aftermath::{Aftermath, Leftover};
    use history::event::OpId;

    use super::*;

    #[test]
    fn leak_names_the_last_holder_for_every_naming_scheme() {
        let holds = [(5, 2), (6, 3), (7, 4)];
        let holds = holds.map(|(worker, key)| Hold::begun(OpId::new(worker, 0), key, 10));
        let history = History::new(holds.to_vec(), Vec::new(), 8);
        let blamed = |name: &str| {
            let left = Leftover { name: name.to_owned(), expires_in_ms: None };
            let aftermath = Aftermath { leftovers: Some(vec![left]), ..Aftermath::default() };
            let found = Leak.check(&History { aftermath, ..history.clone() });
            assert_eq!(found.count, 1);
            found.violations[0].evidence.first().map(|event| event.op.worker())
        };
        for name in [
            "3",
            "3:4",
            "3/lock-0000000004",
            "{3}:timeout",
            "redisson_lock_queue:{3}",
            "redisson_unlock_latch:{3}:4f",
        ] {
            assert_eq!(blamed(name), Some(6), "{name}");
        }
        assert_eq!(blamed("somebody"), None);
    }
}
