//! Checks the trial of an application, from its replies and from what the controller recorded.
//!
//! Nothing is known about the application's locks, so there are no holds. See
//! `docs/decisions/0023-applications.md`.
//!
//! A trial leaves two kinds of evidence. The agents' histories give an `HttpRequest` for each
//! request, with its item, user, instance, times and outcome. The controller saves an `HttpRecord`,
//! whose `Log` has the terms of the workload and what was seen on the servers. `HttpTrial` joins
//! the two, so checking needs no server.
//!
//! Each kind of workload has its own analysis. `balance` compares the replies of a sale with its
//! rows, and `limiter` compares admissions with a quota. The logs of caches and invariants have
//! theirs in `history::http`. Each also tells whether the requests could have caused a violation,
//! because a pass means nothing otherwise.

pub mod balance;
pub mod limiter;

use std::collections::BTreeMap;
use std::ops::Deref;
use std::path::Path;

use history::HistoryError;
use history::event::{Nanos, Outcome};
use history::http::record::{HttpRecord, SaleLog};
use history::http::request;
use history::http::request::HttpRequest;
use history::paging::array::Paged;
use history::trial::TrialFacts;
use history::trial_files::PROBE_FILE;
use itertools::Itertools as _;
use text::message::{Message, message};

use crate::http::balance::{Balance, balances};

/// An instance has failed for good if it served none of its last requests. There must be at least
/// this many of them.
const BROKEN_AFTER: usize = 10;

/// Such an instance must also have served nothing for this long, and for a fifth of the trial.
const BROKEN_FOR: Nanos = 1_000_000_000;

/// The requests of a trial, and the balance of each item that they asked for.
#[derive(Debug)]
pub(crate) struct HttpTrial {
    pub(crate) record: HttpRecord,
    /// Sorted by item.
    pub(crate) requests: Paged<HttpRequest>,
    pub(crate) balances: Vec<Balance>,
    /// Whether a capacity search chose its load.
    pub(crate) is_in_search: bool,
}

/// Reads the requests of the trial in `directory`, including the contenders in its `record`. They
/// are sorted by item and time.
pub fn requests(
    directory: &Path,
    facts: &TrialFacts,
    record: &HttpRecord,
) -> Result<impl Deref<Target = [HttpRequest]> + use<>, HistoryError> {
    sorted(directory, facts, record)
}

fn sorted(
    directory: &Path,
    facts: &TrialFacts,
    record: &HttpRecord,
) -> Result<Paged<HttpRequest>, HistoryError> {
    let mut requests = request::read(directory, facts)?;
    // The outcome `Error` means that a request was not sent.
    let contenders = record.contenders.iter().filter(|request| request.outcome != Outcome::Error);
    requests.extend(contenders.copied());
    Ok(requests.sorted_by_key(|request| (request.item, request.sent)))
}

impl HttpTrial {
    pub(crate) fn read(
        directory: &Path,
        facts: &TrialFacts,
        record: HttpRecord,
    ) -> Result<Self, HistoryError> {
        let requests = sorted(directory, facts, &record)?;
        let is_in_search = directory.join(PROBE_FILE).exists();
        Ok(Self { balances: balances(&record, &requests), record, requests, is_in_search })
    }

    /// The requests for each item, or for each quota of a rate limiter.
    pub(crate) fn groups(&self) -> impl Iterator<Item = &[HttpRequest]> {
        self.requests.chunk_by(|one, next| one.item == next.item)
    }

    /// The requests for the one item of a cache that the controller expires and updates. A replay
    /// also reads others.
    pub(crate) fn expired_item_requests(&self) -> &[HttpRequest] {
        &self.requests[..self.requests.partition_point(|request| request.item == 0)]
    }

    /// Whether it is a sale whose items the keys of a log chose.
    pub(crate) fn sells_logged_items(&self) -> bool {
        self.record.sale().is_some_and(SaleLog::has_logged_items)
    }

    /// Whether every quota was unused when the trial began. That does not hold for a shared quota,
    /// or for the users of a file, who are used again.
    pub(crate) fn has_new_quotas(&self) -> bool {
        self.record.users.is_empty() && self.record.quota().is_some_and(|quota| !quota.is_shared())
    }

    /// The number of instances that sold something.
    pub(crate) fn successful_instances(&self) -> usize {
        let sold = self.requests.iter().filter(|request| request.succeeded());
        sold.map(|request| request.instance).unique().count()
    }

    /// Describes an instance that failed for good, if any. Only requests sent after `since` count.
    pub(crate) fn breakdown(&self, since: Nanos) -> Option<Message> {
        let (began, ended) =
            self.requests.iter().map(|request| request.sent).minmax().into_option()?;

        // For each instance, when it last served a request.
        let mut last_served = [since.max(began); 256];
        for request in self.requests.iter() {
            if matches!(request.outcome, Outcome::Granted | Outcome::Refused) {
                let latest = &mut last_served[usize::from(request.instance)];
                *latest = request.ended.max(*latest);
            }
        }

        let last_served = |request: &HttpRequest| last_served[usize::from(request.instance)];
        let failed = self.requests.iter().filter(|request| request.sent > last_served(request));

        // The failure begins with its first request, because a load in slices has pauses.
        let mut failures = BTreeMap::new();
        for request in failed {
            let (count, first) = failures.entry(request.instance).or_insert((0, request.sent));
            *count += 1;
            *first = request.sent.min(*first);
        }

        let silence = BROKEN_FOR.max((ended - began) / 5);
        let (instance, (count, _)) = failures
            .into_iter()
            .find(|(_, (count, first))| *count >= BROKEN_AFTER && ended - first > silence)?;
        Some(message!("app-failed-for-good", count_instance = u32::from(instance) + 1, count))
    }

    /// Sums `count` over the balances of all items.
    pub(crate) fn total(&self, count: impl Fn(&Balance) -> u64) -> u64 {
        self.balances.iter().map(count).sum()
    }
}
