//! Combines what happened during the trials of a cell.

use crate::check::checked_trial::CheckedTrial;
use crate::check::over_time::user_wait;
use crate::check::trial_result::TrialResult;
use crate::metrics::over_time::growth::Growth;
use crate::metrics::over_time::retries::Retries;
use crate::metrics::over_time::stalls::Stalls;
use crate::metrics::over_time::{OverTime, rounded};

/// What happened during `trials`; `None` unless every one of them has that record.
pub(super) fn merge(trials: &[CheckedTrial]) -> Option<OverTime> {
    let results = trials.iter().map(|trial| &trial.result);
    let all: Vec<&OverTime> =
        results.clone().map(|result| result.figures.over_time.as_deref()).collect::<Option<_>>()?;

    // Of equal trials, the first is shown.
    let shown =
        results.rev().max_by_key(|result| interest(result))?.figures.over_time.as_deref()?;

    let user_waits: Vec<_> = all.iter().filter_map(|it| it.user_wait.as_ref()).collect();
    let growths: Vec<_> = all.iter().map(|it| &it.growth).collect();
    let crowds = all.iter().filter_map(|it| it.crowd);
    let families = all.iter().filter_map(|it| it.families.clone());
    Some(OverTime {
        families: families.reduce(|sum, next| sum.with(&next)),
        user_wait: user_wait::merge(&user_waits),
        retries: retries(&all),
        crowd: crowds.max_by_key(|crowd| (crowd.unanswered, crowd.last_answer_us)),
        stalls: all.iter().filter_map(|it| it.stalls).reduce(Stalls::merge),
        growth: Growth::merge(&growths),
        ..shown.clone()
    })
}

/// The retries of `all` trials; `None` if no user retried.
fn retries(all: &[&OverTime]) -> Option<Retries> {
    let each = all.iter().filter_map(|it| it.retries);
    let most_per_user = each.clone().map(|it| it.most_per_user).max()?;

    let users_of = |it: &OverTime| it.user_wait.as_ref().map_or(0, |wait| wait.time_us.count);
    let requests_of = |it: &OverTime| it.retries.map_or_else(|| users_of(it), |it| it.requests);
    let users = all.iter().map(|it| users_of(it)).fold(0, u64::saturating_add);
    let requests = all.iter().map(|it| requests_of(it)).fold(0, u64::saturating_add);

    let overload = each.clone().filter_map(|it| it.overload).max_by_key(|it| it.period.length_us());
    let is_known = overload.is_some() || each.into_iter().all(|it| it.sustained_overload.is_some());
    Some(Retries {
        requests,
        mean_per_user: rounded(requests as f64 / users.max(1) as f64),
        most_per_user,
        sustained_overload: is_known.then_some(overload.is_some()),
        overload,
    })
}

/// How much a trial has to show. The fields are compared in order.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Interest {
    missed: Option<u64>,
    stalled_us: u64,
    grew: bool,
    is_complete: bool,
}

fn interest(result: &TrialResult) -> Option<Interest> {
    let over_time = result.figures.over_time.as_deref()?;
    Some(Interest {
        missed: over_time.slo_miss.as_ref().map(|miss| miss.missed),
        stalled_us: over_time.stalls.and_then(|stalls| stalls.longest_us()).unwrap_or(0),
        grew: over_time.growth.is_found(),
        is_complete: result.partial.is_none(),
    })
}
