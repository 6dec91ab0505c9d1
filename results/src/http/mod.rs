//! An application's trial, as its replies and the controller's records show it.
//!
//! Nothing is known about its locks, so there are no holds. See
//! `docs/decisions/0023-applications.md`.

pub(crate) mod balance;
pub(crate) mod hold;
pub(crate) mod invariants;
pub(crate) mod limiter;
pub(crate) mod rebuilds;
pub(crate) mod record;
pub(crate) mod request;
pub(crate) mod staleness;

use std::ops::Deref;
use std::path::Path;

use itertools::Itertools as _;

use crate::history::HistoryError;
use crate::history::event::{Nanos, Outcome};
use crate::history::trial::TrialFacts;
use crate::http::balance::Balance;
use crate::http::record::HttpRecord;
use crate::http::request::HttpRequest;
use crate::paging::array::Paged;
use crate::text::message::text;

/// An instance has failed for good if it served none of its last requests: at least so many, over so long
/// and over a fifth of the trial.
const BROKEN_AFTER: usize = 10;
const BROKEN_FOR: Nanos = 1_000_000_000;

/// The requests of a trial, and the balance of each item that they asked for.
#[derive(Debug)]
pub(crate) struct HttpTrial {
    pub(crate) record: HttpRecord,
    /// Sorted by item.
    pub(crate) requests: Paged<HttpRequest>,
    pub(crate) balances: Vec<Balance>,
}

/// The requests of the trial in `directory`, which has this `record`, sorted by item and time.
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
    let mut all = request::read(directory, facts)?;
    all.extend(record.contenders.iter().copied().filter(|it| it.outcome != Outcome::Error));
    Ok(all.sorted_by_key(|it| (it.item, it.sent)))
}

impl HttpTrial {
    pub(crate) fn read(
        directory: &Path,
        facts: &TrialFacts,
        record: HttpRecord,
    ) -> Result<Self, HistoryError> {
        let requests = sorted(directory, facts, &record)?;
        Ok(Self { balances: record.balances(&requests), record, requests })
    }

    /// The requests for each item, or for each quota of a rate limiter.
    pub(crate) fn groups(&self) -> impl Iterator<Item = &[HttpRequest]> {
        self.requests.chunk_by(|one, next| one.item == next.item)
    }

    /// Whether no request before the trial has used its quotas. Those in a users file come again.
    pub(crate) fn has_new_quotas(&self) -> bool {
        self.record.users.is_empty() && self.record.quota().is_some_and(|quota| !quota.is_shared())
    }

    /// The number of instances that sold something.
    pub(crate) fn sellers(&self) -> usize {
        let sold = self.requests.iter().filter(|it| it.outcome == Outcome::Granted);
        sold.map(|it| it.instance).unique().count()
    }

    /// Says which instance failed for good, judging by the requests that were sent from `since` on.
    pub(crate) fn breakdown(&self, since: Nanos) -> Option<String> {
        let (began, ended) =
            self.requests.iter().map(|request| request.sent).minmax().into_option()?;
        let mut served = [since.max(began); 256];
        for request in self
            .requests
            .iter()
            .filter(|request| matches!(request.outcome, Outcome::Granted | Outcome::Refused))
        {
            let latest = &mut served[usize::from(request.instance)];
            *latest = request.ended.max(*latest);
        }
        let silence = BROKEN_FOR.max((ended - began) / 5);
        let failed = self.requests.iter().filter(|request| {
            let latest = served[usize::from(request.instance)];
            request.sent > latest && ended - latest > silence
        });
        let counts = failed.counts_by(|request| request.instance);
        let (instance, count) =
            counts.into_iter().filter(|(_, count)| *count >= BROKEN_AFTER).min()?;
        Some(text!("app-failed-for-good", count_instance = u32::from(instance) + 1, count))
    }

    pub(crate) fn total(&self, count: impl Fn(&Balance) -> u64) -> u64 {
        self.balances.iter().map(count).sum()
    }
}
