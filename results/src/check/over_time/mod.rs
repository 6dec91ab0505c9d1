//! Finds what happened during the window of one trial.
//!
//! While the operations are assembled, `steps` counts them by time, `load_steps` by the rates of
//! their load, `families` by their first lock, and `user_wait` follows each user through their
//! retries, under the `terms` of the trial. The counts give the chart, the `peak` of the load, the
//! period in which the `slo` was missed, and any `retry_overload`. `stalls` reads the holds and
//! waits, and `growth` the samples of the clients and servers.

pub(super) mod families;
mod growth;
pub(super) mod load_steps;
mod peak;
mod retry_overload;
mod slo;
pub(super) mod stalls;
pub(super) mod steps;
pub mod terms;
pub(crate) mod user_wait;

use history::injection::Injection;

use self::families::FamilyTally;
use self::load_steps::LoadStepTally;
use self::retry_overload::AfterPeak;
use self::stalls::FoundStalls;
use self::steps::StepTally;
use self::user_wait::{UserWaitTally, Users};
use crate::analysis::window::Window;
use crate::check::account::Sampled;
use crate::check::account::measured::{Measured, Part};
use crate::metrics::account::Account;
use crate::metrics::over_time::OverTime;
use crate::metrics::over_time::chart::Chart;
use crate::metrics::over_time::period::Period;
use crate::metrics::over_time::retries::{Retries, RetryOverload};
use crate::metrics::over_time::slo::SloMiss;
use crate::stats::percentiles::Percentile;

/// A period gets an account of its own if it is shorter than this share of the window.
const OWN_ACCOUNT_SHARE: f64 = 0.9;

/// What was gathered about a trial while its histories were read.
pub(super) struct Gathered<'a> {
    pub(super) steps: StepTally<'a>,
    pub(super) load_steps: LoadStepTally<'a>,
    pub(super) families: FamilyTally<'a>,
    pub(super) user_waits: UserWaitTally<'a>,
    pub(super) stalls: FoundStalls,
    pub(super) sampled: &'a Sampled,
    /// The percentile that the SLO applies to.
    pub(super) percentile: Percentile,
}

/// What happened during the window of `trial`.
pub(super) fn of(trial: &Measured<'_>, gathered: Gathered<'_>) -> OverTime {
    let Gathered { steps, load_steps, families, user_waits, stalls, sampled, percentile } =
        gathered;
    let Measured { facts, history, window, .. } = *trial;

    let faults = history.injections.iter().filter_map(|injection| fault(injection, window));
    let mut chart =
        Chart { faults: faults.collect(), stalls: stalls.periods(window), ..steps.chart() };
    let growth = growth::of(trial, &mut chart);

    let users = user_waits.finish();
    let retries = retries(trial, &users, &steps, &chart);

    let is_lock = history.http_trial.is_none();
    OverTime {
        trial: facts.trial,
        peak: if facts.open_load { peak::find(&steps.counts) } else { None },
        slo_percentile: facts.slo_response_ns.map(|_| percentile.name().to_owned()),
        slo_miss: slo_miss(trial, &steps, sampled, percentile),
        user_wait: users.wait,
        retries,
        crowd: users.crowd,
        steps: load_steps.finish(),
        families: families.finish(),
        stalls: is_lock.then(|| stalls.summary(trial)),
        chart,
        growth,
    }
}

/// The requests of the `users` of `trial`, and what their retries did; `None` if none retried.
fn retries(
    trial: &Measured<'_>,
    users: &Users,
    steps: &StepTally<'_>,
    chart: &Chart,
) -> Option<Retries> {
    let retries = users.retries?;
    // A closed-loop load has no peak, and a fault causes retries by itself.
    if !trial.facts.open_load || !trial.facts.injections.is_empty() {
        return Some(retries);
    }

    let is_complete = users.crowd.is_some_and(|crowd| crowd.unanswered == 0);
    Some(match retry_overload::find(&steps.counts, &chart.stalls, is_complete) {
        AfterPeak::Unknown => retries,
        AfterPeak::Ended => Retries { sustained_overload: Some(false), ..retries },
        AfterPeak::Sustained(overload) => Retries {
            sustained_overload: Some(true),
            overload: Some(RetryOverload { trial: trial.facts.trial, ..overload }),
            ..retries
        },
    })
}

/// When and why `trial` missed its SLO; `None` if it met it, or has none.
fn slo_miss(
    trial: &Measured<'_>,
    steps: &StepTally<'_>,
    sampled: &Sampled,
    percentile: Percentile,
) -> Option<SloMiss> {
    trial.facts.slo_response_ns?;
    let offered = trial.metrics.offered;
    let missed = offered.saturating_sub(trial.metrics.service?.in_time);
    if missed == 0 || !percentile.is_missed_by(1.0 - trial.metrics.attainment()?) {
        return None;
    }

    let miss = slo::find(&steps.counts, percentile, missed);
    let time_account = account_of(miss.period, trial, steps, sampled).map(Box::new);
    Some(SloMiss { time_account, ..miss })
}

/// The account of `period`; `None` if that of the whole window serves as well, or if a fault
/// explains more than any account.
fn account_of(
    period: Period,
    trial: &Measured<'_>,
    steps: &StepTally<'_>,
    sampled: &Sampled,
) -> Option<Account> {
    let window = trial.window;
    let share = period.length_us() as f64 / 1e6 / window.seconds();
    // Only steady loads are sliced, and a part of their window would have gaps.
    if share >= OWN_ACCOUNT_SHARE || window.is_sliced() || !trial.facts.injections.is_empty() {
        return None;
    }

    let at = |offset_us: u64| window.start + offset_us * 1_000;
    let counts = steps.counts.within(period);
    let part = Part {
        window: Window::new(at(period.from_us), at(period.to_us)),
        offered: counts.offered,
        served: counts.served,
        timeouts: counts.will_time_out,
        errors: counts.will_fail,
    };
    Some(sampled.account_of_part(trial, &part))
}

/// When `injection` was active. A kill takes no time, although its client stays dead.
fn fault(injection: &Injection, window: Window<'_>) -> Option<Period> {
    let from = injection.effective_at()?;
    Some(Period::of(window, from, injection.ended.unwrap_or(from).max(from)))
}

#[cfg(test)]
mod tests;
