//! Follows the delay of each request back to the event that began it.
//!
//! A request is delayed by an event that it meets itself. Under open-loop load, it is also delayed by
//! one whose backlog it joins: it queues, for its key or for a worker, behind a request that the event
//! delayed. An event delays no request for longer than it lasted.

use std::collections::{BTreeMap, HashMap};
use std::ops::Range;

use history::event::Nanos;
use itertools::Itertools as _;
use text::order::{Order as _, Ordered as _};

use crate::analysis::window::Window;
use crate::check::account::sample::Request;
use crate::check::account::tally::micros;
use crate::metrics::account::disturbance::{Disturbance, Disturbances, Occurrences};
use crate::stats::intervals::union;
use crate::stats::median::median;

/// A backlog lasts at most this many times as long as its event. A queue that drains more slowly was
/// nearly overloaded without it.
const BACKLOG_FACTOR: Nanos = 5;
/// A request has queued for a worker if it waited this long, in microseconds.
const QUEUED_US: f64 = 1_000.0;
/// Events are regular if no interval differs from the median by more than this share of it.
const REGULARITY: f64 = 0.15;

/// One event.
#[derive(Debug, Clone)]
pub(super) struct Episode {
    pub(super) kind: Disturbance,
    pub(super) time: Range<Nanos>,
    /// The only key that it concerns, if there is one.
    pub(super) key: Option<u32>,
}

/// The events of a trial, by their key and their kind. Each list is in order, without overlaps.
#[derive(Default)]
pub(super) struct Episodes(BTreeMap<Option<u32>, BTreeMap<Disturbance, Vec<Range<Nanos>>>>);

/// A queue of requests that an event has delayed.
#[derive(Clone, Copy, Default)]
struct Backlog {
    since: Nanos,
    until: Nanos,
}

impl Backlog {
    /// Adds a request whose delay began at `since`, and that stays until `until`.
    fn join(&mut self, since: Nanos, until: Nanos) {
        self.since = if since < self.until { self.since.min(since) } else { since };
        self.until = self.until.max(until);
    }
}

impl Episodes {
    pub(super) fn new(all: Vec<Episode>) -> Self {
        let mut episodes = Self::default();
        for ((key, kind), alike) in all.into_iter().into_group_map_by(|it| (it.key, it.kind)) {
            let times = union(alike.iter().map(|it| (it.time.start, it.time.end)).ordered());
            let times = times.map(|(from, to)| from..to).collect();
            episodes.0.entry(key).or_default().insert(kind, times);
        }
        episodes
    }

    /// The times at which `key` had events of this `kind`.
    pub(super) fn of_key(&self, key: u32, kind: Disturbance) -> &[Range<Nanos>] {
        self.0.get(&Some(key)).and_then(|kinds| kinds.get(&kind)).map_or(&[], Vec::as_slice)
    }

    /// Gives each of `requests` the event that delayed it most.
    pub(super) fn follow(&self, requests: &mut [Request], open_load: bool) {
        if self.0.is_empty() {
            return;
        }

        let mut requests = requests.iter_mut().collect_vec();
        requests.order_by(|one, other| one.intended.cmp(&other.intended));
        let mut at_keys = HashMap::<u32, Backlog>::new();
        let mut at_workers = Backlog::default();
        for request in requests {
            let mut since = request.intended;
            if let Some(at_key) = at_keys.get(&request.key)
                && request.taken < at_key.until
            {
                since = since.min(at_key.since);
            }
            if request.time.worker_us >= QUEUED_US && request.intended < at_workers.until {
                since = since.min(at_workers.since);
            }

            let Some((kind, length)) = self.longest(request, since) else { continue };
            let delay_us = request.time.total_us() - request.time.work_us;
            request.disturbed = Some((kind, delay_us.min(micros(length))));
            if open_load {
                at_keys.entry(request.key).or_default().join(since, request.end);
                at_workers.join(since, request.end);
            }
        }
    }

    /// The kind whose events took the most time from `since` to the end of `request`, and that time.
    fn longest(&self, request: &Request, since: Nanos) -> Option<(Disturbance, Nanos)> {
        let scopes = [None, Some(request.key)];
        let kinds = scopes.iter().filter_map(|key| self.0.get(key)).flatten();
        let lengths = kinds.map(|(kind, times)| {
            let later = &times[times.partition_point(|time| time.end <= since)..];
            let met = later.iter().take_while(|time| time.start < request.end).filter(|time| {
                let backlog = BACKLOG_FACTOR.saturating_mul(time.end - time.start);
                request.intended < time.end.saturating_add(backlog)
            });
            (*kind, met.map(|time| time.end.min(request.end) - time.start.max(since)).sum())
        });
        lengths.filter(|(_, length)| *length > 0).max_by_key(|(_, length)| *length)
    }

    /// The events within `window` that delayed any of the `explained` requests.
    pub(super) fn summary(&self, explained: &[Request], window: Window<'_>) -> Disturbances {
        let mut delays_us = BTreeMap::<Disturbance, f64>::new();
        for request in explained {
            if let Some((kind, delay_us)) = request.disturbed {
                *delays_us.entry(kind).or_default() += delay_us * request.time.count;
            }
        }

        let summary = delays_us.into_iter().map(|(kind, delay_us)| {
            let times = self.0.values().filter_map(|kinds| kinds.get(&kind)).flatten();
            let times = times.filter(|time| time.start < window.end);
            (kind, occurrences(&times.ordered_by_key(|time| time.start).collect_vec(), delay_us))
        });
        summary.collect()
    }
}

fn occurrences(times: &[&Range<Nanos>], delay_us: f64) -> Occurrences {
    let lengths_us = times.iter().map(|time| micros(time.end - time.start));
    let ends = times.iter().map(|time| time.end).ordered();
    let intervals_us = ends.tuple_windows().map(|(one, next)| micros(next - one)).collect_vec();
    let is_regular = |usual_us: &f64| {
        intervals_us.len() > 1
            && intervals_us.iter().all(|it| (it - usual_us).abs() <= REGULARITY * usual_us)
    };

    Occurrences {
        count: times.len() as u64,
        length_us: median(lengths_us.collect()).unwrap_or(0.0),
        interval_us: median(intervals_us.clone()).filter(is_regular),
        delay_us,
    }
}
