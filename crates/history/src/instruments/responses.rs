//! The outcomes and response times of a load that is still running.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use serde::{Deserialize, Serialize};

/// How far back [`Recent`] looks.
pub const SECOND: Duration = Duration::from_secs(1);

/// The number of requests for each time, in microseconds. Times are rounded down.
type Histogram = BTreeMap<u64, u64>;

/// The requests of some period. Their times count from the scheduled start.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Responses {
    /// The requests that timed out, or that an application rejected as busy.
    pub timeouts: u64,
    /// The requests that ended with an error or an unknown outcome.
    pub errors: u64,
    /// The response times of the requests that ended, whatever their outcome.
    pub ended_us: Histogram,
    /// The ages of the requests that are in flight at the end of the period.
    pub waiting_us: Histogram,
}

impl Responses {
    /// Adds the requests of other clients.
    pub fn add(&mut self, other: &Self) {
        self.timeouts = self.timeouts.saturating_add(other.timeouts);
        self.errors = self.errors.saturating_add(other.errors);
        merge(&mut self.ended_us, &other.ended_us);
        merge(&mut self.waiting_us, &other.waiting_us);
    }

    /// The requests of all `parts` together.
    pub fn sum<'a>(parts: impl IntoIterator<Item = &'a Self>) -> Self {
        let mut sum = Self::default();
        parts.into_iter().for_each(|part| sum.add(part));
        sum
    }

    /// The period from the `earlier` totals to these.
    #[must_use]
    pub fn since(&self, earlier: &Self) -> Self {
        let added = self.ended_us.iter().map(|(time, count)| {
            (*time, count.saturating_sub(earlier.ended_us.get(time).copied().unwrap_or(0)))
        });
        Self {
            timeouts: self.timeouts.saturating_sub(earlier.timeouts),
            errors: self.errors.saturating_sub(earlier.errors),
            ended_us: added.filter(|(_, count)| *count > 0).collect(),
            waiting_us: self.waiting_us.clone(),
        }
    }

    /// The number of requests that ended.
    pub fn ended(&self) -> u64 {
        total(self.ended_us.values())
    }

    /// The share that `count` has of the requests that ended; `None` if none did.
    pub fn share(&self, count: u64) -> Option<f64> {
        let ended = self.ended();
        (ended > 0).then(|| count.min(ended) as f64 / ended as f64)
    }

    /// The response time that the share `beyond` of the requests exceeds, microseconds. Requests in
    /// flight count with their age if that raises it, so that a server which answers nothing does not
    /// look fast.
    pub fn latency(&self, beyond: f64) -> Option<f64> {
        let mut all = self.ended_us.clone();
        merge(&mut all, &self.waiting_us);
        let time = at(&self.ended_us, beyond).max(at(&all, beyond))?;
        Some(time as f64)
    }

    /// The number of requests, ended or in flight, whose time in microseconds `is_slow`.
    pub fn count_slow(&self, is_slow: impl Fn(f64) -> bool) -> u64 {
        let all = self.ended_us.iter().chain(&self.waiting_us);
        total(all.filter(|(time, _)| is_slow(**time as f64)).map(|(_, count)| count))
    }
}

fn merge(sum: &mut Histogram, more: &Histogram) {
    for (time, count) in more {
        let known = sum.entry(*time).or_default();
        *known = known.saturating_add(*count);
    }
}

fn total<'a>(counts: impl Iterator<Item = &'a u64>) -> u64 {
    counts.fold(0, |sum, count| sum.saturating_add(*count))
}

/// The time that the share `beyond` exceeds, by nearest rank.
fn at(histogram: &Histogram, beyond: f64) -> Option<u64> {
    let allowed_above = total(histogram.values()) as f64 * beyond;

    let mut seen = 0.0;
    for (time, count) in histogram.iter().rev() {
        seen += *count as f64;
        if seen > allowed_above {
            return Some(*time);
        }
    }
    None
}

/// The totals of a load at one time since its start.
#[derive(Debug, Default)]
struct Reading {
    at: Duration,
    totals: Responses,
}

/// The readings that span the last second of a load.
#[derive(Debug, Default)]
pub struct Recent {
    /// The newest reading that is at least a second old, or else the start of the load.
    first: Reading,
    later: VecDeque<Reading>,
}

impl Recent {
    /// Adds the `totals` of the load, `at` this time since its start.
    pub fn note(&mut self, at: Duration, totals: Responses) {
        while let Some(old) = self.later.pop_front_if(|reading| reading.at + SECOND <= at) {
            self.first = old;
        }
        self.later.push_back(Reading { at, totals });
    }

    /// The requests of the last second or so.
    pub fn last_second(&self) -> Responses {
        self.since(self.start())
    }

    /// The totals at the start of that second.
    pub const fn start(&self) -> &Responses {
        &self.first.totals
    }

    /// The requests from the `earlier` totals to the newest reading.
    pub fn since(&self, earlier: &Responses) -> Responses {
        self.newest().totals.since(earlier)
    }

    /// The time of the newest reading.
    pub fn now(&self) -> Duration {
        self.newest().at
    }

    fn newest(&self) -> &Reading {
        self.later.back().unwrap_or(&self.first)
    }
}
