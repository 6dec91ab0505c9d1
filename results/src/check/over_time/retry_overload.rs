//! Finds out whether retries kept an overload alive after its peak.
//!
//! A peak leaves a backlog of first attempts, which takes its time with or without retries. Retries
//! are blamed only for a time after that backlog would have been gone, in which more requests came
//! than the system had ever served in a second, although it could serve the first attempts.

use std::ops::Range;

use itertools::Itertools as _;

use crate::check::over_time::peak;
use crate::check::over_time::steps::{Counts, StepCounts};
use crate::metrics::over_time::period::Period;
use crate::metrics::over_time::retries::RetryOverload;

/// A load is too high at this many times the highest rate that was served.
const EXCESS_FACTOR: f64 = 1.1;
/// In an overload, more than one in this many requests time out or fail.
const OVERLOADED_ONE_IN: u64 = 10;
/// In a calm second, at most one in this many requests is late, times out or fails.
const CALM_ONE_IN: u64 = 100;
/// A peak of first attempts has this many times their later rate. Less is chance.
const PEAK_FACTOR: f64 = 1.5;
/// An overload with fewer retries is no evidence.
const RETRIES_MIN: u64 = 20;

/// What retries did after a peak.
#[derive(Debug, PartialEq)]
pub(super) enum AfterPeak {
    /// The first attempts had no peak that overloaded the system, or the evidence does not tell.
    Unknown,
    /// The overload ended with the backlog of the first attempts.
    Ended,
    Sustained(RetryOverload),
}

/// What retries did in an open-loop trial without faults. `is_complete` means that its window ended
/// because no user was left. The `stalls` of its lock explain an overload better than retries.
pub(super) fn find(counts: &StepCounts, stalls: &[Period], is_complete: bool) -> AfterPeak {
    let Some(peak) = peak::of(counts, Counts::first_attempts) else { return AfterPeak::Unknown };
    let Some(drained) = backlog_end(counts, peak.steps.end) else { return AfterPeak::Unknown };

    let end = counts.all.len();
    let served = |steps: Range<usize>| counts.per_second(steps, |it| it.served);
    let best = seconds(counts, 0..drained).map(served).fold(served(0..drained), f64::max);
    let later = counts.per_second(drained..end, Counts::first_attempts);
    let had_peak =
        peak.per_second > (EXCESS_FACTOR * served(peak.steps.clone())).max(PEAK_FACTOR * later);
    if !had_peak || (!is_complete && end - drained < counts.second()) {
        return AfterPeak::Unknown;
    }

    let Some(steps) = longest_overload(counts, drained..end, best) else {
        // Requests that keep failing at a lower load neither blame retries nor clear them.
        let keeps_failing = seconds(counts, drained..end).any(|it| is_failing(&counts.sum(it)));
        return if keeps_failing { AfterPeak::Unknown } else { AfterPeak::Ended };
    };

    let period = counts.period(steps.clone());
    let overload = RetryOverload {
        trial: 0,
        period,
        is_unfinished: steps.end == end && !is_complete,
        offered_per_second: counts.per_second(steps.clone(), |it| it.offered),
        first_attempts_per_second: counts.per_second(steps.clone(), Counts::first_attempts),
        served_per_second: served(steps.clone()),
    };

    // Retries can lower the served rate, so the time before the peak also shows what it can be.
    let can_serve = calm_rate(counts, 0..peak.steps.start).max(overload.served_per_second);
    let is_stalled = stalls.iter().any(|it| it.from_us < period.to_us && period.from_us < it.to_us);
    let has_evidence = overload.first_attempts_per_second <= can_serve
        && overload.offered_per_second > EXCESS_FACTOR * best
        && overload.served_per_second > 0.0
        && counts.sum(steps).retries >= RETRIES_MIN;
    if has_evidence && !is_stalled { AfterPeak::Sustained(overload) } else { AfterPeak::Unknown }
}

/// Every second within `steps`, one for each step at which it can begin.
fn seconds(counts: &StepCounts, steps: Range<usize>) -> impl Iterator<Item = Range<usize>> + use<> {
    let second = counts.second();
    (steps.start + second..=steps.end).map(move |end| end - second..end)
}

/// The first step from `from` on at which no first attempts would be left over, if they had been
/// the only requests, and as many requests had ended in each step as did.
fn backlog_end(counts: &StepCounts, from: usize) -> Option<usize> {
    let mut backlog = 0_u64;
    for (next, step) in (1..).zip(&counts.all) {
        let ended = step.served + step.timeouts + step.errors;
        backlog = (backlog + step.first_attempts()).saturating_sub(ended);

        // Some requests are in flight at any time, and are no backlog.
        if next >= from && backlog <= step.first_attempts().min(ended) {
            return Some(next);
        }
    }
    None
}

/// The longest part of `steps` whose every second was offered more than the rate `best`, and failed
/// to serve it.
fn longest_overload(counts: &StepCounts, steps: Range<usize>, best: f64) -> Option<Range<usize>> {
    let overloaded = seconds(counts, steps).filter(|second| {
        counts.per_second(second.clone(), |it| it.offered) > EXCESS_FACTOR * best
            && is_failing(&counts.sum(second.clone()))
    });
    let joined = overloaded.coalesce(|run, next| {
        if next.start <= run.end { Ok(run.start..next.end) } else { Err((run, next)) }
    });
    let longest = joined.max_by_key(ExactSizeIterator::len)?;

    // The first and the last second reach beyond the overload.
    let is_high = |step: &usize| counts.per_second(*step..step + 1, |it| it.offered) > best;
    let from = longest.clone().find(is_high)?;
    let to = if longest.end == counts.all.len() {
        longest.end
    } else {
        longest.clone().rfind(is_high)? + 1
    };
    Some(from..to)
}

/// The highest rate that was served in a calm second of `steps`; 0 unless most of them were calm.
fn calm_rate(counts: &StepCounts, steps: Range<usize>) -> f64 {
    let (calm, troubled): (Vec<_>, Vec<_>) =
        seconds(counts, steps).partition(|second| is_calm(&counts.sum(second.clone())));
    if calm.len() <= troubled.len() {
        return 0.0;
    }
    calm.into_iter().map(|second| counts.per_second(second, |it| it.served)).fold(0.0, f64::max)
}

const fn is_failing(sum: &Counts) -> bool {
    (sum.will_time_out + sum.will_fail) * OVERLOADED_ONE_IN > sum.offered
}

fn is_calm(sum: &Counts) -> bool {
    sum.missed.max(sum.will_time_out + sum.will_fail) * CALM_ONE_IN <= sum.offered
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::checked_trial::scripted::MS;

    /// Ten steps for each of `seconds`, which gives the first attempts, retries, served requests
    /// and timeouts of each of its steps.
    fn counts(seconds: &[[u64; 4]]) -> StepCounts {
        let steps = seconds.iter().flat_map(|second| [*second; 10]);
        let all = steps.map(|[first, retries, served, timeouts]| Counts {
            offered: first + retries,
            retries,
            served,
            timeouts,
            will_time_out: timeouts,
            ..Counts::default()
        });
        let length = seconds.len() as u64 * 1_000 * MS;
        StepCounts { all: all.collect(), ..StepCounts::new(100 * MS, length) }
    }

    const CALM: [u64; 4] = [8, 0, 8, 0];
    const PEAK: [u64; 4] = [50, 10, 10, 50];
    const STORM: [u64; 4] = [8, 30, 10, 28];

    fn sustained(seconds: &[[u64; 4]]) -> RetryOverload {
        match find(&counts(seconds), &[], false) {
            AfterPeak::Sustained(overload) => overload,
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn retries_above_the_served_rate_sustain_an_overload() {
        let overload = sustained(&[CALM, CALM, PEAK, STORM, STORM, STORM, CALM, CALM]);
        assert_eq!(overload.period, Period { from_us: 3_000_000, to_us: 6_000_000 });
        assert_eq!(overload.offered_per_second.to_string(), "380");
        assert!(!overload.is_unfinished);
    }

    #[test]
    fn a_collapse_is_judged_by_what_was_served_before_the_peak() {
        let collapse = [8, 30, 3, 35];
        assert!(sustained(&[CALM, CALM, PEAK, collapse, collapse]).is_unfinished);

        // Without calm seconds, nothing shows that the first attempts alone could be served.
        assert_eq!(find(&counts(&[PEAK, collapse, collapse]), &[], false), AfterPeak::Unknown);
    }

    #[test]
    fn a_backlog_of_first_attempts_is_not_blamed_on_retries() {
        // 1,200 users take four seconds to drain, and their timeouts cause retries meanwhile.
        let burst = [120, 0, 10, 20];
        let draining = [0, 20, 10, 20];
        let tail = [0, 5, 10, 0];
        let crowd = counts(&[burst, draining, draining, draining, tail, tail]);
        assert_eq!(find(&crowd, &[], true), AfterPeak::Ended);

        // The window ends before the backlog does.
        assert_eq!(find(&counts(&[burst, draining, draining]), &[], false), AfterPeak::Unknown);
    }

    #[test]
    fn other_causes_leave_the_question_open() {
        let unknown = |seconds: &[[u64; 4]], stalls: &[Period]| {
            assert_eq!(find(&counts(seconds), stalls, false), AfterPeak::Unknown, "{seconds:?}");
        };

        // The first attempts alone are too many, or they never had a peak.
        let too_many = [15, 30, 10, 35];
        unknown(&[CALM, CALM, PEAK, too_many, too_many], &[]);
        unknown(&[STORM; 4], &[]);

        // Requests keep timing out, at no more than the served rate.
        let slow = [8, 2, 8, 2];
        unknown(&[CALM, CALM, PEAK, slow, slow], &[]);

        // Nothing is served, or the lock stalls.
        let dead = [8, 30, 0, 38];
        unknown(&[CALM, CALM, PEAK, dead, dead], &[]);
        let stall = Period { from_us: 3_000_000, to_us: 4_500_000 };
        unknown(&[CALM, CALM, PEAK, STORM, STORM], &[stall]);
    }
}
