//! The end of a hold: its release, its deliberate expiry, or the cancellation of its operation.

use std::time::Duration;

use history::event::{EventKind, OpId, Released, StepOutcome, flags};
use strategies::clock::Moment;
use strategies::lock::{Lease, LockError, Release};
use strategies::probe::Point;

use super::draft::Draft;
use super::{Held, HeldLock, InFlight, Session};
use crate::op::Op;

/// The timeout for a cancelled operation to release its locks.
const RELEASE_TIMEOUT: Duration = Duration::from_millis(500);

impl Session {
    /// Releases the lock. An error is recorded and counted, but does not fail the operation.
    pub async fn release(&mut self, held: Held) {
        // A commit may have released it already.
        if self.held_locks.iter().any(|lock| lock.key == held.key) {
            self.surroundings.probe.point(Point::BeforeRelease).await;
            self.release_held(&held).await;
        }
    }

    /// Ends the operation without releasing the lock, which counts as held until its lease expires.
    #[allow(clippy::needless_pass_by_value, reason = "what is let lapse is over for its holder")]
    pub fn let_lapse(&mut self, held: Held) {
        if let Some(HeldLock { lease, .. }) = self.remove_held(held.key) {
            self.record_lapse(&held, &lease);
        }
    }

    fn record_lapse(&self, held: &Held, lease: &Lease) {
        self.record(held, Draft::ok(EventKind::Lapse).with_arg(lease.valid_until.0));
    }

    /// Removes the most recent acquisition of `key` from the held locks.
    fn remove_held(&mut self, key: u32) -> Option<HeldLock> {
        let place = self.held_locks.iter().rposition(|lock| lock.key == key)?;
        Some(self.held_locks.remove(place))
    }

    async fn release_held(&mut self, held: &Held) {
        if let Some(lease) = self.begin_release(held) {
            let released = self.client.release(lease).await;
            self.end_release(held, released);
        }
    }

    /// Records the call of release, which ends the hold, and returns the lease to release.
    pub(super) fn begin_release(&mut self, held: &Held) -> Option<Lease> {
        let lock = self.remove_held(held.key)?;
        let worked_ns = self.work_under(&lock);
        let HeldLock { key, lease, .. } = lock;
        self.surroundings.recorder.set_current_key(key);
        self.in_flight = Some(InFlight { key, completion: EventKind::ReleaseReturn });
        self.publish_interest(None);

        // The server frees a row lock when it aborts the transaction.
        if let Some(Moment(sent)) = self.client.transaction().and_then(|sql| sql.aborted_at()) {
            let aborted = Draft::ok(EventKind::LostSignal).with_flags(flags::ABORTED);
            self.record(held, aborted.with_arg(sent));
        }
        self.record_loss(held, &lease);
        self.record(held, Draft::ok(EventKind::ReleaseCall).with_arg(worked_ns));
        Some(lease)
    }

    /// Records the return of a release.
    pub(super) fn end_release(&mut self, held: &Held, released: Result<Release, LockError>) {
        self.in_flight = None;
        match released {
            Ok(release) => {
                let code = report(release) as u64;
                // A shared or nested release leaves the lock held by design, so it is not flagged.
                let leftover = self.surroundings.recorder.still_held.take()
                    && held.flags & (flags::SHARED | flags::AGAIN) == 0;
                let flags = if leftover { flags::STILL_HELD } else { 0 };
                let returned = Draft::ok(EventKind::ReleaseReturn).with_flags(flags);
                self.record(held, returned.with_arg(code));
            }
            Err(error) => {
                let failed = self.lock_failed("release", &error);
                self.record(held, Draft::new(EventKind::ReleaseReturn, failed));
            }
        }
    }

    /// Cleans up after a cancelled operation. A request in flight is recorded with an unknown
    /// outcome. Held locks are released with a timeout of half a second, and a release that times
    /// out is also recorded as unknown.
    pub(crate) async fn abandon(&mut self, op: &Op) {
        self.record_unanswered(op);
        if !self.held_locks.is_empty() {
            // A release that times out is recorded below.
            let _ = tokio::time::timeout(RELEASE_TIMEOUT, self.release_all(op.id)).await;
            self.record_unanswered(op);
            self.held_locks.clear();
        }

        if let Some(database) = &self.database {
            database.session.abandon();
        }
    }

    /// Releases the held locks in reverse order, except those that are meant to expire.
    pub(super) async fn release_all(&mut self, op: OpId) {
        while let Some(HeldLock { key, flags, lapses, .. }) = self.held_locks.last() {
            let held = Held { op, key: *key, flags: *flags };
            let lapses = *lapses;
            if lapses {
                self.let_lapse(held);
            } else {
                self.release_held(&held).await;
            }
        }
    }

    /// Records the acquire or release in flight, if any, with an unknown outcome.
    fn record_unanswered(&mut self, op: &Op) {
        if let Some(InFlight { key, completion }) = self.in_flight.take() {
            let held = Held { op: op.id, key, flags: 0 };
            self.record(&held, Draft::new(completion, StepOutcome::Info));
        }
    }
}

const fn report(release: Release) -> Released {
    match release {
        Release::Removed => Released::Removed,
        Release::NotHeld => Released::NotHeld,
        Release::Unverified => Released::Unverified,
    }
}
