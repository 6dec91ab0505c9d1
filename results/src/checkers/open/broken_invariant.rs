//! `broken-invariant`: a query that must return no row has returned one.

use std::borrow::Cow;
use std::collections::HashSet;

use itertools::Itertools as _;

use super::entry::Entry;
use crate::analysis::checker::History;
use crate::analysis::tally::Tally;
use crate::checkers::http::{SHOWN, conclude};
use crate::history::verdict::kind::OpenKind;
use crate::history::verdict::{Finding, Proof, ViolationKind};
use crate::http::invariants::{BROKEN_INVARIANT, limit_is_untested, races, requests_for};
use crate::http::request::HttpRequest;
use crate::text::message::text;

pub(super) static ENTRY: Entry = Entry {
    kind: OpenKind {
        name: Cow::Borrowed(BROKEN_INVARIANT),
        requirement: Cow::Borrowed("The queries of `never` must return no row"),
        like: ViolationKind::Oversell,
    },
    check: |tally, history, _| Ok(check(tally, history)),
};

fn check(mut tally: Tally, history: &History) -> Finding {
    let found = history.http_trial().and_then(|trial| Some((trial, trial.record.invariants()?)));
    let Some((trial, log)) = found.filter(|(_, log)| log.results.is_some()) else {
        let error = history.http_trial().and_then(|trial| trial.record.error.clone());
        return tally
            .undecided(history, &error.unwrap_or_else(|| text!("unknown-resource-unreadable")));
    };
    let mut raced = HashSet::new();
    for requests in trial.groups() {
        let mut pairs = races(requests).peekable();
        tally.add_opportunities(pairs.peek().is_some().into());
        raced.extend(pairs);
    }
    // The counts of an incomplete history are too low.
    for (result, item) in
        log.broken().filter(|(result, _)| !result.uses_counts || history.truncated.is_none())
    {
        let all = requests_for(&trial.requests, item);
        let effective =
            all.iter().max_set_by_key(|request| request.succeeded() || request.is_in_doubt());
        // The evidence begins at the first overlap.
        let overlap =
            effective.iter().tuple_windows().position(|(one, next)| next.sent < one.ended);
        let start = overlap.unwrap_or(usize::MAX).min(effective.len().saturating_sub(SHOWN));
        let shown = effective[start..].iter().copied().take(SHOWN);
        let at = shown.clone().map(|request| request.ended).max().unwrap_or_default();
        tally.by(Proof::Server).violation_at(at, || {
            (
                log.describe(result, trial.record.first_item, item, all),
                shown.map(HttpRequest::event).collect(),
            )
        });
    }
    match log.missing_race(&raced) {
        Some(reason) => tally.undecided(history, &reason),
        None if trial.sellers() < 2 => tally.undecided(history, &text!("invariant-one-instance")),
        None if limit_is_untested(trial.groups()) => {
            tally.undecided(history, &text!("invariant-limit-untested"))
        }
        None => conclude(tally, history, trial, ""),
    }
}
