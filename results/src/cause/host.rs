//! How much of a delay the host of the test can explain, and whether the set-up was the limit.

use crate::cause::kind::Cause;
use crate::cause::load::HostLimit;
use crate::cause::{diagnose_against, load};
use crate::check::trial_result::TrialMetrics;
use crate::metrics::bottleneck::Bottleneck;
use crate::metrics::partial_outage::PartialOutage;
use crate::metrics::saturation;
use crate::run::CellResult;

/// How much of the response time `time_us` of `cell` can be waiting for the CPUs of its host.
pub(crate) fn delay_us(cell: &CellResult, time_us: f64) -> f64 {
    let cpu = cell.host_cpu_percent.map(|percent| percent as f64 / 100.0);
    let work_us = cell.time_account.as_deref().map_or(0.0, |account| account.requests.work_us);
    load::host_delay_us(cpu, time_us - work_us)
}

/// Whether the host of the trial with these `metrics` was so busy that it may be named as a cause.
pub fn may_be_blamed(metrics: &TrialMetrics) -> bool {
    let whole = metrics.host_cpu_percent.map(|percent| percent as f64 / 100.0);
    let explained = metrics.time_account.as_deref().and_then(|account| account.evidence.host_cpu);
    whole.into_iter().chain(explained).any(|cpu| cpu >= load::BUSY)
}

/// Whether `cell` may do better on a host with more CPU time to spare.
pub fn may_limit(cell: &CellResult) -> bool {
    matches!(setup_limit(cell, None), Some(Bottleneck::HostCpu | Bottleneck::Generator))
}

/// The part of the test set-up that can have kept `cell` from responding within `limit_us`, or else within its
/// own SLO; `None` if the set-up was not the limit.
pub fn setup_limit(cell: &CellResult, limit_us: Option<f64>) -> Option<Bottleneck> {
    // Under a fault, requests queue whatever the set-up is, so their time tells nothing.
    if cell.head.has_fault() {
        let is_explained =
            cell.partial_outage.as_ref().is_some_and(PartialOutage::is_due_to_leftover);
        let may_limit = saturation::host(cell.host_cpu_percent) && !is_explained;
        return may_limit.then_some(Bottleneck::HostCpu);
    }

    let account = cell.time_account.as_deref()?;
    let limit_us = limit_us.or(account.evidence.slo_us);
    let cause = diagnose_against(account, limit_us);
    if cause.needs_cpu() && load::host_limit(account, limit_us) != HostLimit::Excluded {
        return Some(Bottleneck::HostCpu);
    }

    // The largest delay need not be large: without it, the slowest requests must be in time.
    let slowest = &account.slowest;
    let rest_us = match cause {
        Cause::LateStarts => slowest.total_us() - slowest.worker_us,
        _ => slowest.work_us,
    };
    let suffices = limit_us.is_none_or(|limit_us| rest_us < limit_us);
    (suffices && cause.bottleneck().is_setup()).then_some(cause.bottleneck())
}
