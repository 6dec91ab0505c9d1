//! Finds the peak of an open-loop load.

use std::ops::Range;

use crate::check::over_time::steps::{Counts, StepCounts};
use crate::metrics::over_time::Peak;

/// A peak, in the steps of the counts.
pub(super) struct PeakSteps {
    pub(super) per_second: f64,
    pub(super) steps: Range<usize>,
}

/// The busiest second of `counts`, and the time around it; `None` if nothing was offered.
pub(super) fn find(counts: &StepCounts) -> Option<Peak> {
    let PeakSteps { per_second, steps } = of(counts, |it| it.offered)?;
    Some(Peak { per_second, period: counts.period(steps) })
}

/// Like [`find`], for the requests that `count` selects.
pub(super) fn of(counts: &StepCounts, count: fn(&Counts) -> u64) -> Option<PeakSteps> {
    // The rate of the second that begins at each step.
    let second = counts.second();
    let starts = 0..=counts.all.len() - second;
    let rates: Vec<f64> =
        starts.map(|start| counts.per_second(start..start + second, count)).collect();

    let per_second = rates.iter().copied().reduce(f64::max).filter(|rate| *rate > 0.0)?;
    let lowest = rates.iter().copied().fold(per_second, f64::min);
    let top = rates.iter().position(|rate| *rate >= per_second)?;

    // At a sudden change of the rate, the second that is half-way has the change in its middle.
    let is_low = |rate: &f64| *rate < per_second && *rate <= f64::midpoint(lowest, per_second);
    let from = rates[..top].iter().rposition(is_low).map_or(0, |low| low + second.div_ceil(2));
    let after = rates[top..].iter().position(is_low);
    let to = after.map_or(counts.all.len(), |low| top + low + second / 2);

    // A burst of less than a second is not in the middle of its second, so leave out idle steps.
    let is_busy = |step: &usize| count(&counts.all[*step]) > 0;
    let from = (from..to).find(is_busy).unwrap_or(from);
    let to = (from..to).rfind(is_busy).map_or(to, |last| last + 1);
    Some(PeakSteps { per_second, steps: from..to })
}
