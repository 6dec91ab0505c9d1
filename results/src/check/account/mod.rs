//! Builds the time account of one trial.
//!
//! While the operations are assembled, a `tally` divides the time of each into its parts and keeps
//! a `sample` of them. Whether a key was held during a wait is known only once all holds are, so
//! `occupancy` divides the sampled waits afterwards. The means of the sample are the account, and
//! `evidence` adds what the `servers`, the `cpu`s, an `application` and the `classes` of requests
//! showed meanwhile. `leftovers` and `silences` find events that held requests up, and `backlog`
//! follows their delay. An account covers the whole window, or the part of it in which the SLO was
//! missed.

mod application;
mod backlog;
mod classes;
mod cpu;
mod evidence;
mod leftovers;
mod levels;
pub(super) mod measured;
mod occupancy;
mod sample;
mod servers;
mod silences;
pub(super) mod tally;

use history::event::Outcome;

use self::backlog::{Episode, Episodes};
use self::measured::{Measured, Part};
use self::sample::Request;
use self::tally::{AccountTally, Fastest, micros};
use crate::analysis::window::Window;
use crate::check::handoff::BusiestKey;
use crate::metrics::account::Account;
use crate::metrics::account::disturbance::Disturbance;
use crate::metrics::account::key::KeyTime;
use crate::metrics::latency::nanos;

/// The share of all requests that count as the slowest.
const SLOWEST_SHARE: f64 = 0.01;
/// The fewest requests that count as the slowest, so that a single stall does not decide.
const SLOWEST_MIN: f64 = 10.0;
/// A wait for a second lock can be a deadlock if it takes this many times the usual work.
const DEADLOCK_FACTOR: f64 = 4.0;

/// The sampled requests of a trial, with their waits divided.
pub(super) struct Sampled {
    offered: Vec<Request>,
    running: Vec<Request>,
    fastest: Fastest,
    episodes: Episodes,
    /// Whether the lock itself is the rate limiter.
    lapse: bool,
}

impl Sampled {
    /// The requests of `trial` that `tally` has kept.
    pub(super) fn of(tally: AccountTally<'_>, trial: &Measured<'_>) -> Self {
        let mut offered = tally.offered.finish();
        let mut running = tally.running.finish();
        let requests = offered.iter_mut().chain(&mut running);
        let mut episodes = occupancy::divide_waits(requests, trial.history, trial.facts);
        episodes.extend(slow_holders(&running, trial));

        // While a pool is full, neither its waiters nor the pings that go through it get a reply.
        if classes::holder_limit(&running, &tally.fastest).is_none() {
            episodes.extend(silences::find(&running, trial));
        }

        let episodes = Episodes::new(episodes);
        episodes.follow(&mut offered, trial.facts.open_load);
        Self { offered, running, fastest: tally.fastest, episodes, lapse: tally.lapse }
    }

    /// The account of the whole window of `trial`.
    pub(super) fn account(&self, trial: &Measured<'_>, busiest_key: Option<BusiestKey>) -> Account {
        self.account_with(trial, &Part::whole(trial, self.lapse), busiest_key)
    }

    /// The account of a `part` of the window of `trial`.
    pub(super) fn account_of_part(&self, trial: &Measured<'_>, part: &Part<'_>) -> Account {
        self.account_with(trial, part, BusiestKey::find(trial.history, part.window))
    }

    fn account_with(
        &self,
        trial: &Measured<'_>,
        part: &Part<'_>,
        busiest_key: Option<BusiestKey>,
    ) -> Account {
        let window = part.window;
        let offered = self
            .offered
            .iter()
            .filter(|it| window.counts(it.intended, it.end, trial.facts.open_load));
        let offered: Vec<Request> = offered.copied().collect();
        let running = self.running.iter().filter(|it| window.share(it.taken, it.end) > 0);
        let running: Vec<Request> = running.copied().collect();

        let slowest = slowest(offered.clone());
        let explained = if trial.facts.open_load { &slowest } else { &offered };
        let account = Account {
            requests: sample::mean(&offered),
            busiest_key: busiest_key.map(|key| KeyTime {
                demand: demand(trial, key.key, &offered, &running).map(|it| it / window.seconds()),
                ..self.key_time(key, &running, window)
            }),
            evidence: evidence::of(trial, part, &offered, &running, &self.fastest),
            slowest: sample::mean(&slowest),
            disturbances: self.episodes.summary(explained, trial.window),
        };
        account.rounded()
    }

    /// Divides the time for which the `busiest` key was held as its sampled holds divide.
    fn key_time(&self, busiest: BusiestKey, running: &[Request], window: Window<'_>) -> KeyTime {
        let split = busiest.split;

        // A request with two locks holds both while it works, and any key may be its second.
        let has_two_locks = running.iter().any(|request| request.time.second_lock_us > 0.0);
        let locks = if has_two_locks { 2.0 } else { 1.0 };
        let holders =
            sample::mean(running.iter().filter(|it| has_two_locks || it.key == busiest.key));
        let waiting_us = (holders.second_lock_us + holders.own_lock_us) / locks;
        let hold_us = holders.work_us + holders.round_trips_us.unwrap_or(0.0) + waiting_us;
        let share = |part_us: f64| if hold_us > 0.0 { split.work * part_us / hold_us } else { 0.0 };
        let round_trips = holders.round_trips_us.map(share);

        let leftovers = self.episodes.of_key(busiest.key, Disturbance::Leftover).iter();
        let leftover = leftovers.map(|time| window.share(time.start, time.end)).sum::<u64>() as f64
            / window.length().max(1) as f64;
        let free_wanted = (split.hand_over - leftover).max(0.0);
        let idle = (split.idle + split.hand_over - free_wanted - leftover).max(0.0);

        KeyTime {
            work: split.work - round_trips.unwrap_or(0.0) - share(waiting_us),
            round_trips,
            blocked: share(waiting_us) + leftover,
            free_wanted,
            idle,
            per_second: busiest.grants as f64 / window.seconds(),
            demand: None,
        }
    }
}

/// The holds among the `running` requests of `trial` that kept their key for far too long: in a
/// deadlock, or by work that exceeds the SLO.
fn slow_holders(running: &[Request], trial: &Measured<'_>) -> Vec<Episode> {
    let slo_us = trial.facts.slo_response_ns.map(micros);
    let has_deadlocks = trial.deadlocked_share() > 0.0;
    let work_us = sample::mean(running.iter().filter(|it| it.acquired)).work_us;
    let serves_stale = trial.metrics.cache.is_some_and(|it| it.served_stale > it.missed / 2);
    let blocks_others =
        |request: &Request| !request.shared && trial.facts.permits().is_none() && !serves_stale;

    let episodes = running.iter().filter_map(|request| {
        let second_lock_us = request.time.second_lock_us;
        let (kind, time) = if has_deadlocks && second_lock_us > DEADLOCK_FACTOR * work_us {
            (Disturbance::Deadlock, request.wait_to..request.wait_to + nanos(second_lock_us))
        } else if trial.facts.open_load && request.holds_too_long(slo_us) && blocks_others(request)
        {
            (Disturbance::LongHold, request.hold()?)
        } else {
            return None;
        };
        Some(Episode { kind, time, key: Some(request.key) })
    });
    episodes.collect()
}

/// The requests that missed the SLO or timed out, and the slowest others if those are too few.
fn slowest(mut requests: Vec<Request>) -> Vec<Request> {
    let all: f64 = requests.iter().map(|request| request.time.count).sum();
    let wanted = (all * SLOWEST_SHARE).max(SLOWEST_MIN);

    requests.sort_by(|one, other| {
        let by_time = other.time.total_us().total_cmp(&one.time.total_us());
        other.missed.cmp(&one.missed).then(by_time)
    });

    let mut taken = 0.0;
    let slowest = requests.into_iter().take_while(|request| {
        let is_needed = request.missed || taken < wanted;
        taken += request.time.count;
        is_needed
    });
    slowest.collect()
}

/// The least seconds of work that the `offered` requests for `key` ask for, as the `running` ones show.
/// `None` unless more requests mean more work.
fn demand(trial: &Measured<'_>, key: u32, offered: &[Request], running: &[Request]) -> Option<f64> {
    let metrics = trial.metrics;
    let is_optional =
        |it: &Request| it.key == key && it.outcome == Outcome::Granted && !it.acquired;
    let is_rationed = metrics.cache.is_some()
        || metrics.sale.is_none() && metrics.outcomes.refused > 0
        || running.iter().any(is_optional);
    if !trial.facts.open_load || is_rationed || metrics.hand_overs.overlapped > 0 {
        return None;
    }

    let of_key = running.iter().filter(|it| it.key == key);
    // A key that nobody waited for may be that of one worker, and then more workers bring more keys.
    if !of_key.clone().any(|it| it.time.key_held_us > 0.0) {
        return None;
    }

    let granted = sample::mean(of_key.clone().filter(|it| it.outcome == Outcome::Granted));
    let refused = sample::mean(of_key.filter(|it| it.outcome == Outcome::Refused));
    let mut working = granted.count / (granted.count + refused.count);

    // Each time that an item sells out, every waiting worker may be rejected without any work.
    let pools = trial.history.aftermath.pools.iter().flatten();
    if let Some(stock) = pools.map(|pool| pool.initial as f64).reduce(f64::min) {
        working = working.min(stock / (stock + f64::from(trial.facts.workers)));
    }

    // A history without round trips has the whole hold as its work.
    let requests: f64 = offered.iter().filter(|it| it.key == key).map(|it| it.time.count).sum();
    granted.round_trips_us.map(|_| requests * working * granted.work_us / 1e6)
}

#[cfg(test)]
mod tests;
