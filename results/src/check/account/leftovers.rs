//! Finds the times in which a key that no client held was not free either, because a lock had stayed
//! on the server.
//!
//! A history has no single attempts, but every acquire begins with one. So a key rejected an attempt
//! if a new call did not get it. That alone could be a slow reply. It counts if the key was not
//! released, or if nobody got it before the last lease had ended, although it stayed wanted.

use std::ops::Range;

use history::event::{Nanos, flags};
use history::hold::Hold;

use crate::check::account::sample::Request;
use crate::check::account::tally::micros;
use crate::metrics::latency::nanos;
use crate::stats::median::median;

/// A call has been rejected if it has not got a key that nobody holds within this time.
const REJECTED_AFTER: Nanos = 50_000_000;
/// A released key must have kept a call waiting until the end of its lease, and for this many times
/// the median wait,
const LONG_WAIT_FACTOR: f64 = 4.0;
/// or it must have rejected this many calls.
const REJECTED_CALLS_MIN: usize = 3;
/// A server counts a lease from an earlier moment than its client. This part of it allows for that.
const LEASE_MARGIN_DIVISOR: Nanos = 20;

/// What the search needs to know of a trial.
#[derive(Clone, Copy)]
pub(super) struct Leftovers {
    /// The lease of the holds that do not tell their own.
    lease: Option<Nanos>,
    /// A wait of this length stands out among the others.
    long_wait: Nanos,
}

impl Leftovers {
    pub(super) fn new(waiters: &[&mut Request], lease: Option<Nanos>) -> Self {
        let waits_us = waiters.iter().map(|it| micros(it.wait_to.saturating_sub(it.wait_from)));
        let usual_us = median(waits_us.collect()).unwrap_or(0.0);
        Self { lease, long_wait: nanos(LONG_WAIT_FACTOR * usual_us) }
    }

    /// Those times for the key with these `holds`, in order. Its `waiters` are sorted by their call.
    pub(super) fn find(self, holds: &[Hold], waiters: &[&mut Request]) -> Vec<Range<Nanos>> {
        let next_starts = holds.iter().skip(1).map(|hold| hold.start).chain([Nanos::MAX]);
        let mut found = Vec::new();
        let mut free_from = 0;
        for (hold, next_start) in holds.iter().zip(next_starts) {
            free_from = free_from.max(hold.occupied_until());
            if next_start.saturating_sub(free_from) >= REJECTED_AFTER && hold.is_exclusive() {
                found.extend(self.after(hold, free_from..next_start, waiters));
            }
        }
        found
    }

    /// The part of the `gap` after `hold` in which that has been shown to stay on the server.
    fn after(
        self,
        hold: &Hold,
        gap: Range<Nanos>,
        waiters: &[&mut Request],
    ) -> Option<Range<Nanos>> {
        let told = Some(hold.valid_until()).filter(|until| *until != Nanos::MAX);
        let lease_end = told.or_else(|| Some(hold.start.saturating_add(self.lease?)))?;
        let lease = self.lease.unwrap_or(lease_end.saturating_sub(hold.request_sent()));
        let earliest_end = lease_end.saturating_sub(lease / LEASE_MARGIN_DIVISOR);

        // A lock that does not tell its lease may have renewed it until the end of the hold.
        let end = gap.end.min(told.unwrap_or(gap.start.saturating_add(lease)));
        let later = &waiters[waiters.partition_point(|it| it.wait_from < gap.start)..];
        let rejected = later.iter().take_while(|it| it.wait_from < end).filter(|call| {
            let waited = call.wait_to.min(end).saturating_sub(call.wait_from);
            waited >= REJECTED_AFTER && call.time.pool_us <= 0.0
        });
        let wanted_until = rejected.clone().map(|call| call.wait_to).max()?;

        let is_released = hold.release_return().is_some() && !hold.has(flags::STILL_HELD);
        let waited_for_lease = rejected.clone().any(|call| {
            call.wait_to >= earliest_end.max(call.wait_from.saturating_add(self.long_wait))
        });
        let outlasts_lease =
            gap.end >= earliest_end && (waited_for_lease || rejected.count() >= REJECTED_CALLS_MIN);
        (!is_released || outlasts_lease).then(|| gap.start..end.min(wanted_until))
    }
}
