//! `lock-out`: an application's rate limiter rejected a user who had quota left.

use history::http::request::HttpRequest;
use history::verdict::{Finding, Proof, ViolationKind};
use text::message::message;

use crate::analysis::checker::{Checker, History};
use crate::analysis::tally::Tally;
use crate::checkers::application::findings::{healed_at, margin};
use crate::http::limiter::shortfall::{readmissions, shortfalls};

pub(crate) struct LockOut;

impl Checker for LockOut {
    fn kind(&self) -> ViolationKind {
        ViolationKind::LockOut
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        let found =
            history.http_trial.as_deref().and_then(|trial| Some((trial, trial.record.quota()?)));
        let (trial, quota) = match found {
            // In an incomplete history, a missing request may be the one that used the quota.
            Some(found) if history.truncated.is_none() => found,
            _ => return tally.undecided(history, &message!("unknown-resource-unreadable")),
        };

        // A limiter may fail closed during a fault, so a rejection counts only once the limiter can no
        // longer remember that time. Without faults, `healed` is 0.
        let healed = healed_at(history).unwrap_or(u64::MAX);
        let quotas_were_full = trial.has_new_quotas() && healed == 0;
        let is_after_faults = |sent: u64| {
            healed == 0 || u128::from(sent.saturating_sub(healed)) > quota.memory().as_nanos()
        };

        for requests in trial.groups() {
            let first_healthy = requests.partition_point(|request| request.sent < healed);
            tally.add_opportunities(readmissions(&requests[first_healthy..]));

            let shortfalls = shortfalls(quota, requests, quotas_were_full, margin(history));
            let proved =
                shortfalls.filter(|found| !found.had_rival && is_after_faults(found.request.sent));
            let mut count = 0;
            if let Some(worst) = proved.inspect(|_| count += 1).min_by_key(|found| found.used) {
                tally.add_opportunities(count);
                tally.by(Proof::ClockBounds).violations_at(count, worst.request.ended, || {
                    let last_admitted = requests
                        .iter()
                        .rfind(|request| request.succeeded() && request.sent < worst.request.sent);
                    let shown = last_admitted.into_iter().chain([&worst.request]);
                    let what = worst.describe(quota);
                    (what, shown.map(HttpRequest::event).collect())
                });
            }
        }
        tally.conclude_if_tried(history, &message!("limit-no-readmission"))
    }
}
