//! Finds the peak of an open-loop load.

use crate::check::over_time::steps::StepCounts;
use crate::metrics::over_time::Peak;

/// The busiest second of `counts`, and the time around it; `None` if nothing was offered.
pub(super) fn find(counts: &StepCounts) -> Option<Peak> {
    // The rate of the second that begins at each step.
    let second = counts.second();
    let starts = 0..=counts.all.len() - second;
    let rates: Vec<f64> =
        starts.map(|start| counts.per_second(start..start + second, |it| it.offered)).collect();

    let per_second = rates.iter().copied().reduce(f64::max).filter(|rate| *rate > 0.0)?;
    let lowest = rates.iter().copied().fold(per_second, f64::min);
    let top = rates.iter().position(|rate| *rate >= per_second)?;

    // At a sudden change of the rate, the second that is half-way has the change in its middle.
    let is_low = |rate: &f64| *rate < per_second && *rate <= f64::midpoint(lowest, per_second);
    let from = rates[..top].iter().rposition(is_low).map_or(0, |low| low + second.div_ceil(2));
    let after = rates[top..].iter().position(is_low);
    let to = after.map_or(counts.all.len(), |low| top + low + second / 2);
    Some(Peak { per_second, period: counts.period(from..to) })
}
