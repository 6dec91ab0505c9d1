//! Late writes of interrupted clients. Such a write can arrive arbitrarily late, when another
//! client legitimately holds the lock, so the anomalies that it causes are not violations.

use std::collections::HashMap;

use crate::analysis::checker::History;
use crate::history::books::Pool;
use crate::history::event::OpId;
use crate::history::hold::Hold;

/// The values that the next client may legitimately read from a resource: the last write of an
/// uninterrupted operation, and any later writes of interrupted ones.
#[derive(Debug)]
pub(crate) struct Current<T>(Vec<T>);

impl<T: PartialEq> Current<T> {
    pub(crate) fn new(state: T) -> Self {
        Self(vec![state])
    }

    /// Records a write of `left` by a client that had read `seen`, and returns whether `seen` could
    /// have been current. Always true for an `interrupted` client.
    pub(crate) fn follows(&mut self, (seen, left): (T, T), interrupted: bool) -> bool {
        let follows = interrupted || self.0.contains(&seen);
        if !interrupted {
            self.0.clear();
        }
        self.0.push(left);
        follows
    }
}

/// Upper bound on the decrements of `pool` that late writes may have lost. Each late write undoes
/// the decrements since its client's read, and can itself be undone by a holder that read before it
/// arrived.
pub(crate) fn forgotten(history: &History, pool: &Pool) -> u64 {
    let late = || pool.takings.iter().enumerate().filter(|(_, op)| history.interrupted(**op));
    if late().next().is_none() {
        return 0;
    }
    let holds: HashMap<OpId, &Hold> = history.holds.iter().map(|hold| (hold.op, hold)).collect();
    let undone = |(place, op): (usize, &OpId)| {
        let read = holds.get(op).map_or(0, |hold| hold.entered);
        let since = |other: &&OpId| holds.get(other).is_some_and(|hold| hold.wrote > read);
        pool.takings[..place].iter().filter(since).count() as u64 + 1
    };
    late().map(undone).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn read_before_or_after_a_late_write_is_valid() {
        let late = || {
            let mut current = Current::new(900);
            assert!(current.follows((500, 501), true));
            current
        };
        assert!(late().follows((900, 901), false), "it arrived after the read");
        assert!(late().follows((501, 502), false), "it arrived before the read");
        assert!(!late().follows((899, 900), false), "that was over before");
        let mut current = late();
        assert!(current.follows((900, 901), false));
        assert!(!current.follows((501, 502), false), "it was overwritten");
    }
}
