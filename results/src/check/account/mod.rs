//! Builds the time account of one trial.
//!
//! While the operations are assembled, a `tally` divides the time of each into its parts and keeps
//! a `sample` of them. Whether a key was held during a wait is known only once all holds are, so
//! `occupancy` divides the sampled waits afterwards. The means of the sample are the account, and
//! `evidence` adds what the servers, the `cpu`s and an `application` showed meanwhile. An account
//! covers the whole window, or the part of it in which the SLO was missed.

mod application;
mod cpu;
mod evidence;
pub(super) mod measured;
mod occupancy;
mod sample;
pub(super) mod tally;

use self::measured::{Measured, Part};
use self::sample::Request;
use self::tally::{AccountTally, Fastest};
use crate::analysis::window::Window;
use crate::check::handoff::BusiestKey;
use crate::history::event::Outcome;
use crate::metrics::account::Account;
use crate::metrics::account::key::KeyTime;
use crate::metrics::account::request::RequestTime;

/// The share of all requests that count as the slowest.
const SLOWEST_SHARE: f64 = 0.01;
/// The fewest requests that count as the slowest, so that a single stall does not decide.
const SLOWEST_MIN: f64 = 10.0;

/// The sampled requests of a trial, with their waits divided.
pub(super) struct Sampled {
    offered: Vec<Request>,
    running: Vec<Request>,
    fastest: Fastest,
    /// Whether the lock itself is the rate limiter.
    lapse: bool,
}

impl Sampled {
    /// The requests of `trial` that `tally` has kept.
    pub(super) fn of(tally: AccountTally<'_>, trial: &Measured<'_>) -> Self {
        let mut offered = tally.offered.finish();
        let mut running = tally.running.finish();
        occupancy::divide_waits(offered.iter_mut().chain(&mut running), trial.history, trial.facts);
        Self { offered, running, fastest: tally.fastest, lapse: tally.lapse }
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
        let offered = self.offered.iter().filter(|it| window.holds(it.intended));
        let offered: Vec<Request> = offered.copied().collect();
        let running = self.running.iter().filter(|it| window.share(it.taken, it.end) > 0);
        let running: Vec<Request> = running.copied().collect();

        let account = Account {
            requests: sample::mean(&offered),
            busiest_key: busiest_key.map(|key| KeyTime {
                demand: demand(trial, key.key, &offered, &running).map(|it| it / window.seconds()),
                ..key_time(key, &running, window)
            }),
            evidence: evidence::of(trial, part, &running, &self.fastest),
            slowest: slowest(offered),
        };
        account.rounded()
    }
}

/// The mean of the requests that missed the SLO or timed out, and of the slowest others if those
/// are too few.
fn slowest(mut requests: Vec<Request>) -> RequestTime {
    let all: f64 = requests.iter().map(|request| request.time.count).sum();
    let wanted = (all * SLOWEST_SHARE).max(SLOWEST_MIN);

    requests.sort_by(|one, other| {
        let by_time = other.time.total_us().total_cmp(&one.time.total_us());
        other.missed.cmp(&one.missed).then(by_time)
    });

    let mut taken = 0.0;
    let slowest = requests.iter().take_while(|request| {
        let is_needed = request.missed || taken < wanted;
        taken += request.time.count;
        is_needed
    });
    sample::mean(slowest)
}

/// Divides the time for which the `busiest` key was held as its sampled holds divide.
fn key_time(busiest: BusiestKey, running: &[Request], window: Window<'_>) -> KeyTime {
    let split = busiest.split;
    let holders = sample::mean(running.iter().filter(|request| request.key == busiest.key));
    let round_trips = holders.round_trips_us.map(|round_trips_us| {
        let hold_us = holders.work_us + round_trips_us;
        if hold_us > 0.0 { split.work * round_trips_us / hold_us } else { 0.0 }
    });

    KeyTime {
        work: split.work - round_trips.unwrap_or(0.0),
        round_trips,
        free_wanted: split.hand_over,
        idle: split.idle,
        per_second: busiest.grants as f64 / window.seconds(),
        demand: None,
    }
}

/// The least seconds of work that the `offered` requests for `key` ask for, as the `running` ones show.
/// `None` unless more requests mean more work.
fn demand(trial: &Measured<'_>, key: u32, offered: &[Request], running: &[Request]) -> Option<f64> {
    let metrics = trial.metrics;
    let is_rationed =
        metrics.cache.is_some() || metrics.sale.is_none() && metrics.outcomes.refused > 0;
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
