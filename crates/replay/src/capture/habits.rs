//! How the clients of a family use its locks.

use std::collections::{BTreeMap, BTreeSet};

use history::arrivals::profile::{Check, Client, ReleaseBy};

use crate::capture::library;
use crate::capture::steps::Step;
use crate::rows::digest;

/// The most leases and processes that are kept.
const SAMPLES_MAX: usize = 100;

#[derive(Default)]
pub(super) struct Habits {
    clients: BTreeSet<Client>,
    /// The clients of Redisson and the registries of Spring.
    pub(super) processes: BTreeSet<u64>,
    pub(super) leases_ms: Vec<i64>,
    /// Whether a connection serves several holders, so that it does not tell whose release it sends.
    pub(super) shares_connections: bool,
    /// Whether all tries so far had one owner, and the last.
    pub(super) shares_owners: bool,
    last_owner: Option<u64>,
    pub(super) renewals: u64,
    /// The leases that were set by a command after the acquire.
    pub(super) separate_leases: u64,
    releases: BTreeMap<ReleaseBy, u64>,
    /// The calls on its keys, those that no lock explains, and the last of those.
    calls: u64,
    unexplained: u64,
    example: Option<String>,
    /// The calls that were about another key.
    bookkeeping: u64,
    /// Whether any try was a command that creates a key only if it is absent.
    pub(super) has_nx: bool,
    /// The acquisitions that followed a read of the free key, and the reads of held keys that no
    /// denial or release explains.
    pub(super) looks: u64,
    pub(super) held_reads: u64,
    /// For each number of nodes, the requests that went to so many.
    pub(super) quorums: BTreeMap<usize, u64>,
}

impl Habits {
    pub(super) fn note_call(&mut self, step: &Step<'_>, is_explained: bool) {
        self.clients.insert(step.client);
        self.calls += 1;
        self.bookkeeping += u64::from(!step.is_subject);
        self.unexplained += u64::from(!is_explained);
        if !is_explained && self.unexplained.is_power_of_two() {
            self.example = Some(step.call.example());
        }
    }

    pub(super) fn note_owner(&mut self, owner: &[u8]) {
        if self.processes.len() < SAMPLES_MAX {
            self.processes.extend(library::process(owner).map(digest));
        }
        if self.last_owner.is_none() || self.shares_owners {
            self.shares_owners = *self.last_owner.get_or_insert(digest(owner)) == digest(owner);
        }
    }

    pub(super) fn note_lease(&mut self, leases_ms: impl IntoIterator<Item = i64>) {
        let room = SAMPLES_MAX - self.leases_ms.len();
        self.leases_ms.extend(leases_ms.into_iter().take(room));
    }

    pub(super) const fn explain_read(&mut self) {
        self.held_reads = self.held_reads.saturating_sub(1);
    }

    pub(super) fn note_release(&mut self, by: ReleaseBy) {
        *self.releases.entry(by).or_default() += 1;
    }

    pub(super) fn absorb(&mut self, other: Self) {
        for (by, releases) in other.releases {
            *self.releases.entry(by).or_default() += releases;
        }
        self.clients.extend(other.clients);
        self.processes.extend(other.processes);
        self.note_lease(other.leases_ms);
        self.renewals += other.renewals;
        self.separate_leases += other.separate_leases;
        self.calls += other.calls;
        self.bookkeeping += other.bookkeeping;
        self.has_nx |= other.has_nx;
        self.looks += other.looks;
        self.held_reads += other.held_reads;
        self.unexplained += other.unexplained;
        self.example = self.example.take().or(other.example);
    }

    /// The account of its calls. Clients that look before their `acquisitions` wait by reading a key.
    pub(super) fn check(&self, acquisitions: u64) -> Check {
        let polls = if 4 * self.looks > acquisitions { self.held_reads } else { 0 };
        let example =
            if polls > self.unexplained { Some("GET".to_owned()) } else { self.example.clone() };
        Check { calls: self.calls, unexplained: self.unexplained + polls, example, replay: None }
    }

    /// Whether its keys are data that scripts read and write, unless a contended lock explains them.
    pub(super) const fn look_like_data(&self) -> bool {
        4 * self.bookkeeping > 3 * self.calls || !self.has_nx && self.leases_ms.is_empty()
    }

    /// Not every call of a library has its mark.
    pub(super) fn client(&self) -> Client {
        let known = [Client::RedissonFair, Client::Redisson, Client::Spring];
        known.into_iter().find(|it| self.clients.contains(it)).unwrap_or(Client::SetNx)
    }

    pub(super) fn nodes(&self) -> usize {
        most_common(&self.quorums).unwrap_or(1)
    }

    pub(super) fn release_by(&self) -> ReleaseBy {
        most_common(&self.releases).unwrap_or(ReleaseBy::AtomicCheck)
    }
}

fn most_common<T: Copy>(counts: &BTreeMap<T, u64>) -> Option<T> {
    counts.iter().max_by_key(|(_, count)| **count).map(|(value, _)| *value)
}
