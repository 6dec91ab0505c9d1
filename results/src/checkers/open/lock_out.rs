//! `lock-out`: an application's rate limiter rejected a user who had quota left.

use std::borrow::Cow;

use super::entry::Entry;
use crate::analysis::checker::History;
use crate::analysis::tally::Tally;
use crate::checkers::http::{healed_at, margin};
use crate::history::verdict::kind::OpenKind;
use crate::history::verdict::{Finding, Proof, ViolationKind};
use crate::http::limiter::shortfall::{LOCK_OUT, readmissions};
use crate::http::request::HttpRequest;
use crate::text::message::text;

pub(super) static ENTRY: Entry = Entry {
    kind: OpenKind {
        name: Cow::Borrowed(LOCK_OUT),
        requirement: Cow::Borrowed("A user who has quota left must be admitted"),
        like: ViolationKind::OverAdmission,
    },
    check: |tally, history, _| Ok(check(tally, history)),
};

fn check(mut tally: Tally, history: &History) -> Finding {
    let found = history.http_trial().and_then(|trial| Some((trial, trial.record.quota()?)));
    // A missing request may be the one that used the quota.
    let Some((trial, quota)) = found.filter(|_| history.truncated.is_none()) else {
        return tally.undecided(history, &text!("unknown-resource-unreadable"));
    };
    // A limiter may fail closed during a fault.
    let since = healed_at(history).unwrap_or(u64::MAX);
    let were_whole = trial.has_new_quotas() && since == 0;
    for requests in trial.groups() {
        let shortfalls = quota.shortfalls(requests, were_whole, margin(history));
        let is_late = |sent: u64| {
            since == 0 || u128::from(sent.saturating_sub(since)) > quota.memory().as_nanos()
        };
        let proved = shortfalls.filter(|found| !found.had_rival && is_late(found.request.sent));
        tally.add_opportunities(readmissions(
            &requests[requests.partition_point(|request| request.sent < since)..],
        ));
        let mut count = 0;
        if let Some(worst) = proved.inspect(|_| count += 1).min_by_key(|found| found.used) {
            tally.add_opportunities(count);
            tally.by(Proof::ClockBounds).violations_at(count, worst.request.ended, || {
                let admitted = requests
                    .iter()
                    .rfind(|request| request.succeeded() && request.sent < worst.request.sent);
                (
                    worst.describe(quota, &trial.record.users),
                    admitted.into_iter().chain([&worst.request]).map(HttpRequest::event).collect(),
                )
            });
        }
    }
    tally.conclude_if_tried(history, &text!("limit-no-readmission"))
}
