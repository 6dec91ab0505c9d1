//! The per-trial values for requests served, SLO attainment and utilisation.

use crate::check::trial_result::TrialResult;
use crate::run::serving::{
    REQUESTS, SERVED, SERVER_UTILISATION, SLO_ATTAINMENT, WORKER_UTILISATION,
};

/// The entries of one trial for `CellResult::per_trial`. Rates and utilisations need the whole
/// measurement window, so a partial trial has none.
pub(super) fn of_trial(result: &TrialResult) -> [(&'static str, Option<f64>); 5] {
    let figures = &result.figures;
    let offered = figures.offered as f64;
    let complete = figures.service.filter(|_| result.partial.is_none());
    let with_slo = figures.service.filter(|_| figures.good.is_some() && figures.offered > 0);
    [
        (SERVED, complete.and(figures.served_per_second())),
        (SLO_ATTAINMENT, with_slo.map(|it| it.in_time as f64 / offered)),
        (REQUESTS, Some(offered)),
        (WORKER_UTILISATION, complete.and_then(|it| it.worker_utilisation)),
        (SERVER_UTILISATION, complete.and_then(|it| it.server_utilisation)),
    ]
}
