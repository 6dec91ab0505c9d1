//! A6: something of a lock outlived its users.

use crate::analysis::checker::{Checker, History};
use crate::analysis::tally::{Tally, called, granted, released, reported};
use crate::analysis::wait::{Wait, of_key};
use crate::history::event::{Event, Released};
use crate::history::hold::Hold;
use crate::history::verdict::{Finding, ViolationKind};

/// Counts what was left on the lock's server after quiescence and will never go away by itself, unless only callers can have
/// left it that were cancelled because the trial was over. *Exposures* are grants.
pub(crate) struct Leak;

impl Checker for Leak {
    fn kind(&self) -> ViolationKind {
        ViolationKind::Leak
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        tally.expose(history.holds.len() as u64);
        let Some(leftovers) = &history.aftermath.leftovers else {
            return tally.undecided(history, "the server was not checked for leftover lock state");
        };
        let mut ours = false;
        for leftover in leftovers.iter().filter(|leftover| leftover.expires_in_ms.is_none()) {
            if called_off(history, &leftover.name) {
                ours = true;
                continue;
            }
            let what = format!("`{}` was left on the server and never expires", leftover.name);
            tally.breach(1, || (what, last_user(history, &leftover.name)));
        }
        if ours {
            let reason = "the leftover state may belong to waiting clients that were cancelled at the end of the trial";
            return tally.undecided(history, reason);
        }
        tally.conclude(history, "no acquisition")
    }
}

/// Whether only callers can have left `name` behind that were cancelled while they waited: every grant of its key was given
/// back, and nobody else died there, or heard nothing.
fn called_off(history: &History, name: &str) -> bool {
    let Some(key) = key_of(name) else { return false };
    let given_back =
        |hold: &Hold| reported(hold, Released::Removed) || reported(hold, Released::NotHeld);
    of_key(&history.waits, key).iter().any(|wait| wait.perhaps)
        && unheard(history, key).is_none()
        && history.holds_of(key).iter().all(given_back)
}

/// The last who perhaps was granted `key` and never heard of it, those apart whom the end of the trial cancelled.
fn unheard(history: &History, key: u32) -> Option<&Wait> {
    of_key(&history.waits, key)
        .iter()
        .rev()
        .find(|wait| wait.perhaps && !history.was_cancelled(wait))
}

/// What the last one did that may have left `name` behind: of its key, the last grant that is not known to have been
/// removed, or else who perhaps was granted it and never heard of it, or else the last grant of all.
fn last_user(history: &History, name: &str) -> Vec<Event> {
    let Some(key) = key_of(name) else { return Vec::new() };
    let holds = || history.holds_of(key).iter().rev();
    let open = holds().find(|hold| !reported(hold, Released::Removed));
    if let (None, Some(wait)) = (open, unheard(history, key)) {
        return vec![called(wait.op, key, wait.from)];
    }
    let Some(hold) = open.or_else(|| holds().next()) else { return Vec::new() };
    [granted(hold)].into_iter().chain(released(hold)).collect()
}

/// The key that an object belongs to: the first number that stands by itself in its name, as in `3`, `3/lock-0000000007` and
/// `redisson_lock_queue:{3}`.
fn key_of(name: &str) -> Option<u32> {
    name.split([':', '/', '{', '}']).find_map(|part| part.parse().ok())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::aftermath::{Aftermath, Leftover};
    use crate::history::event::OpId;

    #[test]
    fn whatever_a_lock_calls_what_it_left_its_last_user_is_named() {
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
