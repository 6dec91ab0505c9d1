//! Finds the times in which requests did not get a key although no client held it.
//!
//! Every acquire begins with an attempt, so one that is called on a free key should get it at once. One
//! that was already waiting for a holder may only be asleep, which is a stall and no outage.

use std::ops::Range;

use history::event::{Nanos, OpId, flags};
use history::hold::Hold;
use history::paging::array::Paged;
use itertools::Itertools as _;

use super::found::Found;
use super::trial::Trial;
use crate::analysis::by_key::by_requested_key;
use crate::analysis::wait::Wait;
use crate::metrics::over_time::stalls::{LENGTH_MIN, RESOLUTION};
use crate::metrics::partial_outage::{Blocked, Reason};

/// A time in which no client held a key.
#[derive(Clone, Copy)]
struct Vacancy {
    from: Nanos,
    /// `Nanos::MAX` if the key was not acquired again.
    to: Nanos,
    /// The index of the hold that ended it.
    next: usize,
    /// Why the previous hold may have stayed on the server.
    leftover: Option<Reason>,
}

/// What a request showed about a free key.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Sign {
    /// It waited briefly, as it might on a busy host.
    Delay,
    /// It timed out, or waited long.
    Denial,
    Error,
}

/// The part of an acquire that lies within a vacancy.
#[derive(Clone, Copy)]
struct Attempt {
    from: Nanos,
    to: Nanos,
    worker: u32,
    sign: Sign,
    vacancy: Vacancy,
}

/// The holds and waits of one key, and the times between its holds.
struct Key<'a> {
    trial: &'a Trial<'a>,
    number: u32,
    holds: &'a [Hold],
    waits: &'a [Wait],
    vacancies: Paged<Vacancy>,
}

pub(super) fn find(trial: &Trial<'_>) -> Paged<Found> {
    let history = trial.history;
    let mut found = Paged::default();
    for (holds, waits) in by_requested_key(history.holds(), history.waits()) {
        let key = holds.first().map_or_else(|| waits[0].key, |hold| hold.key);
        let key = Key { trial, number: key, holds, waits, vacancies: vacancies(holds, trial) };
        key.add_blockages(&key.attempts(), &mut found);
    }
    found
}

/// The vacancies between `holds` that are long enough to show anything.
fn vacancies(holds: &[Hold], trial: &Trial<'_>) -> Paged<Vacancy> {
    let mut all = Paged::default();
    let mut from = Some(0);
    let mut busy_until = 0;
    let mut leftover = None;
    for (next, hold) in holds.iter().enumerate() {
        // For the majority side of a partition, a key that the other side has is blocked.
        if trial.is_isolated(hold) {
            leftover = Some(Reason::IsolatedHolder);
            continue;
        }
        all.extend(
            from.map(|from| Vacancy { from, to: hold.start, next, leftover }).filter(is_long),
        );

        // After a holder that died or let its lock expire, the wait for the key is recovery time.
        busy_until = busy_until.max(hold.occupied_until()).max(hold.end());
        from = hold.release_call().map(|_| busy_until);
        let is_released = hold.release_return().is_some() && !hold.has(flags::STILL_HELD);
        leftover = (!is_released).then_some(Reason::FailedRelease);
    }

    all.extend(from.map(|from| Vacancy { from, to: Nanos::MAX, next: holds.len(), leftover }));
    all
}

const fn is_long(vacancy: &Vacancy) -> bool {
    vacancy.to.saturating_sub(vacancy.from) > RESOLUTION
}

impl Key<'_> {
    /// The attempts of its holds and of its waits, by their start.
    fn attempts(&self) -> Paged<Attempt> {
        let mut attempts = Paged::default();
        for hold in self.holds.iter().filter(|hold| hold.start - hold.wait_start() > RESOLUTION) {
            if self.trial.counts(hold.op, hold.wait_start(), hold.start) {
                attempts.extend(self.parts(hold.op, hold.wait_start()..hold.start, Sign::Delay));
            }
        }

        for wait in self.waits.iter().filter(|wait| self.trial.is_evidence(wait)) {
            let is_cancelled = self.trial.history.was_cancelled(wait);
            if is_cancelled && wait.to - wait.from <= RESOLUTION {
                continue;
            }
            let has_failed = wait.flags & flags::ACQUIRE_FAILED != 0;
            let ending = if has_failed { Sign::Error } else { Sign::Denial };
            attempts.extend(self.parts(wait.op, wait.from..wait.to, ending));
        }
        attempts.sorted_by_key(|attempt| attempt.from)
    }

    /// The attempts of an acquire of `op` that lasted for `time`, and whose end has this sign.
    fn parts(&self, op: OpId, time: Range<Nanos>, ending: Sign) -> impl Iterator<Item = Attempt> {
        let Range { start: called, end: returned } = time;
        let history = self.trial.history;
        let least = RESOLUTION + history.clocks.widest;
        let met_fault = self.trial.fault_at(returned).is_some_and(|it| it.begun >= called);

        let later = &self.vacancies[self.vacancies.partition_point(|it| it.to <= called)..];
        later.iter().take_while(move |it| it.from < returned).filter_map(move |&vacancy| {
            if called < vacancy.from && vacancy.leftover.is_none() && !met_fault {
                return None;
            }
            let from = called.max(vacancy.from);
            let to = returned.min(vacancy.to);
            let waited = history.host.running_time(from, to);

            // A denial near either end of a vacancy may have met a holder on the server.
            let is_inside = to >= vacancy.from + least && vacancy.to >= returned.max(from + least);
            let sign = match ending {
                Sign::Denial | Sign::Error if is_inside => ending,
                _ if waited >= LENGTH_MIN => Sign::Denial,
                _ if waited > least => Sign::Delay,
                _ => return None,
            };
            Some(Attempt { from, to, worker: op.worker(), sign, vacancy })
        })
    }

    /// Divides the sorted `attempts` into blockages.
    fn add_blockages(&self, mut attempts: &[Attempt], found: &mut Paged<Found>) {
        while let Some(first) = attempts.first() {
            let mut to = first.to;
            let mut is_proved = first.sign != Sign::Delay;
            let joined = attempts.iter().tuple_windows().take_while(|(last, next)| {
                // A lock that stayed on the server explains a silence as long as its lease.
                let silence = next.from.saturating_sub(to);
                let is_bridged = is_proved
                    && next.sign != Sign::Delay
                    && self.trial.lease.is_none_or(|lease| silence <= lease.max(LENGTH_MIN));
                let is_joined = (silence == 0 || is_bridged) && self.stays_blocked(last, next);
                if is_joined {
                    to = to.max(next.to);
                    is_proved |= next.sign != Sign::Delay;
                }
                is_joined
            });

            let (blockage, later) = attempts.split_at(1 + joined.count());
            found.extend(self.blockage(blockage, to));
            attempts = later;
        }
    }

    /// Whether no acquisition between two attempts shows that the key was available. A worker whose own
    /// lock stayed on the server can re-enter it, while the others are still denied.
    fn stays_blocked(&self, last: &Attempt, next: &Attempt) -> bool {
        if last.vacancy.next == next.vacancy.next {
            return true;
        }
        let between = &self.holds[last.vacancy.next..next.vacancy.next];
        let owner = between.iter().map(|hold| hold.op.worker()).all_equal_value();
        next.sign == Sign::Denial && owner.is_ok_and(|owner| owner != next.worker)
    }

    /// When the last acquire that was called within `time` failed. It may have taken the lock.
    fn last_error(&self, time: Range<Nanos>) -> Option<Nanos> {
        let later = &self.waits[self.waits.partition_point(|wait| wait.from < time.start)..];
        let within = later.iter().take_while(|wait| wait.from < time.end);
        let failed = within.filter(|wait| wait.flags & flags::ACQUIRE_FAILED != 0);
        failed.filter(|it| self.trial.counts(it.op, it.from, it.to)).map(|wait| wait.to).max()
    }

    /// The blockage that `attempts` show until `to`; `None` unless it began under a fault of the servers.
    fn blockage(&self, attempts: &[Attempt], to: Nanos) -> Option<Found> {
        let first = attempts.first()?;
        let proofs = || attempts.iter().filter(|it| it.sign != Sign::Delay);

        let fault = self.trial.cause(proofs().map(|it| it.to).min().unwrap_or(to), to)?;

        let resumed = fault.resumed();
        let late = || {
            proofs().filter(|it| it.from >= resumed || it.to.saturating_sub(resumed) >= LENGTH_MIN)
        };
        let was_denied = late().any(|it| it.sign == Sign::Denial);
        let outlasts_resumption = was_denied || late().count() > 1;
        let last_error = self.last_error(first.vacancy.from..to);
        let reason = match first.vacancy.leftover {
            _ if !was_denied => Reason::Errors,
            Some(leftover) => leftover,
            None if last_error.is_some() => Reason::FailedAcquire,
            None => Reason::Unknown,
        };

        // If nobody asked again, only the end of the lease shows that the key was free.
        let left_by = resumed.max(last_error.unwrap_or(0));
        let expiry = self.trial.lease.map_or(Nanos::MAX, |lease| left_by.saturating_add(lease));
        let has_expired = expiry <= self.trial.load_end && to <= expiry.saturating_add(LENGTH_MIN);
        let is_last = attempts.last()?.vacancy.to == Nanos::MAX;

        Some(Found {
            blocked: Blocked::Key(self.number),
            from: first.from.max(fault.begun),
            to,
            is_proved: proofs().next().is_some(),
            outlasts_resumption,
            is_unfinished: outlasts_resumption && is_last && !has_expired,
            reason,
        })
    }
}
