//! The rebuilds of an application's cache entry, by the expiry that they follow.

use serde::{Deserialize, Serialize};

use crate::history::event::Nanos;
use crate::http::request::{HttpRequest, on_two_instances};
use crate::http::staleness::Updates;
use crate::text::message::text;

/// A statement that rebuilds the entry, as a proxy saw it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rebuild {
    /// When it was sent.
    pub at: Nanos,
    /// The instance that sent it.
    pub instance: u8,
}

/// What the controller did and saw during a trial.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CacheLog {
    /// The most rebuilds for one expiry.
    pub allowed: u32,
    /// When the statements of each expiry began and ended.
    pub expiries: Vec<(Nanos, Nanos)>,
    /// In the order of their times.
    pub rebuilds: Vec<Rebuild>,
    /// The highest rate of all SQL statements within 100 ms, per second.
    pub peak_statements: u64,
    /// `None` without an `update` request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub updates: Option<Updates>,
}

/// The time from an expiry to the next, or to an update, if it has a rebuild.
/// One during an expiry belongs to neither side.
#[derive(Debug, Clone)]
pub(crate) struct Epoch<'a> {
    pub(crate) rebuilds: &'a [Rebuild],
    /// By when the first had ended, as far as the requests show.
    pub(crate) rebuilt: Nanos,
    /// The requests that were sent between the expiry and then.
    pub(crate) readers: &'a [HttpRequest],
    /// The rebuilds beyond those allowed, less one for each request without an answer.
    pub(crate) duplicates: u64,
}

impl CacheLog {
    /// `requests` are sorted by time.
    pub(crate) fn epochs<'a>(
        &'a self,
        requests: &'a [HttpRequest],
    ) -> impl Iterator<Item = Epoch<'a>> {
        let ends = self.expiries.iter().skip(1).map(|it| it.0).chain([Nanos::MAX]);
        let sent = |from, to| {
            &requests[requests.partition_point(|it| it.sent < from)
                ..requests.partition_point(|it| it.sent <= to)]
        };
        self.expiries.iter().zip(ends).filter_map(move |(&(began, expired), until)| {
            // A writer may read the row too, and evict the entry any number of times.
            let updates = self.updates.as_ref().map_or(&[][..], |updates| &updates.all);
            let update = updates.get(updates.partition_point(|update| update.sent < expired));
            let until = update.map_or(until, |update| update.sent.min(until));
            let [from, to] =
                [expired, until].map(|at| self.rebuilds.partition_point(|it| it.at < at));
            let rebuilds = self.rebuilds.get(from..to)?;
            let first = rebuilds.first()?;
            let last = rebuilds.last()?;
            let own = sent(began, first.at).iter().filter(|it| it.instance == first.instance);
            let rebuilt =
                own.map(|it| it.ended).filter(|it| *it > first.at).min().unwrap_or(first.at);
            let failed = sent(began, last.at).iter().filter(|it| !it.was_answered()).count();
            let duplicates = rebuilds.len().saturating_sub(self.allowed as usize + failed) as u64;
            Some(Epoch { rebuilds, rebuilt, readers: sent(began, rebuilt), duplicates })
        })
    }

    /// Describes `count` rebuilds for one expiry.
    pub fn describe(&self, count: usize) -> String {
        text!("cache-rebuilt-often", count, count_limit = self.allowed)
    }
}

impl Epoch<'_> {
    /// Whether the entry could have been rebuilt too often: enough readers came, on two instances.
    pub(crate) fn is_opportunity(&self, allowed: u32) -> bool {
        self.readers.len() > allowed as usize && on_two_instances(self.readers.iter())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::event::Outcome;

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
