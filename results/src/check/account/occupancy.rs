//! Divides each sampled wait into the time in which its key was held, and that in which it was
//! free.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::ops::Range;

use history::event::Nanos;
use history::hold::Hold;
use history::trial::TrialFacts;

use crate::analysis::checker::History;
use crate::check::account::backlog::Episode;
use crate::check::account::leftovers::Leftovers;
use crate::check::account::sample::Request;
use crate::check::account::tally::micros;
use crate::metrics::account::disturbance::Disturbance;

/// Sets the held and the free part of the wait of each of `requests`. Returns the times in which they
/// waited for a leftover lock.
pub(super) fn divide_waits<'a>(
    requests: impl Iterator<Item = &'a mut Request>,
    history: &History,
    facts: &TrialFacts,
) -> Vec<Episode> {
    let mut waiters: Vec<_> = requests.filter(|request| request.wait_from != 0).collect();
    waiters.sort_by_key(|request| (request.key, request.wait_from));

    let search = Leftovers::new(&waiters, facts.renewed_lease_ns);
    let mut episodes = Vec::new();
    for of_key in waiters.chunk_by_mut(|one, next| one.key == next.key) {
        let key = of_key[0].key;
        let holds = history.holds_of(key);
        let leftovers = search.find(holds, of_key);
        divide_waits_of_key(of_key, Sweep::new(holds, facts.permits().unwrap_or(1)), &leftovers);

        let episode = |time| Episode { kind: Disturbance::Leftover, time, key: Some(key) };
        episodes.extend(leftovers.into_iter().map(episode));
    }
    episodes
}

fn divide_waits_of_key(
    waiters: &mut [&mut Request],
    mut sweep: Sweep<'_>,
    leftovers: &[Range<Nanos>],
) {
    let mut times: Vec<Nanos> = waiters.iter().flat_map(|it| [it.wait_from, it.wait_to]).collect();
    times.sort_unstable();
    let totals: Vec<Totals> = times.iter().map(|time| sweep.until(*time)).collect();
    let at = |time: Nanos| totals[times.partition_point(|earlier| *earlier < time)];

    for request in waiters {
        let before = at(request.wait_from);
        let after = at(request.wait_to);
        let was_blocked = if request.shared {
            after.exclusive > before.exclusive
        } else {
            after.full > before.full
        };

        let later = &leftovers[leftovers.partition_point(|it| it.end <= request.wait_from)..];
        let met = later.iter().take_while(|it| it.start < request.wait_to);
        let leftover: Nanos =
            met.map(|it| it.end.min(request.wait_to) - it.start.max(request.wait_from)).sum();
        request.found_free = !before.is_taken && leftover == 0;

        let time = &mut request.time;
        if (was_blocked || leftover > 0) && !request.skipped_lock {
            let permit_us = (after.permit_time - before.permit_time) as f64 / 1e3;
            time.leftover_us = micros(leftover).min(time.key_free_us);
            let held_us =
                (permit_us / sweep.permits as f64 + time.leftover_us).min(time.key_free_us);
            time.key_held_us += held_us;
            time.key_free_us -= held_us;
            time.free_periods = 1.0 + (after.begun - before.begun) as f64 / sweep.permits as f64;
        } else {
            time.unopposed_us = time.key_free_us;
        }
    }
}

/// What the holds of one key add up to, until some moment.
#[derive(Clone, Copy, Default)]
struct Totals {
    /// The time for which its permits were in use, summed over the permits. A lock has one.
    permit_time: u128,
    /// The time in which all its permits were in use.
    full: Nanos,
    /// The time in which an exclusive hold kept readers out.
    exclusive: Nanos,
    /// The number of holds that began.
    begun: u64,
    /// Whether all its permits were in use at that moment.
    is_taken: bool,
}

/// Walks through the holds of one key in the order of time.
struct Sweep<'a> {
    /// The holds that have not begun yet.
    later: &'a [Hold],
    permits: usize,
    /// The ends of the current holds, earliest first.
    ends: BinaryHeap<Reverse<Nanos>>,
    /// The latest end of an exclusive hold so far.
    exclusive_until: Nanos,
    now: Nanos,
    totals: Totals,
}

impl<'a> Sweep<'a> {
    fn new(holds: &'a [Hold], permits: u32) -> Self {
        Self {
            later: holds,
            permits: permits.max(1) as usize,
            ends: BinaryHeap::new(),
            exclusive_until: 0,
            now: 0,
            totals: Totals::default(),
        }
    }

    /// The totals until `time`, which must not be before that of an earlier call.
    fn until(&mut self, time: Nanos) -> Totals {
        while let Some((hold, later)) = self.later.split_first()
            && hold.start < time
        {
            self.advance(hold.start);
            self.later = later;
            self.totals.begun += 1;

            // Even a hold whose length was rounded to zero blocks other clients.
            let end = hold.occupied_until().max(hold.start + 1);
            self.ends.push(Reverse(end));
            if hold.is_exclusive() {
                self.exclusive_until = self.exclusive_until.max(end);
            }
        }

        self.advance(time);
        Totals { is_taken: self.ends.len() >= self.permits, ..self.totals }
    }

    /// Moves on to `time`, before which no further hold begins.
    fn advance(&mut self, time: Nanos) {
        self.totals.exclusive += self.exclusive_until.min(time).saturating_sub(self.now);

        while let Some(&Reverse(end)) = self.ends.peek() {
            let length = end.min(time).saturating_sub(self.now);
            let holders = self.ends.len().min(self.permits);
            self.totals.permit_time += u128::from(length) * holders as u128;
            if holders == self.permits {
                self.totals.full += length;
            }

            if end > time {
                break;
            }
            self.now = self.now.max(end);
            self.ends.pop();
        }
        self.now = time;
    }
}
