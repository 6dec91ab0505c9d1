//! Detects cells that were not in a steady state, within the measurement window of a trial or
//! across trials.

use text::message::{Message, message};

use crate::analysis::window::SECOND;
use crate::check::trial_result::TrialMetrics;
use crate::run::cell::CellHead;
use crate::run::wording;
use crate::stats::median::median;

/// The minimum number of one-second samples on each side of the comparison.
const SECONDS_MIN: usize = 5;
/// A smaller relative change of the rate is not reported.
const CHANGE_MIN: f64 = 0.1;
/// How many standard errors two means must differ by to count as a change.
const ERRORS_MIN: f64 = 4.0;

/// A note if the acquisition rate differs between the first and the last third of the windows.
/// `None` with a fault, under a varying load, or if the windows are too short.
pub(crate) fn within_trials(head: &CellHead, trials: &[&TrialMetrics]) -> Option<Message> {
    if head.has_fault() || !head.has_steady_load() {
        return None;
    }

    let mut first = Vec::new();
    let mut last = Vec::new();
    for trial in trials {
        // The last second may be incomplete.
        let whole = usize::try_from(trial.window_ns / SECOND).ok()?;
        let seconds = trial.series.granted.get(..whole)?;
        let third = whole / 3;
        first.extend(seconds[..third].iter().map(|grants| *grants as f64));
        last.extend(seconds[whole - third..].iter().map(|grants| *grants as f64));
    }
    if first.len() < SECONDS_MIN {
        return None;
    }

    let (early, early_error) = mean_and_error(&first);
    let (late, late_error) = mean_and_error(&last);
    let apart = (early - late).abs();
    let noise = ERRORS_MIN * early_error.hypot(late_error);
    (apart > noise && apart > CHANGE_MIN * early.max(late)).then(|| {
        message!("note-not-steady", early = wording::number(early), late = wording::number(late))
    })
}

/// A smaller change across trials is not reported.
const DRIFT_MIN: f64 = 0.2;

/// Replaces `DRIFT_MIN` if the first and the last third of the trials are one trial each, because a
/// single trial is noisier than a median of several.
const DRIFT_MIN_SINGLE: f64 = 1.0 / 3.0;

/// With fewer acquisitions than this, differences between trials are noise.
const ACQUISITIONS_MIN: u64 = 100;

/// A remark if the served rate moved in one direction across the trials: the rates of the first and
/// the last third of the trials do not overlap, and their medians are far apart.
pub(crate) fn across_trials(head: &CellHead, trials: &[&TrialMetrics]) -> Option<Message> {
    if head.has_fault() || trials.iter().all(|trial| trial.grants < ACQUISITIONS_MIN) {
        return None;
    }

    let rates: Vec<f64> =
        trials.iter().map(|trial| trial.served_per_second().unwrap_or(trial.throughput)).collect();
    let (first, rest) = rates.split_at(rates.len() / 3);
    let (middle, last) = rest.split_at(rest.len() - first.len());
    let early = median(first.to_vec())?;
    let late = median(last.to_vec())?;

    let follows_trend = |one: f64, other: f64| (other - one) * (late - early) > 0.0;
    let apart = first.iter().all(|one| last.iter().all(|other| follows_trend(*one, *other)));
    let trend = apart && follows_trend(early, median(middle.to_vec())?);

    let threshold = if first.len() == 1 { DRIFT_MIN_SINGLE } else { DRIFT_MIN };
    (trend && (early - late).abs() > threshold * early.max(late)).then(|| {
        message!("note-drifted", early = wording::number(early), late = wording::number(late))
    })
}

/// The mean of some values, and its standard error.
fn mean_and_error(values: &[f64]) -> (f64, f64) {
    let count = values.len() as f64;
    let mean = values.iter().sum::<f64>() / count;
    let squares: f64 = values.iter().map(|value| (value - mean).powi(2)).sum();
    (mean, (squares / (count - 1.0) / count).sqrt())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::TrialSeries;
    use crate::run::sample::head;

    fn trial(granted: &[u64]) -> TrialMetrics {
        let series = TrialSeries { granted: granted.to_vec(), ..TrialSeries::default() };
        TrialMetrics { window_ns: granted.len() as u64 * SECOND, series, ..TrialMetrics::default() }
    }

    fn note(load: &str, trials: &[TrialMetrics]) -> Option<Message> {
        within_trials(&head("redis-lua", load, "none"), &trials.iter().collect::<Vec<_>>())
    }

    #[test]
    fn change_beyond_noise_is_reported() {
        let rising = [200, 210, 205, 300, 310, 300, 405, 400, 395];
        let trials = [trial(&rising), trial(&rising)];
        let words = note("closed", &trials).expect("it doubled");
        assert!(
            words.contains("205 acquisitions/s in the first third of the windows, 400 in"),
            "{words}"
        );
        assert_eq!(note("ramp", &trials), None, "it is meant to rise");
        assert_eq!(note("closed", &trials[..1]), None, "three seconds a side are too few");
        let mut paused = head("redis-lua", "closed", "none");
        paused.fault = "pause-client".to_owned();
        assert_eq!(within_trials(&paused, &trials.iter().collect::<Vec<_>>()), None);
    }

    #[test]
    fn noise_is_no_change() {
        let noisy = [200, 900, 250, 0, 0, 0, 700, 300, 100];
        assert_eq!(note("closed", &[trial(&noisy), trial(&noisy)]), None);
        let almost = [400, 401, 399, 0, 0, 0, 420, 421, 419];
        assert_eq!(note("constant", &[trial(&almost), trial(&almost)]), None);
        let nothing = [0; 9];
        assert_eq!(note("closed", &[trial(&nothing), trial(&nothing)]), None);
    }

    #[test]
    fn incomplete_last_second_is_ignored() {
        let mut cut =
            trial(&[300, 300, 300, 300, 300, 300, 300, 300, 300, 300, 300, 300, 300, 300, 300, 1]);
        cut.window_ns -= SECOND / 2;
        assert_eq!(note("closed", &[cut]), None);
    }

    #[test]
    fn a_trend_across_trials_is_drift_and_scatter_is_not() {
        let drifts = |rates: &[f64]| {
            let trials: Vec<_> = rates
                .iter()
                .map(|rate| TrialMetrics { grants: 1_000, throughput: *rate, ..trial(&[]) })
                .collect();
            across_trials(&head("redis-lua", "closed", "none"), &trials.iter().collect::<Vec<_>>())
        };
        assert!(drifts(&[459.0, 664.0, 745.0]).unwrap().contains("from 459/s"));
        assert!(drifts(&[900.0, 880.0, 700.0, 710.0, 500.0, 520.0]).is_some());
        for steady in [&[541.0, 590.0, 709.0][..], &[550.0, 400.0, 745.0], &[459.0, 745.0]] {
            assert_eq!(drifts(steady), None);
        }
    }
}
