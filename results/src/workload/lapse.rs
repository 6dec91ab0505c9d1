//! Locks used as rate limiters: they are left to expire, which allows one acquisition per key and
//! window.

use std::collections::HashMap;

use history::books::Admissions;
use history::event::{Nanos, OpId};
use history::hold::Hold;
use history::hosts::drift;

use crate::analysis::checker::{History, Wait};
use crate::analysis::wait::latest_ends;

/// How late a server may expire a key: it has millisecond resolution and expires keys lazily.
const SLACK: Nanos = 2_000_000;

/// Two acquisitions of one key that were definitely less than a window apart.
pub(crate) struct Pair<'a> {
    pub(crate) earlier: &'a Hold,
    pub(crate) later: &'a Hold,
    /// Upper bound on the time between them, nanoseconds.
    pub(crate) apart: Nanos,
}

/// Pairs each admission of `set` with an earlier one that was definitely less than a window away,
/// if there is one. Uses only client clocks: a lock was granted between its request and its reply.
pub(crate) fn too_close<'a>(history: &'a History, set: &Admissions) -> Vec<Pair<'a>> {
    let window = set.rule.window_us.saturating_mul(1_000);
    // The clock readings of two CPU cores can differ by this much.
    let mut clock_error = history.host.clock_step_back_ns;
    if history.clocks.is_distributed() {
        clock_error = clock_error.saturating_add(history.clocks.widest + drift(window));
    }

    let mut admitted = admitted(history, set);
    admitted.sort_by_key(|hold| (hold.request_sent(), hold.op));

    let mut pairs = Vec::new();
    for (index, later) in admitted.iter().copied().enumerate() {
        let near = admitted[..index].iter().copied().rev();
        let found = near
            .take_while(|earlier| later.request_sent() - earlier.request_sent() < window)
            .find(|earlier| apart(earlier, later).saturating_add(clock_error) < window);
        pairs.extend(found.map(|earlier| Pair { earlier, later, apart: apart(earlier, later) }));
    }
    pairs
}

/// Upper bound on the time between two acquisitions.
fn apart(one: &Hold, other: &Hold) -> Nanos {
    let forth = other.start.saturating_sub(one.request_sent());
    forth.max(one.start.saturating_sub(other.request_sent()))
}

/// The holds of the admitted operations of `set`.
fn admitted<'a>(history: &'a History, set: &Admissions) -> Vec<&'a Hold> {
    let holds = history.holds_of(set.key);
    let by_op: HashMap<OpId, &Hold> = holds.iter().map(|hold| (hold.op, hold)).collect();
    set.admitted.iter().filter_map(|one| by_op.get(&one.op).copied()).collect()
}

/// Counts the contended holds of the key that protects `set`.
pub(crate) fn contended_holds(history: &History, set: &Admissions) -> u64 {
    history.holds_of(set.key).iter().filter(|hold| hold.contended).count() as u64
}

/// Returns the number of denied acquires, and how many of them were wrong. A denial is wrong if
/// every acquisition of the key, including those with an unknown outcome, had certainly expired.
pub(crate) fn denials(history: &History, window: Nanos) -> (u64, u64) {
    let margin = history.clocks.widest;
    let mut denied = 0;
    let mut wrongly_denied = 0;
    for waits in history.waits().chunk_by(|one, next| one.key == next.key) {
        let in_force = in_force(history.holds_of(waits[0].key), waits, window);
        let ends = latest_ends(&in_force);

        for wait in waits.iter().filter(|wait| !wait.perhaps) {
            denied += 1;
            let begun =
                in_force.partition_point(|lock| lock.from <= wait.to.saturating_add(margin));
            if begun == 0 || ends[begun - 1] < wait.from.saturating_sub(margin) {
                wrongly_denied += 1;
            }
        }
    }
    (denied, wrongly_denied)
}

/// The intervals in which one key may have been locked, sorted by start.
fn in_force(holds: &[Hold], waits: &[Wait], window: Nanos) -> Vec<Wait> {
    let until = |answered: Nanos| answered.saturating_add(window).saturating_add(SLACK);
    let granted = holds.iter().map(|hold| Wait {
        op: hold.op,
        key: hold.key,
        from: hold.request_sent(),
        to: until(hold.start),
        flags: hold.flags,
        perhaps: false,
        unanswered: false,
    });
    let perhaps = waits.iter().filter(|wait| wait.perhaps);
    let perhaps = perhaps.map(|wait| Wait { to: until(wait.at_latest()), ..*wait });

    let mut in_force: Vec<Wait> = granted.chain(perhaps).collect();
    in_force.sort_by_key(|one| one.from);
    in_force
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_denial_is_wrong_if_nothing_could_be_in_force() {
        let wait = |from, to, perhaps| Wait {
            op: OpId(0),
            key: 0,
            from,
            to,
            flags: 0,
            perhaps,
            unanswered: false,
        };
        let ms = 1_000_000;
        // Possibly acquired between 0 and 1 ms, for 10 ms; denied at 5, 12 and 20 ms.
        let waits =
            vec![wait(0, ms, true), wait(5 * ms, 6 * ms, false), wait(12 * ms, 13 * ms, false)];
        let mut history = History::new(Vec::new(), waits, 0);
        assert_eq!(denials(&history, 10 * ms), (2, 0));
        history.arrays.waits.push(wait(20 * ms, 21 * ms, false));
        assert_eq!(denials(&history, 10 * ms), (3, 1));
        // The request of a client that died without a reply may have been granted much later.
        history.arrays.waits[0].unanswered = true;
        assert_eq!(denials(&history, 10 * ms), (3, 0));
    }
}
