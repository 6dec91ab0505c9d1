//! `broken-invariant`: a query that must return no row has returned one.

use std::collections::HashSet;

use history::http::invariants::{limit_is_untested, races, requests_for};
use history::http::request::HttpRequest;
use history::verdict::{Finding, Proof, ViolationKind};
use itertools::Itertools as _;
use text::message::{Message, message};

use crate::analysis::checker::{Checker, History};
use crate::analysis::tally::Tally;
use crate::checkers::application::findings::{SHOWN, conclude, without_race};

pub(crate) struct BrokenInvariant;

impl Checker for BrokenInvariant {
    fn kind(&self) -> ViolationKind {
        ViolationKind::BrokenInvariant
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        let found = history
            .http_trial
            .as_deref()
            .and_then(|trial| Some((trial, trial.record.invariants()?)));
        let Some((trial, log)) = found.filter(|(_, log)| log.results.is_some()) else {
            let error = history.http_trial.as_deref().and_then(|trial| trial.record.error.clone());
            return tally.undecided(
                history,
                &error.map_or_else(|| message!("unknown-resource-unreadable"), Message::from),
            );
        };

        let mut raced = HashSet::new();
        for requests in trial.groups() {
            let mut pairs = races(requests).peekable();
            if pairs.peek().is_some() {
                tally.add_opportunities(1);
            }
            raced.extend(pairs);
        }

        for (result, item) in log.broken() {
            // The counts of an incomplete history are too low.
            if result.uses_counts && history.truncated.is_some() {
                continue;
            }

            let requests = requests_for(&trial.requests, item);
            let shown = evidence(requests);
            let at = shown.iter().map(|request| request.ended).max().unwrap_or_default();
            tally.by(Proof::Server).violation_at(at, || {
                let what = log.describe(result, trial.record.first_item, item, requests);
                (what, shown.into_iter().map(HttpRequest::event).collect())
            });
        }

        match log.missing_race(&raced) {
            Some(reason) => without_race(tally, history, trial, &reason),
            None if trial.successful_instances() < 2 => {
                tally.undecided(history, &message!("invariant-one-instance"))
            }
            None if limit_is_untested(trial.groups()) => {
                without_race(tally, history, trial, &message!("invariant-limit-untested"))
            }
            None => conclude(tally, history, trial, &Message::default()),
        }
    }
}

/// Chooses the `requests` of an item to show, among those that may have taken effect if there are
/// any. The evidence begins at the first overlap, or earlier if too few requests follow that.
fn evidence(requests: &[HttpRequest]) -> Vec<&HttpRequest> {
    let mut effective =
        requests.iter().max_set_by_key(|request| request.succeeded() || request.is_in_doubt());
    let overlap = effective.iter().tuple_windows().position(|(one, next)| next.sent < one.ended);
    let start = overlap.unwrap_or(usize::MAX).min(effective.len().saturating_sub(SHOWN));

    effective.drain(..start);
    effective.truncate(SHOWN);
    effective
}
