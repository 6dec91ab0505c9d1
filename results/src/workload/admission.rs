//! Rate limiter results, computed from the final state of the resource.

use history::books::Admissions;
use history::event::{Nanos, Outcome};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::analysis::checker::History;
use crate::http::HttpTrial;
use crate::http::limiter::shortfall::shortfalls;
use crate::workload::allowance::{Decision, replay};
use crate::workload::lapse::denials;

/// Rate limiter results, over all trials.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Admission {
    /// Users with requests, summed over the trials.
    pub users: u64,
    /// Admitted operations.
    pub admitted: u64,
    /// Rejected operations.
    pub refused: u64,
    /// Operations that were rejected although the user was under the limit, which is not a
    /// violation; `null` if the resource store's clock was set back.
    pub wrongly_refused: Option<u64>,
}

impl Admission {
    /// Sums `parts`; `None` if there are none.
    pub(crate) fn sum<'a>(parts: impl Iterator<Item = &'a Self>) -> Option<Self> {
        parts.copied().reduce(|sum, more| Self {
            users: sum.users.saturating_add(more.users),
            admitted: sum.admitted.saturating_add(more.admitted),
            refused: sum.refused.saturating_add(more.refused),
            wrongly_refused: sum
                .wrongly_refused
                .zip(more.wrongly_refused)
                .map(|(one, other)| one.saturating_add(other)),
        })
    }
}

/// The rate limiter results of one trial; `None` if the workload is not a rate limiter, or if the
/// resource could not be read.
pub(crate) fn admission(history: &History) -> Option<Admission> {
    if let Some(trial) = history.http_trial.as_deref() {
        return of_application(trial, history.clocks.widest);
    }

    let sets = history.aftermath.admissions.as_ref().filter(|sets| !sets.is_empty())?;
    let admitted = sets.iter().map(|set| set.admitted.len() as u64).sum();
    let users = sets.len() as u64;
    if sets[0].lapse {
        let (refused, wrongly) = denials(history, sets[0].rule.window_us.saturating_mul(1_000));
        return Some(Admission { users, admitted, refused, wrongly_refused: Some(wrongly) });
    }

    let has_valid_times = !sets.iter().any(|set| set.clock_set_back);
    Some(Admission {
        users,
        admitted,
        refused: sets.iter().map(|set| set.refused.len() as u64).sum(),
        wrongly_refused: has_valid_times.then(|| sets.iter().map(wrongly_refused).sum()),
    })
}

/// The results of an application's rate limiter. `margin` is the clock error between hosts.
fn of_application(trial: &HttpTrial, margin: Nanos) -> Option<Admission> {
    let quota = trial.record.quota()?;
    let requests = &trial.requests;
    let count = |outcome| requests.iter().filter(|it| it.outcome == outcome).count() as u64;
    let shortfalls = trial
        .groups()
        .map(|requests| shortfalls(quota, requests, trial.has_new_quotas(), margin).count() as u64);

    Some(Admission {
        users: trial.groups().count() as u64,
        admitted: count(Outcome::Granted),
        refused: count(Outcome::Refused),
        wrongly_refused: Some(shortfalls.sum()),
    })
}

/// Counts the requests that were rejected while under the limit.
fn wrongly_refused(set: &Admissions) -> u64 {
    let mut count = 0;
    replay(set, set.admitted.iter(), |decision, left| {
        if matches!(decision, Decision::Refused) && left >= 1 {
            count += 1;
        }
    });
    count
}
