//! Finds the episode of each staged event: the time until the queues that it caused have emptied.

use history::event::{Nanos, Outcome};
use history::period::cache::CacheStaging;
use history::period::conditions::seconds_since;
use history::period::quota::QuotaStaging;
use history::period::ticks::TickStaging;
use history::trial::TrialFacts;

use super::expiries::Expiry;
use super::request::{QUEUED_MIN, Request};
use crate::metrics::latency::nanos;
use crate::stats::mean::mean;

/// A key that is busy for more of its time has a queue that takes long to settle.
const BUSY_MAX: f64 = 0.95;
/// Holders that wait for a smaller share of their hold do not exclude each other.
const WAIT_SHARE_MIN: f64 = 0.1;
/// The seconds by which the clock of a load host may be ahead.
const CLOCK_MARGIN: f64 = 0.02;

/// The scheduled starts of the requests that one event affected.
#[derive(Clone, Copy)]
pub(super) struct Episode {
    pub(super) start: Nanos,
    pub(super) end: Nanos,
    /// How often it really occurs.
    pub(super) per_second: f64,
}

impl Episode {
    /// Extends it for as long as its requests wait for a worker, or for the lock of `key`.
    fn drained(mut self, key: u32, requests: &[Request]) -> Self {
        let first = requests.partition_point(|request| request.intended < self.start);
        for request in &requests[first..] {
            if request.intended >= self.end {
                break;
            }
            let acquired = if request.key == key { request.acquire_return } else { 0 };
            let waited_until = request.taken.max(acquired);
            if waited_until > request.released + QUEUED_MIN {
                self.end = self.end.max(waited_until);
            }
        }
        self
    }
}

/// The episodes of a window, in order and without overlaps.
#[derive(Default)]
pub(super) struct Episodes {
    pub(super) all: Vec<Episode>,
    pub(super) is_incomplete: bool,
}

impl Episodes {
    /// Cuts each of `all` at the next one, and at the end of the window. There should be one at least.
    fn cut(mut all: Vec<Episode>, facts: &TrialFacts) -> Self {
        all.retain(|episode| episode.start < facts.window_end);
        let mut is_incomplete = all.is_empty();
        let mut limit = facts.window_end;
        for episode in all.iter_mut().rev() {
            is_incomplete |= episode.end > limit;
            episode.end = episode.end.min(limit);
            limit = episode.start;
        }
        Self { all, is_incomplete }
    }

    pub(super) fn of_cache(
        staging: &CacheStaging,
        found: &[Expiry],
        requests: &[Request],
        facts: &TrialFacts,
    ) -> Self {
        if staging.staged_keys == 0 {
            return Self::default();
        }

        let staged = found.iter().filter_map(|expiry| {
            let at = seconds_since(facts.window_start, expiry.found);
            let of = |moment| staging.expiry_of(expiry.key, moment);
            let per_second = of(at + CLOCK_MARGIN).or_else(|| of(at))?.1.per_second?;
            let start = expiry.start.max(facts.window_start);
            Some(
                Episode { start, end: expiry.end.max(start), per_second }
                    .drained(expiry.key, requests),
            )
        });
        let mut episodes = Self::cut(staged.collect(), facts);

        // Those that took place also stand for the ones that no read found.
        let factor = staging.expiries.len() as f64 / episodes.all.len() as f64;
        for episode in &mut episodes.all {
            episode.per_second *= factor;
        }
        episodes
    }

    pub(super) fn of_quota(
        staging: &QuotaStaging,
        requests: &[Request],
        facts: &TrialFacts,
    ) -> Self {
        let Some(renewal) = staging.renewal else { return Self::default() };
        let start = facts.window_start;
        let planned = start.saturating_add(seconds_in_nanos(renewal.lasts));

        // Random arrivals may use the quota later than planned, and queue until then.
        let hottest =
            requests.iter().filter(|it| it.key == renewal.hottest && it.intended >= start);
        let admitted = hottest.filter(|it| it.outcome == Outcome::Granted);
        let last = admitted.clone().map(|it| it.intended).max();
        let end = planned.max(last.unwrap_or(0) + 1);
        let episode = Episode { start, end, per_second: renewal.per_second };

        // An episode that fills the window leaves every request with its own weight. Admissions take longer
        // than rejections, so that can only be too strict.
        let episodes = Self::cut(vec![episode.drained(renewal.hottest, requests)], facts);

        // A queue that the admissions build would go on growing under the whole quota.
        let is_shortened = staging.staged.limit < staging.real.limit;
        let rate = f64::from(staging.staged.limit) / renewal.lasts;
        Self { is_incomplete: is_shortened && saturate_key(admitted, rate), ..episodes }
    }

    pub(super) fn of_tick(staging: &TickStaging, requests: &[Request], facts: &TrialFacts) -> Self {
        let Some(at) = staging.weighted else { return Self::default() };
        let start = facts.window_start.saturating_add(seconds_in_nanos(at));
        let asking = requests.iter().filter(|it| it.intended >= start && it.asked_for_lock());

        let episode = asking.max_by_key(|request| request.ended).map(|last| {
            let per_second = staging.period.recip();
            Episode { start, end: last.ended, per_second }.drained(last.key, requests)
        });
        Self::cut(Vec::from_iter(episode), facts)
    }
}

/// Whether requests like these `holders` of a key need nearly all of its time at this `rate`, and queue for it.
fn saturate_key<'r>(holders: impl Iterator<Item = &'r Request> + Clone, rate: f64) -> bool {
    let hold = mean(holders.clone().map(|it| seconds_since(it.acquire_return, it.ended)));
    let wait = mean(holders.map(|it| seconds_since(it.acquire_call, it.acquire_return)));
    hold.zip(wait)
        .is_some_and(|(hold, wait)| rate * hold > BUSY_MAX && wait > WAIT_SHARE_MIN * hold)
}

pub(super) fn seconds_in_nanos(seconds: f64) -> Nanos {
    nanos(seconds * 1e6)
}
