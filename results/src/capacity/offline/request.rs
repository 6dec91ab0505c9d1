//! The requests of an offline replay, their costs, and what becomes of them. Times are in nanoseconds.

use std::time::Duration;

/// One arrival.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Request {
    /// Its scheduled start after the start of the window, which is negative during the warm-up.
    pub due_ns: i64,
    /// Its key; `None` if it shares none with another worker.
    pub key: Option<u32>,
    /// Its work under the lock.
    pub work_ns: i64,
    /// Its work after the release.
    pub outside_ns: i64,
    /// What a request of a captured service does, in place of holding `key` for `work_ns`.
    pub steps: Vec<Step>,
}

impl Request {
    /// The family of its first lock, if it is from a captured service.
    pub(super) fn family(&self) -> Option<usize> {
        if let [Step::Acquire(lock), ..] = self.steps[..] { Some(lock.family) } else { None }
    }

    /// The work of its steps, and that outside the lock.
    pub(super) fn all_work_ns(&self) -> i64 {
        let work_ns = |step: &Step| if let Step::Work(work_ns) = *step { work_ns } else { 0 };
        self.outside_ns + self.steps.iter().map(work_ns).sum::<i64>()
    }
}

/// One step of a request of a captured service.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step {
    Acquire(Lock),
    Work(i64),
    /// Releases the latest lock.
    Release,
}

/// A lock that a request asks for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Lock {
    /// `None` if it is always free.
    pub key: Option<u32>,
    /// The index of its family.
    pub family: usize,
    /// Its acquire timeout, unless it has that of the cell.
    pub timeout_ns: Option<i64>,
    /// The pause between the attempts of a client that polls.
    pub pause_ns: Option<i64>,
    /// Whether the request goes on without it, if it is denied.
    pub is_optional: bool,
}

/// What a request costs beside its work, as a probe measured it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[expect(clippy::struct_field_names, reason = "the suffix is the unit")]
pub(crate) struct Costs {
    /// The acquisition of a free key.
    pub(crate) acquire_ns: i64,
    /// The round trips under the lock.
    pub(crate) round_trips_ns: i64,
    /// From the end of a hold to the start of the next, if a request is waiting.
    pub(crate) handoff_ns: i64,
    pub(crate) release_ns: i64,
    /// The calls outside the lock.
    pub(crate) unlocked_ns: i64,
}

impl Costs {
    /// Those of a lock that wakes its waiters, if each request to a server takes this `round_trip`.
    pub(super) fn assumed(round_trip: Duration) -> Self {
        let trip_ns = Self::nanos(round_trip.as_secs_f64() * 1e6);
        Self {
            acquire_ns: trip_ns,
            round_trips_ns: 2 * trip_ns,
            handoff_ns: 2 * trip_ns,
            release_ns: trip_ns,
            unlocked_ns: 0,
        }
    }

    /// Converts a measured time in microseconds.
    #[expect(clippy::cast_possible_truncation, reason = "the cast saturates")]
    pub(crate) fn nanos(micros: f64) -> i64 {
        (micros * 1e3) as i64
    }
}

/// What became of one request of a window.
#[derive(Debug, Clone, Copy)]
pub(super) struct Served {
    pub(super) key: Option<u32>,
    /// A request that timed out counts with its wait.
    pub(super) response_ns: i64,
    /// Whether it waited for its key, a connection or a worker.
    pub(super) has_queued: bool,
    pub(super) times_out: bool,
}
