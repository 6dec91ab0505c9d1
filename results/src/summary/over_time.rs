//! Combines what happened during the trials of a cell.

use crate::check::checked_trial::CheckedTrial;
use crate::check::over_time::user_wait;
use crate::check::trial_result::TrialResult;
use crate::metrics::over_time::OverTime;
use crate::metrics::over_time::growth::Growth;
use crate::metrics::over_time::stalls::Stalls;

/// What happened during `trials`; `None` unless every one of them has that record.
pub(super) fn merge(trials: &[CheckedTrial]) -> Option<OverTime> {
    let results = trials.iter().map(|trial| &trial.result);
    let all: Vec<&OverTime> =
        results.clone().map(|result| result.figures.over_time()).collect::<Option<_>>()?;

    // Of equal trials, the first is shown.
    let shown = results.rev().max_by_key(|result| interest(result))?.figures.over_time()?;

    let user_waits: Vec<_> = all.iter().filter_map(|it| it.user_wait.as_ref()).collect();
    let growths: Vec<_> = all.iter().map(|it| &it.growth).collect();
    Some(OverTime {
        user_wait: user_wait::merge(&user_waits),
        stalls: all.iter().filter_map(|it| it.stalls).reduce(Stalls::merge),
        growth: Growth::merge(&growths),
        ..shown.clone()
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
    let over_time = result.figures.over_time()?;
    Some(Interest {
        missed: over_time.slo_miss.as_ref().map(|miss| miss.missed),
        stalled_us: over_time.stalls.and_then(|stalls| stalls.longest_us()).unwrap_or(0),
        grew: over_time.growth.is_found(),
        is_complete: result.partial.is_none(),
    })
}
