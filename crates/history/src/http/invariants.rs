//! The results of `http-invariant`: the forbidden rows that its queries found, and whether the
//! requests raced in the ways that could have produced such rows.

use std::collections::{BTreeMap, HashSet};

use itertools::Itertools as _;
use serde::{Deserialize, Serialize};
use text::message::{Message, message};
use text::order::Ordered;

use crate::event::Outcome;
use crate::http::request::HttpRequest;

/// The name of the violation.
pub const BROKEN_INVARIANT: &str = "broken-invariant";

/// The requests of `http-invariant`, and what its queries returned.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct InvariantLog {
    /// The name of each [`HttpRequest::call`].
    pub requests: Vec<String>,
    /// The result of each query; `None` if the data was not read, or kept changing.
    pub results: Option<Vec<QueryResult>>,
    /// For how long the data had to stay unchanged.
    pub settle_us: u64,
    /// A lower bound of how long after the last reply the data was still being written; `None` if
    /// no late write was seen.
    pub lag_us: Option<u64>,
}

/// What one query of `never` returned.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct QueryResult {
    /// The name of the invariant.
    pub name: String,
    /// Whether the invariant depends on the numbers of requests.
    pub uses_counts: bool,
    /// The first forbidden rows of each item that has any, by the item's index.
    pub rows: BTreeMap<u32, Vec<Vec<String>>>,
}

/// The requests for one `item` among `requests`, which are sorted by item.
pub fn requests_for(requests: &[HttpRequest], item: u32) -> &[HttpRequest] {
    let rest = &requests[requests.partition_point(|request| request.item < item)..];
    &rest[..rest.partition_point(|request| request.item == item)]
}

/// Prints `rows` on one line, as in `(1, a), (2, b)`.
pub fn rows_in_line<'a>(rows: impl IntoIterator<Item = &'a Vec<String>>) -> String {
    let line = |row: &Vec<String>| row.iter().map(|value| value.escape_debug()).join(", ");
    rows.into_iter().map(|row| format!("({})", line(row))).join(", ")
}

/// Those of the `requests` for one item that overlapped with `request` on another instance.
fn rivals<'a>(
    request: &HttpRequest,
    requests: &'a [HttpRequest],
) -> impl Iterator<Item = &'a HttpRequest> {
    requests.iter().filter(|other| {
        !other.ended_in_steps
            && other.instance != request.instance
            && other.sent < request.ended
            && request.sent < other.ended
    })
}

/// The requests for one item that reached a limit: the last success of each call that succeeded
/// more than once and was also refused.
fn at_limit(requests: &[HttpRequest]) -> impl Iterator<Item = &HttpRequest> {
    let count = |call, outcome| {
        requests.iter().filter(|other| other.call == call && other.outcome == outcome).count()
    };

    let last_successes = requests
        .iter()
        .rev()
        .filter(|request| request.succeeded())
        .unique_by(|request| request.call);
    last_successes.filter(move |last| {
        count(last.call, Outcome::Granted) > 1 && count(last.call, Outcome::Refused) > 0
    })
}

/// The races among the `requests` for one item, each as the sorted calls of two requests that
/// overlapped on different instances.
///
/// One of the two must have decided something: it is the first success of its call, or the last
/// before a refusal. Later copies of an idempotent request cannot race.
pub fn races(requests: &[HttpRequest]) -> impl Iterator<Item = [u8; 2]> {
    let first_successes =
        requests.iter().filter(|request| request.succeeded()).unique_by(|request| request.call);

    first_successes.chain(at_limit(requests)).flat_map(|deciding| {
        rivals(deciding, requests)
            .map(|rival| [deciding.call.min(rival.call), deciding.call.max(rival.call)])
    })
}

/// Whether some of the `items` reached a limit, but none did so in a race.
pub fn limit_is_untested<'a>(items: impl Iterator<Item = &'a [HttpRequest]>) -> bool {
    let mut has_reached_limit = false;
    for requests in items {
        for last in at_limit(requests) {
            if rivals(last, requests).next().is_some() {
                return false;
            }
            has_reached_limit = true;
        }
    }
    has_reached_limit
}

impl InvariantLog {
    /// Each pair of an invariant and an item that breaks it.
    pub fn broken(&self) -> impl Iterator<Item = (&QueryResult, u32)> {
        self.results
            .iter()
            .flatten()
            .flat_map(|result| result.rows.keys().map(move |item| (result, *item)))
    }

    /// The name of `call`.
    pub fn name(&self, call: u8) -> &str {
        self.requests.get(usize::from(call)).map_or("?", String::as_str)
    }

    /// Describes the rows of `result` for `item`, which counts from `first_item`. `requests` are
    /// sorted by item.
    pub fn describe(
        &self,
        result: &QueryResult,
        first_item: u64,
        item: u32,
        requests: &[HttpRequest],
    ) -> Message {
        // Lists the item's requests of one kind, as in `2 × pay, 1 × cancel`.
        let list = |is_listed: fn(&HttpRequest) -> bool| {
            let listed = requests_for(requests, item).iter().filter(|request| is_listed(request));
            let calls = listed.map(|request| request.call).ordered().dedup_with_count();
            let list =
                calls.map(|(count, call)| format!("{count} × {}", self.name(call))).join(", ");
            if list.is_empty() { None } else { Some(list) }
        };

        let name = &result.name;
        let count_item = first_item.saturating_add(item.into());
        let rows = rows_in_line(result.rows.get(&item).into_iter().flatten());
        let done = list(HttpRequest::succeeded).unwrap_or_else(|| "0".to_owned());
        match list(HttpRequest::is_in_doubt) {
            Some(unknown) => {
                message!("invariant-broken-in-doubt", name, rows, count_item, done, unknown)
            }
            None => message!("invariant-broken", name, rows, count_item, done),
        }
    }

    /// Names a pair of calls that is not among those that `raced`. Every two different calls must
    /// race. A call must race with itself only if it is the only one.
    pub fn missing_race(&self, raced: &HashSet<[u8; 2]>) -> Option<Message> {
        let mut wanted: Vec<[u8; 2]> =
            (0..=u8::MAX).take(self.requests.len()).array_combinations().collect();
        if self.requests.len() < 2 {
            wanted.push([0, 0]);
        }

        let missing = wanted.into_iter().find(|pair| !raced.contains(pair))?;
        let [name, other] = missing.map(|call| self.name(call));
        Some(message!("invariant-no-race", name, other))
    }
}

#[cfg(test)]
mod tests {
    use Outcome::{Granted, Refused, Unknown};

    use super::*;
    use crate::http::record::HttpRecord;

    /// A request for item 3 that takes 10 ns.
    fn request(call: u8, instance: u8, sent: u64, outcome: Outcome) -> HttpRequest {
        HttpRequest { call, outcome, ended: sent + 10, ..HttpRequest::new(3, 1, instance, sent) }
    }

    #[test]
    fn only_an_overlap_with_a_deciding_request_on_another_instance_is_a_race() {
        let first = request(1, 0, 0, Granted);
        let after = |others: &[HttpRequest]| races(&[&[first], others].concat()).next();
        assert_eq!(after(&[request(0, 1, 5, Refused)]), Some([0, 1]));
        assert_eq!(after(&[request(0, 0, 5, Refused), request(0, 1, 10, Refused)]), None);
        assert_eq!(
            after(&[HttpRequest { ended_in_steps: true, ..request(0, 1, 5, Refused) }]),
            None
        );
        assert_eq!(after(&[request(1, 0, 20, Granted), request(1, 1, 25, Granted)]), None);
        assert_eq!(after(&[request(1, 0, 20, Granted), request(1, 1, 25, Refused)]), Some([1, 1]));
    }

    #[test]
    fn a_race_on_a_full_wallet_does_not_test_its_limit() {
        let is_untested = |refused_at| {
            let done = [0, 5, 20].map(|sent| request(0, u8::from(sent == 5), sent, Granted));
            limit_is_untested(
                [&*[&done[..], &[request(0, 1, refused_at, Refused)]].concat()].into_iter(),
            )
        };
        assert_eq!([40, 25].map(is_untested), [true, false]);
    }

    #[test]
    fn a_saved_record_gives_the_rows_the_requests_and_the_missing_race() {
        let saved = r#"{"first_item":700,"stock":0,"contenders":[],"invariants":{
            "requests":["cancel","pay"],"settle_us":2000000,"lag_us":null,
            "results":[{"name":"both","uses_counts":false,"rows":{"3":[["703","a\nb"]]}}]}}"#;
        let record: HttpRecord = serde_json::from_str(saved).unwrap();
        let log = record.invariants().unwrap();
        let (result, item) = log.broken().exactly_one().ok().unwrap();
        let requests =
            [request(1, 0, 0, Granted), request(0, 1, 1, Unknown), request(1, 0, 2, Refused)];
        assert_eq!(
            log.describe(result, record.first_item, item, &requests),
            r"`both` returns (703, a\nb) for item 703 (done: 1 × pay; outcome unknown: 1 × cancel)"
        );
        assert!(log.missing_race(&[[0, 0], [1, 1]].into()).unwrap().contains("`cancel` and `pay`"));
        assert_eq!(log.missing_race(&[[0, 1]].into()), None);
    }
}
