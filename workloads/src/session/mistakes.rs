//! A client that releases its locks before it writes.

use std::time::Duration;

use history::event::Outcome;
use strategies::clock::Moment;
use strategies::probe::Point;

use super::{EarlyRelease, Held, Session};
use crate::caller::Caller;
use crate::register::{Answer, Step};

/// The shortest time between an early release and the commit.
const COMMIT_DELAY: Duration = Duration::from_millis(2);

/// The round trips that the next holder needs to be woken, to acquire and to read.
const HANDOFF_ROUND_TRIPS: u32 = 3;

impl Session {
    pub(crate) fn makes(&self, mistake: Caller) -> bool {
        self.surroundings.terms.caller == mistake
    }

    /// Like [`Session::write`], for the write that completes a critical section. A client that
    /// releases before it commits has no locks afterwards, and its releases do nothing.
    pub(crate) async fn commit(
        &mut self,
        held: &Held,
        step: &Step,
        args: &[i64],
    ) -> Result<Answer, Outcome> {
        if self.makes(Caller::ReleaseBeforeCommit) {
            Box::pin(self.release_early(held)).await;
        }
        self.write(held, step, args).await
    }

    /// Releases all locks of the operation, and gives the next holder time to read.
    pub(super) async fn release_early(&mut self, held: &Held) {
        if self.held_locks.is_empty() {
            return;
        }

        self.released_early.extend(
            self.held_locks
                .iter()
                .map(|lock| EarlyRelease { key: lock.key, token: lock.lease.token }),
        );
        self.surroundings.probe.point(Point::BeforeRelease).await;

        // The duration of the releases gives the length of a round trip.
        let called = Moment::now();
        let locks = u32::try_from(self.held_locks.len()).unwrap_or(1);
        self.release_all(held.op).await;
        let round_trip = Moment::now().since(called) / locks;
        self.work(COMMIT_DELAY + round_trip * HANDOFF_ROUND_TRIPS).await;
    }
}
