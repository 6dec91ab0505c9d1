//! Writes of callers that were cut short. They may have been under way for any length of time, and arrive when the lock
//! rightly is somebody else's: what they spoil is held against nobody.

use std::collections::HashMap;

use crate::analysis::checker::History;
use crate::history::books::Pool;
use crate::history::event::OpId;
use crate::history::hold::Hold;

/// What the next caller may have read in a register: what was last written by one that came to its own end, or what
/// callers that were cut short have written since.
#[derive(Debug)]
pub(crate) struct Current<T>(Vec<T>);

impl<T: PartialEq> Current<T> {
    pub(crate) fn new(state: T) -> Self {
        Self(vec![state])
    }

    /// Whether the write of `left` by a caller that had `seen` something follows from what may have been current. One that
    /// was `cut_short` is not asked.
    pub(crate) fn follows(&mut self, (seen, left): (T, T), cut_short: bool) -> bool {
        let follows = cut_short || self.0.contains(&seen);
        if !cut_short {
            self.0.clear();
        }
        self.0.push(left);
        follows
    }
}

/// How many takings the counter of `pool` may have forgotten through writes that were under way: each undoes what was taken
/// since its caller had read, and is undone itself by a holder who had read before it arrived.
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
    fn whoever_reads_before_or_after_a_late_write_is_innocent() {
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
