//! A bounded sample of requests, from which sums of their time can be estimated.
//!
//! This is priority sampling (Duffield, Lund and Thorup, 2007). A request is kept with a
//! probability in proportion to its length, and then stands for all those that were not. A few long
//! waits among millions of short requests are therefore kept for certain.

use std::ops::Range;

use history::event::{Nanos, OpId, Outcome};
use rand::{Rng as _, SeedableRng as _};
use rand_xoshiro::SplitMix64;

use crate::metrics::account::disturbance::Disturbance;
use crate::metrics::account::request::RequestTime;
use crate::metrics::latency::nanos;

/// The size of a sample. With no more requests than this, its means are exact.
const KEPT_MAX: usize = 20_000;

/// One sampled request.
#[derive(Debug, Clone, Copy)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub(super) struct Request {
    /// Its parts. `count` is the number of requests that it stands for.
    pub(super) time: RequestTime,
    /// The key that it locked first.
    pub(super) key: u32,
    pub(super) worker: u32,
    /// Its scheduled start.
    pub(super) intended: Nanos,
    /// When a worker took it; `end` if none did.
    pub(super) taken: Nanos,
    pub(super) end: Nanos,
    /// When it called acquire; 0 if it did not.
    pub(super) wait_from: Nanos,
    /// When it stopped waiting for that key.
    pub(super) wait_to: Nanos,
    /// When it called release; 0 if it did not.
    pub(super) release_call: Nanos,
    /// Whether the key was free when it called acquire.
    pub(super) found_free: bool,
    /// Whether it asked for a shared lock.
    pub(super) shared: bool,
    pub(super) acquired: bool,
    /// Whether it went on after one attempt, without waiting for the holder.
    pub(super) skipped_lock: bool,
    pub(super) outcome: Outcome,
    /// Whether it timed out, or took longer than the SLO allows.
    pub(super) missed: bool,
    /// The kind of event that delayed it most, and by how many microseconds.
    pub(super) disturbed: Option<(Disturbance, f64)>,
}

impl Request {
    /// When it held its key, if it released that.
    pub(super) fn hold(&self) -> Option<Range<Nanos>> {
        (self.release_call != 0).then_some(self.wait_to..self.release_call)
    }

    /// When it waited for the reply to its release.
    pub(super) fn release(&self) -> Option<Range<Nanos>> {
        self.hold().map(|hold| hold.end..hold.end + nanos(self.time.release_us))
    }

    /// Whether its work alone took `slo_us`. A history without round trips has no work of its own.
    pub(super) fn is_overworked(&self, slo_us: Option<f64>) -> bool {
        let work_us = if self.time.round_trips_us.is_some() { self.time.work_us } else { 0.0 };
        slo_us.is_some_and(|slo_us| work_us + self.time.outside_work_us >= slo_us)
    }

    /// Whether the work under its lock alone took `slo_us`.
    pub(super) fn holds_too_long(&self, slo_us: Option<f64>) -> bool {
        self.time.round_trips_us.is_some()
            && slo_us.is_some_and(|slo_us| self.time.work_us >= slo_us)
    }
}

/// A request that may become part of the sample.
struct Candidate {
    priority: f64,
    length: f64,
    request: Request,
}

/// The requests with the highest priorities so far.
#[derive(Default)]
pub(super) struct Sample {
    candidates: Vec<Candidate>,
    /// The highest priority that was dropped.
    threshold: f64,
}

impl Sample {
    /// Offers the operation `op`, which took `length`. `request` is called only if it is kept.
    #[inline]
    pub(super) fn offer(&mut self, op: OpId, length: Nanos, request: impl FnOnce() -> Request) {
        // The id seeds the draw, so a trial has the same sample whenever it is checked.
        let draw = SplitMix64::seed_from_u64(op.0).next_u32();
        let uniform = (f64::from(draw) + 1.0) / (f64::from(u32::MAX) + 1.0);
        let length = length.max(1) as f64;
        if length <= self.threshold * uniform {
            return;
        }

        self.candidates.push(Candidate { priority: length / uniform, length, request: request() });
        if self.candidates.len() >= 2 * KEPT_MAX {
            self.trim();
        }
    }

    fn trim(&mut self) {
        if self.candidates.len() <= KEPT_MAX {
            return;
        }
        let descending =
            |one: &Candidate, other: &Candidate| other.priority.total_cmp(&one.priority);
        let (_, first_dropped, _) = self.candidates.select_nth_unstable_by(KEPT_MAX, descending);
        self.threshold = first_dropped.priority;
        self.candidates.truncate(KEPT_MAX);
    }

    /// The sampled requests, each with the number of requests that it stands for.
    pub(super) fn finish(mut self) -> Vec<Request> {
        self.trim();

        // Operations arrive in a varying order, which must not change the sums.
        self.candidates.sort_by(|one, other| one.priority.total_cmp(&other.priority));
        let weighted = self.candidates.iter().map(|Candidate { length, request, .. }| {
            let count = (self.threshold / length).max(1.0);
            Request { time: RequestTime { count, ..request.time }, ..*request }
        });
        weighted.collect()
    }
}

/// The mean time of the requests that these sampled `requests` stand for.
pub(super) fn mean<'a>(requests: impl IntoIterator<Item = &'a Request>) -> RequestTime {
    RequestTime::merge(&requests.into_iter().map(|request| &request.time).collect::<Vec<_>>())
}

/// The median of `value` over the requests that these sampled `requests` stand for.
pub(super) fn median<'a>(
    requests: impl Iterator<Item = &'a Request>,
    value: fn(&RequestTime) -> f64,
) -> Option<f64> {
    let mut times: Vec<&RequestTime> = requests.map(|request| &request.time).collect();
    times.sort_by(|one, other| value(one).total_cmp(&value(other)));

    let mut left = times.iter().map(|time| time.count).sum::<f64>() / 2.0;
    let middle = times.into_iter().find(|time| {
        left -= time.count;
        left <= 0.0
    });
    middle.map(value)
}
