//! The latency and the failures of a load that is still running.

use history::instruments::responses::Responses;
use itertools::Itertools as _;
use text::lang::{Lang, tr};

use crate::run::wording;
use crate::stats::percentiles::Percentile;

/// The response time at `percentile`, microseconds.
pub(super) fn latency(responses: &Responses, percentile: Percentile) -> Option<f64> {
    responses.latency(if percentile == Percentile::Max { 0.0 } else { percentile.beyond() })
}

/// The latency at `rank` and the failures, for the progress of a run; `None` without any request.
pub fn summary(responses: &Responses, rank: Percentile, lang: Lang) -> Option<String> {
    let name = rank.name();
    let time = wording::duration(latency(responses, rank)?);
    let shares = [responses.timeouts, responses.errors].map(|count| responses.share(count));
    let Some((timeouts, errors)) =
        shares.into_iter().flatten().map(wording::percentage).collect_tuple()
    else {
        return Some(tr!(lang, "{name} ≥{time}, no response", "{name} ≥{time}，没有响应"));
    };
    Some(tr!(
        lang,
        "{name} {time}, {timeouts} timeouts, {errors} errors",
        "{name} {time}，超时 {timeouts}，错误 {errors}"
    ))
}
