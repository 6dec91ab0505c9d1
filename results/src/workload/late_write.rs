//! Late writes of interrupted clients: those that died, were cancelled or got no reply. Such a
//! write can arrive arbitrarily late, when another client legitimately holds the lock, so the
//! anomalies that it causes are not violations.

use history::books::Pool;
use history::event::OpId;
use history::paging::array::Paged;
use history::paging::index::Index;

use crate::analysis::checker::History;
use crate::analysis::op_set::OpSet;

/// The values that the next client may legitimately read from a resource: the last write of an
/// uninterrupted operation, and any later writes of interrupted ones.
#[derive(Debug)]
pub(crate) struct ReadableValues<T>(Vec<T>);

impl<T: PartialEq> ReadableValues<T> {
    pub(crate) fn new(state: T) -> Self {
        Self(vec![state])
    }

    /// Records a write of `written` by a client that had read `seen`, and returns whether `seen`
    /// could have been current. Always true for an `interrupted` client.
    pub(crate) fn record_write(&mut self, (seen, written): (T, T), interrupted: bool) -> bool {
        let valid = interrupted || self.0.contains(&seen);
        if !interrupted {
            self.0.clear();
        }
        self.0.push(written);
        valid
    }
}

/// The maximum number of lost stock decrements in `pool` (the stock of one item) that late writes
/// can explain.
///
/// A late write overwrites every decrement made since its client read the stock. One more is added
/// for the late write itself, which a holder that read the stock earlier can overwrite.
pub(crate) fn max_lost_decrements(history: &History, pool: &Pool) -> u64 {
    let late = || pool.takings.iter().enumerate().filter(|(_, op)| history.interrupted(**op));
    if late().next().is_none() {
        return 0;
    }

    let taken: OpSet = pool.takings.iter().copied().collect();
    let holds = Index::of(history.holds(), |hold| taken.contains(hold.op).then_some(hold.op.0));
    let hold = |op: &OpId| holds.last(op.0).map(|at| &history.holds()[at]);
    let wrote: Paged<_> = pool.takings.iter().map(|op| hold(op).map_or(0, |it| it.wrote)).collect();

    let undone = |(index, op): (usize, &OpId)| {
        let read = hold(op).map_or(0, |hold| hold.entered);
        wrote[..index].iter().filter(|wrote| **wrote > read).count() as u64 + 1
    };
    late().map(undone).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn read_before_or_after_a_late_write_is_valid() {
        let late = || {
            let mut current = ReadableValues::new(900);
            assert!(current.record_write((500, 501), true));
            current
        };
        assert!(late().record_write((900, 901), false), "it arrived after the read");
        assert!(late().record_write((501, 502), false), "it arrived before the read");
        assert!(!late().record_write((899, 900), false), "that was over before");
        let mut current = late();
        assert!(current.record_write((900, 901), false));
        assert!(!current.record_write((501, 502), false), "it was overwritten");
    }
}
