//! Finds latency that rises under steady load, and load that is not steady.

use crate::metrics::over_time::chart::Chart;
use crate::metrics::over_time::growth::LatencyRise;
use crate::stats::mean::mean;
use crate::stats::median::median;

/// The number of parts of a window that are compared.
const PARTS: usize = 5;
/// The shortest window that can show a rise, in microseconds.
const LENGTH_MIN_US: u64 = 10_000_000;
/// The least rise, as a factor and in microseconds.
const FACTOR_MIN: f64 = 1.5;
const RISE_MIN_US: f64 = 1_000.0;
/// From one part to the next, the latency must rise by this share of the mean rise.
const STEADY_SHARE: f64 = 0.25;
/// An offered rate is steady if no part exceeds another by this factor.
const RATE_FACTOR_MAX: f64 = 1.25;
/// A queue that gets 1% more requests than it serves makes each wait 10 ms longer every second.
/// Latency that rises this fast under open-loop load is taken for such a backlog.
const BACKLOG_SLOPE: f64 = 0.01;
/// This many more waiting requests can explain the growth of an application.
const WAITING_RISE_MIN: f64 = 8.0;

/// The steady rise of the median latency in `chart`, if there is one.
pub(super) fn rise(chart: &Chart, is_open_loop: bool) -> Option<LatencyRise> {
    if chart.length_us < LENGTH_MIN_US || is_open_loop && !has_steady_rate(chart)? {
        return None;
    }

    let of_steps =
        |steps: &[Option<u64>]| median(steps.iter().flatten().map(|us| *us as f64).collect());
    let medians = by_part(&chart.p50_us, of_steps)?;
    let first = medians[0];
    let last = medians[PARTS - 1];
    let least_step = STEADY_SHARE * (last - first) / (PARTS - 1) as f64;
    let rises = last >= FACTOR_MIN * first
        && last - first >= RISE_MIN_US
        && medians.windows(2).all(|pair| pair[1] - pair[0] >= least_step);

    let between_us = chart.length_us as f64 * (PARTS - 1) as f64 / PARTS as f64;
    let is_backlog = is_open_loop && (last - first) / between_us >= BACKLOG_SLOPE;
    (rises && !is_backlog).then(|| LatencyRise { from_us: whole(first), to_us: whole(last) })
}

/// Whether an open-loop load kept more requests in progress at the end of `chart` than at first.
/// Only an application sees a backlog: that of a lock waits in the load generator.
pub(super) fn has_rising_load(chart: &Chart, is_application: bool) -> bool {
    let rises = |values: &[f64], least: f64| {
        means(values).is_some_and(|means| {
            means[PARTS - 1] > (RATE_FACTOR_MAX * means[0]).max(means[0] + least)
        })
    };
    rises(&chart.offered, 0.0) || is_application && rises(&chart.waiting, WAITING_RISE_MIN)
}

fn has_steady_rate(chart: &Chart) -> Option<bool> {
    let rates = means(&chart.offered)?;
    let lowest = rates.iter().copied().reduce(f64::min)?;
    Some(rates.iter().all(|rate| *rate <= RATE_FACTOR_MAX * lowest))
}

fn means(values: &[f64]) -> Option<Vec<f64>> {
    by_part(values, |steps| mean(steps.iter().copied()))
}

/// One value for each part of `steps`; `None` if a part has none.
fn by_part<T>(steps: &[T], value: impl Fn(&[T]) -> Option<f64>) -> Option<Vec<f64>> {
    let start = |part: usize| steps.len() * part / PARTS;
    (0..PARTS).map(|part| value(&steps[start(part)..start(part + 1)])).collect()
}

#[allow(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "a median of whole microseconds"
)]
const fn whole(micros: f64) -> u64 {
    micros as u64
}
