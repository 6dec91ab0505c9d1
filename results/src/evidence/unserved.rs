//! What a latency omits: the requests that timed out or failed.

use text::message::text;

use crate::evidence::need::{Gap, Need};
use crate::evidence::question::Question;
use crate::run::CellResult;
use crate::run::metric::Metric;
use crate::run::queries::censoring::Unserved;
use crate::run::wording::percentage;

/// The values that the latency of `question` could have with those requests.
pub(super) fn gap(question: Question<'_>, value: f64) -> Option<Gap> {
    let Question { metric, cell, .. } = question;
    let (_, percentile) = metric.latency()?;
    let Unserved { timeouts, failures } = cell.unserved()?;

    let most = match question.range_with_unserved() {
        _ if timeouts + failures > percentile.share_above() => f64::INFINITY,
        range => range?.most.unwrap_or(f64::INFINITY).max(value),
    };
    let why = if timeouts >= failures {
        text!("metric-timeouts-omitted", count = percentage(timeouts))
    } else {
        text!("metric-failures-omitted", count = percentage(failures))
    };
    let why = question.in_doubt(value, &why);
    Some(Gap { need: Need::FewUnserved, possible: value..=most, why })
}

/// Whether `metric` covers the same requests in `candidate` as in `base`. A lock that gives up or fails
/// sooner has a lower latency.
pub(crate) fn added(metric: Metric, base: &CellResult, candidate: &CellResult) -> Option<String> {
    /// The share of such requests varies by up to this factor between equal cells.
    const VARIATION: f64 = 2.0;
    /// Omitting a further share of this size moves even the median.
    const NOTICEABLE: f64 = 0.05;

    let (_, percentile) = metric.latency()?;
    if !metric.needs().contains(&Need::FewUnserved) {
        return None;
    }
    let rise = |share: fn(&CellResult) -> Option<f64>| {
        let before = share(base)?;
        let after = share(candidate)?;
        let has_risen = after > VARIATION * before + percentile.share_above().min(NOTICEABLE);
        has_risen.then(|| [before, after].map(percentage))
    };

    if let Some([count_base, count]) = rise(CellResult::timeout_share) {
        return Some(text!("comparison-timeouts-omitted", count_base, count));
    }
    let [count_base, count] = rise(|cell| Some(cell.unserved()?.failures))?;
    Some(text!("comparison-failures-omitted", count_base, count))
}
