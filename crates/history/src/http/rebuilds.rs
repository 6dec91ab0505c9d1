//! Counts the rebuilds of an application's cache entry after each of its expiries.

use serde::{Deserialize, Serialize};
use text::message::{Message, message};

use crate::event::Nanos;
use crate::http::request::{HttpRequest, on_two_instances};
use crate::http::staleness::Updates;

/// A statement that rebuilds the entry, as a proxy saw it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rebuild {
    /// When the statement was sent.
    pub at: Nanos,
    /// The instance that sent the statement.
    pub instance: u8,
}

/// What the controller did to a cache during a trial, and what its proxies saw.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CacheLog {
    /// The most rebuilds for one expiry.
    pub allowed: u32,
    /// When the statements of each expiry began and ended.
    pub expiries: Vec<(Nanos, Nanos)>,
    /// The rebuilds, sorted by time.
    pub rebuilds: Vec<Rebuild>,
    /// The highest rate of all SQL statements within 100 ms, per second.
    pub peak_statements: u64,
    /// The updates of the cached item; `None` without an `update` request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub updates: Option<Updates>,
}

/// The time from one expiry to the next expiry or update, with at least one rebuild. A rebuild that
/// was sent while the statements of an expiry ran belongs to no epoch.
#[derive(Debug, Clone)]
pub struct Epoch<'a> {
    pub rebuilds: &'a [Rebuild],
    /// When the first rebuild had ended, as far as the requests show.
    pub rebuilt: Nanos,
    /// The requests that were sent between the expiry and `rebuilt`.
    pub readers: &'a [HttpRequest],
    /// The rebuilds beyond those allowed, less one for each request without an answer.
    pub duplicates: u64,
}

impl CacheLog {
    /// The epochs of the trial. `requests` must be sorted by time.
    pub fn epochs<'a>(&'a self, requests: &'a [HttpRequest]) -> impl Iterator<Item = Epoch<'a>> {
        let next_expiries =
            self.expiries.iter().skip(1).map(|(began, _)| *began).chain([Nanos::MAX]);
        let sent_between = |from, to| {
            &requests[requests.partition_point(|request| request.sent < from)
                ..requests.partition_point(|request| request.sent <= to)]
        };

        self.expiries.iter().zip(next_expiries).filter_map(move |(&(began, expired), next)| {
            let rebuilds = self.rebuilds_between(expired, next)?;
            let first = rebuilds.first()?;
            let last = rebuilds.last()?;

            // One of the requests in flight on its instance caused the first rebuild.
            let rebuilt = sent_between(began, first.at)
                .iter()
                .filter(|request| request.instance == first.instance && request.ended > first.at)
                .map(|request| request.ended)
                .min()
                .unwrap_or(first.at);

            // A request without an answer may have failed to store what it rebuilt.
            let failed = sent_between(began, last.at)
                .iter()
                .filter(|request| !request.was_answered())
                .count();
            let duplicates = rebuilds.len().saturating_sub(self.allowed as usize + failed) as u64;

            Some(Epoch { rebuilds, rebuilt, readers: sent_between(began, rebuilt), duplicates })
        })
    }

    /// The rebuilds after the entry `expired`, and before both the next expiry and the next update.
    fn rebuilds_between(&self, expired: Nanos, next_expiry: Nanos) -> Option<&[Rebuild]> {
        // A writer may read the row too, and evict the entry any number of times.
        let updates = self.updates.as_ref().map_or(&[][..], |updates| &updates.all);
        let next_update = updates.get(updates.partition_point(|update| update.sent < expired));
        let until = next_update.map_or(next_expiry, |update| update.sent.min(next_expiry));

        let from = self.rebuilds.partition_point(|rebuild| rebuild.at < expired);
        let to = self.rebuilds.partition_point(|rebuild| rebuild.at < until);
        self.rebuilds.get(from..to)
    }

    /// Describes `count` rebuilds for one expiry.
    pub fn describe(&self, count: usize) -> Message {
        message!("cache-rebuilt-often", count, count_limit = self.allowed)
    }
}

impl Epoch<'_> {
    /// Whether the entry could have been rebuilt too often: enough readers came, on two instances.
    pub fn is_opportunity(&self, allowed: u32) -> bool {
        self.readers.len() > allowed as usize && on_two_instances(self.readers.iter())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::event::Outcome;

    /// The duplicates of each epoch, with expiries at 0 to 10 and 100 to 110.
    fn duplicates(times: &[Nanos], second_reader: Outcome) -> Vec<u64> {
        let rebuilds = times.iter().map(|at| Rebuild { at: *at, instance: 0 }).collect();
        let log = CacheLog {
            allowed: 1,
            expiries: vec![(0, 10), (100, 110)],
            rebuilds,
            ..CacheLog::default()
        };
        let request = |instance, outcome| HttpRequest {
            outcome,
            ended: 40,
            ..HttpRequest::new(0, 1, instance, 15)
        };
        let requests = [request(0, Outcome::Granted), request(1, second_reader)];
        assert!(log.epochs(&requests).next().unwrap().is_opportunity(1));
        log.epochs(&requests).map(|it| it.duplicates).collect()
    }

    #[test]
    fn only_rebuilds_between_the_same_expiries_are_duplicates() {
        assert_eq!(duplicates(&[20, 105, 120], Outcome::Granted), [0, 0]);
        assert_eq!(duplicates(&[20, 30, 90, 120], Outcome::Granted), [2, 0]);
        assert_eq!(duplicates(&[20, 30], Outcome::Unknown), [0]);
    }
}
