//! Locks whose replies to the caller differ from the state on the server.

use std::cell::{Cell, RefCell};
use std::collections::HashSet;
use std::rc::Rc;

use crate::lock::{Lease, LockError, Release};
use crate::mutants::mutant::{Mutant, mutant_entry};
use crate::redis::client::script::Script;
use crate::redis::line::{Line, compare_and_delete};
use crate::redis::polling::{AcquireArgs, CLAIMS, PollingStrategy, Wire, set_nx};
use crate::strategy::{Claims, Entry};

pub(super) static TIMEOUT_KEEPS_LOCK: Mutant = Mutant {
    entry: mutant_entry(
        "mutant-timeout-keeps-lock",
        "times out although it acquired the lock",
        |block| PollingStrategy::build(Misreporting::new(Defect::TimeoutKeepsLock), block),
    ),
    shows: "phantom-hold",
};

pub(super) static RELEASE_ALWAYS_SUCCEEDS: Mutant = Mutant {
    entry: mutant_entry(
        "mutant-release-always-succeeds",
        "ignores the reply to a release",
        |block| PollingStrategy::build(Misreporting::new(Defect::ReleaseAlwaysSucceeds), block),
    ),
    shows: "false-release",
};

pub(super) static QUEUE_IGNORED: Mutant = Mutant {
    entry: Entry {
        claims: Claims { fifo: true, ..CLAIMS },
        ..mutant_entry("mutant-queue-ignored", "enqueues waiters, serves in any order", |block| {
            PollingStrategy::build(Misreporting::new(Defect::QueueIgnored), block)
        })
    },
    shows: "fifo-inversion",
};

pub(super) static SILENT_EXPIRY: Mutant = Mutant {
    entry: mutant_entry("mutant-silent-expiry", "hides that its lease expires", |block| {
        PollingStrategy::build(Misreporting::new(Defect::SilentExpiry), block)
    }),
    shows: "loss-unnoticed",
};

/// The nth successful acquisition of an instance is reported as a timeout.
const MISREPORTED_ACQUISITION: u32 = 5;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Defect {
    TimeoutKeepsLock,
    ReleaseAlwaysSucceeds,
    QueueIgnored,
    SilentExpiry,
}

#[derive(Clone)]
struct Misreporting {
    defect: Defect,
    acquisitions: Rc<Cell<u32>>,
    queued: Rc<RefCell<HashSet<Rc<str>>>>,
    compare_and_delete: Script,
}

impl Misreporting {
    fn new(defect: Defect) -> Self {
        Self {
            defect,
            acquisitions: Rc::default(),
            queued: Rc::default(),
            compare_and_delete: compare_and_delete(),
        }
    }
}

impl Wire for Misreporting {
    async fn take(&self, line: &Line<'_>, args: &AcquireArgs) -> Result<Option<Lease>, LockError> {
        let Some(lease) = set_nx(line, args).await? else {
            if self.defect == Defect::QueueIgnored
                && self.queued.borrow_mut().insert(args.owner.clone())
            {
                line.probe.enqueued(0);
            }
            return Ok(None);
        };

        self.acquisitions.set(self.acquisitions.get() + 1);
        Ok(match self.defect {
            Defect::TimeoutKeepsLock if self.acquisitions.get() == MISREPORTED_ACQUISITION => None,
            Defect::SilentExpiry => {
                Some(Lease::endless(lease.key, lease.owner, lease.request_sent))
            }
            _ => Some(lease),
        })
    }

    async fn release(&self, line: &Line<'_>, lease: &Lease) -> Result<Release, LockError> {
        let removed = line.run(&self.compare_and_delete, lease, &[]).await?;
        let reported = removed || self.defect == Defect::ReleaseAlwaysSucceeds;
        Ok(if reported { Release::Removed } else { Release::NotHeld })
    }
}
