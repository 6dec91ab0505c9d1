//! Finds the period in which a trial missed its SLO.

use std::ops::Range;

use crate::check::over_time::steps::StepCounts;
use crate::metrics::over_time::slo::SloMiss;
use crate::stats::percentiles::Percentile;

/// A time without misses ends a period if it lasts a second and has this many requests.
const CALM_REQUESTS_MIN: u64 = 3;
/// The misses count as scattered unless one period has this share of them.
const WORST_SHARE_MIN: f64 = 0.25;
/// Further periods are counted if they have this share of the misses.
const COUNTED_SHARE_MIN: f64 = 0.1;

/// The worst period of a trial that missed its SLO for `percentile`. `missed` is the number of all
/// its misses, which includes those of requests that no history recorded.
pub(super) fn find(counts: &StepCounts, percentile: Percentile, missed: u64) -> SloMiss {
    let all = periods(counts, percentile);
    let share = |steps: &Range<usize>| counts.sum(steps.clone()).missed as f64 / missed as f64;
    let counted: Vec<_> = all.iter().filter(|steps| share(steps) >= COUNTED_SHARE_MIN).collect();

    let worst = counted.iter().copied().max_by(|one, other| share(one).total_cmp(&share(other)));
    let Some(worst) = worst.filter(|worst| share(worst) >= WORST_SHARE_MIN) else {
        return describe(counts, 0..counts.all.len());
    };

    // The SLO is met again once the whole rest of the window meets it.
    let last_end = counted.last().map_or(worst.end, |last| last.end);
    let mut rests = all.iter().filter(|it| it.end >= last_end).map(|it| it.end..counts.all.len());
    let met = rests.find(|rest| is_calm(counts, rest) && !is_missed(counts, rest, percentile));

    SloMiss {
        periods: u32::try_from(counted.len()).unwrap_or(u32::MAX),
        met_again_us: met.map(|rest| counts.period(rest).from_us),
        ..describe(counts, worst.clone())
    }
}

/// The runs of steps that missed the SLO, joined unless a calm time lies between them.
fn periods(counts: &StepCounts, percentile: Percentile) -> Vec<Range<usize>> {
    let steps = (0..counts.all.len()).map(|index| index..index + 1);

    let mut periods: Vec<Range<usize>> = Vec::new();
    for step in steps.filter(|step| is_missed(counts, step, percentile)) {
        match periods.last_mut() {
            Some(last) if !is_calm(counts, &(last.end..step.start)) => last.end = step.end,
            _ => periods.push(step),
        }
    }
    periods
}

fn is_missed(counts: &StepCounts, steps: &Range<usize>, percentile: Percentile) -> bool {
    let sum = counts.sum(steps.clone());
    percentile.is_missed_by(sum.missed as f64 / sum.offered.max(1) as f64)
}

/// Whether `steps` have enough time and requests to show that the SLO is met.
fn is_calm(counts: &StepCounts, steps: &Range<usize>) -> bool {
    steps.len() >= counts.second() && counts.sum(steps.clone()).offered >= CALM_REQUESTS_MIN
}

fn describe(counts: &StepCounts, steps: Range<usize>) -> SloMiss {
    let sum = counts.sum(steps.clone());
    let first_second = steps.start..steps.end.min(steps.start + counts.second());
    let second_before = steps.start.checked_sub(counts.second()).map(|from| from..steps.start);
    let offered = |steps| counts.per_second(steps, |it| it.offered);
    SloMiss {
        period: counts.period(steps),
        requests: sum.offered,
        missed: sum.missed,
        before_per_second: second_before.map(offered),
        began_per_second: offered(first_second),
        ..SloMiss::default()
    }
}
