//! How the clients of a family use its locks.

use std::collections::{BTreeMap, BTreeSet};

use history::arrivals::profile::{Client, ReleaseBy, RetryDelay};
use itertools::Itertools as _;

use crate::capture::request::percentile_ms;
use crate::capture::steps::Attempt;
use crate::capture::waiter::{Pairs, Retry};

/// The most leases, delays and processes that are kept.
const SAMPLES_MAX: usize = 1_000;
/// A quicker retry has not slept. Waiters make one after they have asked to be notified.
const SLEEP_MIN_US: u32 = 1_000;
/// Releases wake the waiters if this share of the other retries follows one at once.
const WOKEN_SHARE: f64 = 0.7;

#[derive(Default)]
pub(super) struct Habits {
    clients: BTreeMap<Client, u64>,
    /// The clients of Redisson and the registries of Spring.
    pub(super) processes: BTreeSet<u64>,
    pub(super) leases_ms: Vec<i64>,
    retries: Vec<Retry>,
    /// Whether a connection serves several holders, so that it does not tell whose release it sends.
    pub(super) shares_connections: bool,
    pub(super) pairs: Pairs,
    pub(super) renewals: u64,
    /// The leases that were set by a command after the acquire.
    pub(super) separate_leases: u64,
    /// The releases that compared the owner in the same command or script.
    pub(super) checked_releases: u64,
    releases_after_read: u64,
    blind_releases: u64,
    pub(super) denials: u64,
    /// For each number of nodes, the requests that went to so many.
    pub(super) quorums: BTreeMap<usize, u64>,
}

impl Habits {
    pub(super) fn note_try(&mut self, attempt: Attempt, retry: Option<Retry>) {
        *self.clients.entry(attempt.client).or_default() += 1;
        if attempt.client != Client::SetNx && self.processes.len() < SAMPLES_MAX {
            self.processes.insert(attempt.owner.process);
        }
        sample(&mut self.retries, retry);
    }

    /// `is_alone` says whether nothing else was done with it, and `replaces` whether there was one.
    pub(super) fn note_lease(&mut self, lease_ms: i64, is_alone: bool, replaces: bool) {
        if replaces {
            self.renewals += u64::from(is_alone);
        } else {
            self.separate_leases += u64::from(is_alone);
            sample(&mut self.leases_ms, [lease_ms]);
        }
    }

    pub(super) const fn note_plain_release(&mut self, was_read: bool) {
        *(if was_read { &mut self.releases_after_read } else { &mut self.blind_releases }) += 1;
    }

    pub(super) fn absorb(&mut self, other: Self) {
        for (client, tries) in other.clients {
            *self.clients.entry(client).or_default() += tries;
        }
        for (nodes, requests) in other.quorums {
            *self.quorums.entry(nodes).or_default() += requests;
        }
        self.processes.extend(other.processes);
        sample(&mut self.leases_ms, other.leases_ms);
        sample(&mut self.retries, other.retries);
        self.renewals += other.renewals;
        self.separate_leases += other.separate_leases;
        self.checked_releases += other.checked_releases;
        self.releases_after_read += other.releases_after_read;
        self.blind_releases += other.blind_releases;
        self.denials += other.denials;
    }

    pub(super) fn client(&self) -> Client {
        most_common(&self.clients).unwrap_or(Client::SetNx)
    }

    /// The pauses between the tries of a client that polls.
    pub(super) fn retry_delay(&self) -> Option<RetryDelay> {
        self.delays().filter(|_| self.client() == Client::SetNx && !self.wakes_waiters())
    }

    /// Whether waiters try again when the key is released, instead of after a delay. With short holds, a
    /// poll often follows a release too, but keeps its delay.
    pub(super) fn wakes_waiters(&self) -> bool {
        let after_sleep = self.retries.iter().filter(|it| it.delay_us >= SLEEP_MIN_US);
        let woken = after_sleep.clone().filter(|it| it.follows_release).count();
        let is_usual = woken as f64 > WOKEN_SHARE * after_sleep.count() as f64;
        is_usual && self.delays().is_some_and(|it| !it.is_fixed())
    }

    fn delays(&self) -> Option<RetryDelay> {
        let sorted = self.retries.iter().map(|it| it.delay_us).sorted_unstable().collect_vec();
        let [p10_ms, p50_ms, p90_ms] = [10, 50, 90].map(|percent| percentile_ms(&sorted, percent));
        Some(RetryDelay { p10_ms: p10_ms?, p50_ms: p50_ms?, p90_ms: p90_ms? })
    }

    pub(super) fn nodes(&self) -> usize {
        most_common(&self.quorums).unwrap_or(1)
    }

    pub(super) const fn release_by(&self) -> ReleaseBy {
        if self.checked_releases >= self.releases_after_read + self.blind_releases {
            ReleaseBy::AtomicCheck
        } else if self.releases_after_read > self.blind_releases {
            ReleaseBy::ReadThenDelete
        } else {
            ReleaseBy::Delete
        }
    }
}

fn sample<T>(samples: &mut Vec<T>, further: impl IntoIterator<Item = T>) {
    let room = SAMPLES_MAX - samples.len();
    samples.extend(further.into_iter().take(room));
}

fn most_common<T: Copy>(counts: &BTreeMap<T, u64>) -> Option<T> {
    counts.iter().max_by_key(|(_, count)| **count).map(|(value, _)| *value)
}
