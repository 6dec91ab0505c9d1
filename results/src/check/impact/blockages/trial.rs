//! The faults of a trial's servers, and which of its requests say something about them.

use history::event::{Nanos, OpId, flags};
use history::hold::Hold;
use history::injection::Injection;

use crate::analysis::checker::History;
use crate::analysis::obstruction::is_obstructed;
use crate::analysis::partition::{Partition, PartitionSide};
use crate::analysis::wait::Wait;
use crate::check::impact::outage::Gap;
use crate::check::impact::resumption::Resumption;
use crate::check::opportunity::next_start;

/// A confirmed fault of the servers.
pub(crate) struct ServerFault<'a> {
    injection: &'a Injection,
    pub(super) begun: Nanos,
    /// When the next fault of any kind began.
    next: Nanos,
    /// The longest time without any acquisition.
    pub(super) complete: Option<Gap>,
    resumption: Option<Resumption>,
}

impl<'a> ServerFault<'a> {
    /// `None` unless `injection` affected the servers.
    pub(crate) fn of(
        injection: &'a Injection,
        complete: Option<Gap>,
        history: &History,
    ) -> Option<Self> {
        if injection.workers.is_some() {
            return None;
        }

        let begun = injection.effective_at()?;
        Some(Self {
            injection,
            begun,
            next: next_start(history.injections.iter(), begun),
            complete,
            resumption: complete.and_then(|gap| Some(Resumption::new(gap.end?, history))),
        })
    }

    /// When some lock was acquired again.
    pub(super) fn resumed(&self) -> Nanos {
        self.complete.map_or(self.begun, |gap| gap.end.unwrap_or(Nanos::MAX))
    }

    /// The partition that had `op` on its minority side.
    fn isolation(&self, op: OpId) -> Option<Partition<'a>> {
        Partition::of(self.injection).filter(|it| it.side_of(op) == PartitionSide::Minority)
    }
}

/// What the searches need to know of a trial.
pub(super) struct Trial<'a> {
    pub(super) history: &'a History,
    /// In the order of time.
    pub(super) faults: &'a [ServerFault<'a>],
    /// For how long a lock that nobody releases stays on the server, if that is known.
    pub(super) lease: Option<Nanos>,
    pub(super) load_end: Nanos,
    pub(super) workers_per_instance: u32,
}

impl Trial<'_> {
    /// The fault of the servers that was the last of all faults to begin by `at`.
    pub(super) fn fault_at(&self, at: Nanos) -> Option<&ServerFault<'_>> {
        let begun = &self.faults[..self.faults.partition_point(|fault| fault.begun <= at)];
        begun.last().filter(|fault| at < fault.next)
    }

    /// The fault of the servers under which a blockage began, if its first unserved request ended at `first`
    /// and its last at `last`. A fault is dated once it is confirmed, so its first errors can precede it.
    pub(super) fn cause(&self, first: Nanos, last: Nanos) -> Option<&ServerFault<'_>> {
        let mut faults = self.faults.iter();
        faults.find(|it| it.injection.planned <= first && first < it.next && it.begun <= last)
    }

    /// Whether an acquire of `op` tells how the servers served the load. One does not on the minority
    /// side of a partition, or under a fault of its own client.
    pub(super) fn counts(&self, op: OpId, from: Nanos, to: Nanos) -> bool {
        let mut of_clients = self.history.injections.iter().filter(|it| it.workers.is_some());
        self.fault_at(to).is_none_or(|fault| fault.isolation(op).is_none())
            && !of_clients.any(|it| is_obstructed(std::slice::from_ref(it), op, from, to))
    }

    /// Whether `wait` cost a user their request, and not only because of an old connection.
    pub(super) fn is_evidence(&self, wait: &Wait) -> bool {
        let resumption = self.fault_at(wait.to).and_then(|fault| fault.resumption.as_ref());
        wait.flags & (flags::CONTENDER | flags::OPTIONAL) == 0
            && !resumption.is_some_and(|it| it.may_be_stale(wait))
            && self.counts(wait.op, wait.from, wait.to)
    }

    /// Whether `hold` was on the minority side during a partition.
    pub(super) fn is_isolated(&self, hold: &Hold) -> bool {
        self.faults.iter().filter_map(|fault| fault.isolation(hold.op)).any(|partition| {
            hold.start < partition.cut.healed && hold.last_seen() >= partition.from
        })
    }
}
