//! Simulated application work. It is measured, so that a hold divides into work and round trips.

use std::cell::Cell;
use std::sync::Arc;
use std::time::Duration;

use history::arrivals::visits::Visits;
use history::arrivals::work::Work;
use history::event::{EventKind, flags};
use history::marks::outside_work::OUTSIDE_WORK_POINT;
use strategies::clock::Moment;
use strategies::lock::LeasePolicy;
use tokio::sync::watch;

use super::arrivals::Arrivals;
use super::draft::Draft;
use super::{Held, HeldLock, Session};
use crate::op::Op;
use crate::work_time::{WorkTime, outside_work_of};

/// A deliberate hold takes at most this share of a fixed lease, which leaves time for its release.
const LEASE_SHARE_MAX: f64 = 0.95;

impl Session {
    /// `hold`, shortened if it fits a fixed lease but its release would not.
    pub(crate) fn releasable(&self, hold: Duration) -> Duration {
        match self.surroundings.terms.lease {
            LeasePolicy::Fixed(lease) if hold <= lease => hold.min(lease.mul_f64(LEASE_SHARE_MAX)),
            _ => hold,
        }
    }

    /// Sets what decides the work of an arrival: the trial's listed arrivals, or its `seed`.
    pub fn set_arrivals(&mut self, seed: u64, visits: Option<Arc<Visits>>) {
        self.arrivals = Arrivals { seed, visits, current: 0 };
    }

    /// Notes that the next operation is an attempt of this `arrival`.
    pub(crate) const fn begin_arrival(&mut self, arrival: u64) {
        self.arrivals.current = arrival;
    }

    /// Works for the duration that belongs to the current arrival: that of its row in a log, or
    /// else the one that `option` gives it.
    pub(crate) async fn work_for(&self, option: &WorkTime) {
        let Arrivals { seed, visits, current } = &self.arrivals;
        let logged = visits.as_ref().and_then(|visits| visits.numbered(*current)?.work());
        let duration = logged.unwrap_or_else(|| option.0.of_arrival(*seed, *current));

        match &self.work_end {
            None => self.work(duration).await,
            Some(end) => Box::pin(self.work_until(duration, end.clone())).await,
        }
    }

    /// Does the work of `op` that needs no lock. It is the last step of an operation.
    pub(crate) async fn work_outside(&self, op: &Op, outside: &Work) {
        let duration = outside_work_of(outside, self.arrivals.seed, op.arrival);
        let subject = Held { op: op.id, key: op.key, flags: 0 };
        self.record(&subject, Draft::ok(EventKind::Point).with_arg(OUTSIDE_WORK_POINT));
        self.work(duration).await;
    }

    /// Ends the work under the lock, and goes on to the write, once `end` is true.
    pub fn end_work_on(&mut self, end: watch::Receiver<bool>) {
        self.work_end = Some(end);
    }

    async fn work_until(&self, duration: Duration, mut end: watch::Receiver<bool>) {
        tokio::select! {
            biased;
            () = self.work(duration) => {}
            Ok(_) = end.wait_for(|has_ended| *has_ended) => {}
        }
    }

    /// Simulates application work by sleeping for `duration`.
    pub async fn work(&self, duration: Duration) {
        if duration.is_zero() {
            return;
        }

        let stopwatch = Stopwatch { total_ns: &self.worked_ns, began: Moment::now() };
        self.surroundings.timer.sleep_until(stopwatch.began + duration).await;
    }

    /// The `arg` of the `ReleaseCall` of `lock`: the nanoseconds of work since it was acquired. The
    /// value 0 means "not recorded", so a hold without work has 1.
    pub(super) fn work_under(&self, lock: &HeldLock) -> u64 {
        if lock.flags & flags::AGAIN != 0 {
            return 0;
        }
        (self.worked_ns.get() - lock.worked_before_ns).max(1)
    }
}

/// Adds the time since `began` to a total when dropped, so that cancelled work counts too.
struct Stopwatch<'a> {
    total_ns: &'a Cell<u64>,
    began: Moment,
}

impl Drop for Stopwatch<'_> {
    fn drop(&mut self) {
        let elapsed_ns = Moment::now().0.saturating_sub(self.began.0);
        self.total_ns.update(|total_ns| total_ns + elapsed_ns);
    }
}
