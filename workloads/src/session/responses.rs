//! Counts the outcomes and response times of an instance, for another thread to read while the load
//! runs. An operation costs a few plain loads and stores, and uses the times that it already has.

use std::sync::atomic::{AtomicU64, Ordering};

use history::event::{Nanos, Outcome};
use history::instruments::responses::Responses;
use strategies::clock::Moment;

/// Each doubling of the time has 2 to the power of this many buckets, so a time is rounded down by
/// at most 3 %.
const PRECISION_BITS: u32 = 5;

/// Longer times, of over an hour, count as this many microseconds.
const MICROS_MAX: u64 = u32::MAX as u64;

/// Stands for the scheduled start of a worker that has no operation.
const IDLE: u64 = 0;

/// The responses of the workers of one instance. Only its thread writes them.
#[derive(Debug)]
pub(crate) struct ResponseCounts {
    timeouts: AtomicU64,
    errors: AtomicU64,
    /// The operations that ended, by the [`bucket`] of their response time.
    ended: Box<[AtomicU64]>,
    /// The scheduled start of the operation of each worker.
    in_flight: Box<[AtomicU64]>,
}

impl ResponseCounts {
    pub(crate) fn new(workers: u32) -> Self {
        let zeros = |length| std::iter::repeat_with(AtomicU64::default).take(length).collect();
        Self {
            timeouts: AtomicU64::default(),
            errors: AtomicU64::default(),
            ended: zeros(bucket(MICROS_MAX) + 1),
            in_flight: zeros(workers as usize),
        }
    }

    /// Notes that the worker in `slot` has taken an operation. Returns `None` for a client that is
    /// no worker, such as a contender.
    pub(crate) fn begin(&self, slot: u32, intended: Nanos) -> Option<InFlight<'_>> {
        let mark = self.in_flight.get(slot as usize)?;
        mark.store(intended, Ordering::Relaxed);
        Some(InFlight { counts: self, mark, intended })
    }

    /// The totals so far, and the ages that the operations in flight have `now`.
    pub(crate) fn read(&self, now: Moment) -> Responses {
        let load = |counter: &AtomicU64| counter.load(Ordering::Relaxed);
        let ended = self.ended.iter().map(load).enumerate().filter(|(_, count)| *count > 0);
        let mut responses = Responses {
            timeouts: load(&self.timeouts),
            errors: load(&self.errors),
            ended_us: ended.map(|(index, count)| (lowest_in(index), count)).collect(),
            ..Responses::default()
        };

        for intended in self.in_flight.iter().map(load).filter(|intended| *intended != IDLE) {
            let age = lowest_in(bucket(micros_between(intended, now)));
            *responses.waiting_us.entry(age).or_default() += 1;
        }
        responses
    }
}

/// An operation in flight. If it is dropped without [`InFlight::end`], it is not counted.
pub(crate) struct InFlight<'a> {
    counts: &'a ResponseCounts,
    mark: &'a AtomicU64,
    intended: Nanos,
}

impl InFlight<'_> {
    /// Counts the operation, which ended `at`. One that `is_served` is no failure, whatever its
    /// `outcome`.
    pub(crate) fn end(self, at: Moment, outcome: Outcome, is_served: bool) {
        count(&self.counts.ended[bucket(micros_between(self.intended, at))]);
        match outcome {
            Outcome::Denied if !is_served => count(&self.counts.timeouts),
            Outcome::Error | Outcome::Unknown => count(&self.counts.errors),
            _ => {}
        }
    }
}

impl Drop for InFlight<'_> {
    fn drop(&mut self) {
        self.mark.store(IDLE, Ordering::Relaxed);
    }
}

/// Increments a counter. Only this thread writes it, so a plain load and store can replace a locked
/// instruction.
pub(super) fn count(counter: &AtomicU64) {
    counter.store(counter.load(Ordering::Relaxed) + 1, Ordering::Relaxed);
}

fn micros_between(start: Nanos, end: Moment) -> u64 {
    (end.0.saturating_sub(start) / 1_000).min(MICROS_MAX)
}

/// The index for a time: the number of low bits that it drops, followed by the bits that it keeps.
fn bucket(micros: u64) -> usize {
    let dropped = (micros | 1).ilog2().saturating_sub(PRECISION_BITS);
    let index = (u64::from(dropped) << PRECISION_BITS) + (micros >> dropped);
    usize::try_from(index).unwrap_or(usize::MAX)
}

/// The shortest time in the bucket `index`, microseconds.
const fn lowest_in(index: usize) -> u64 {
    let index = index as u64;
    let dropped = (index >> PRECISION_BITS).saturating_sub(1);
    (index - (dropped << PRECISION_BITS)) << dropped
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_is_rounded_down_by_at_most_one_part_in_32() {
        for micros in (0..5_000).chain([999_999, 2_000_000, MICROS_MAX]) {
            let rounded = lowest_in(bucket(micros));
            assert!((micros - micros / 32..=micros).contains(&rounded), "{micros}: {rounded}");
        }
    }

    #[test]
    fn an_operation_waits_until_it_ends_or_is_cancelled() {
        let counts = ResponseCounts::new(2);
        let start = 1_000;
        let after = |micros: u64| Moment(start + micros * 1_000);
        assert!(counts.begin(2, start).is_none());

        let cancelled = counts.begin(0, start).unwrap();
        counts.begin(1, start).unwrap().end(after(10), Outcome::Denied, false);
        counts.begin(1, start).unwrap().end(after(10), Outcome::Denied, true);
        counts.begin(1, start).unwrap().end(after(20), Outcome::Unknown, false);
        let ended_us = [(10, 2), (20, 1)].into();
        let expected = Responses { timeouts: 1, errors: 1, ended_us, waiting_us: [(30, 1)].into() };
        assert_eq!(counts.read(after(30)), expected);

        drop(cancelled);
        assert_eq!(counts.read(after(30)), Responses { waiting_us: [].into(), ..expected });
    }
}
