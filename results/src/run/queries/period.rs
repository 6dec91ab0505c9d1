//! The period of a cache, a rate limiter or a job.

use history::period::ticks::SKEW_SHARE;
use text::duration;

use crate::metrics::periodic::{Expiries, Weighted};
use crate::run::CellResult;

impl CellResult {
    pub(crate) fn weighted(&self) -> Option<Weighted> {
        self.period.as_deref()?.weighted
    }

    pub fn expiries(&self) -> Option<Expiries> {
        self.period.as_deref()?.expiries
    }

    /// The time for which a silent holder keeps its lock: the granted session timeout, or else the lease.
    pub fn lease_ns(&self) -> Option<f64> {
        if let Some(session) = self.session_timeout {
            return Some(session.granted_us as f64 * 1e3);
        }
        let lease = &self.head.options.lock["lease"];
        let lease = lease.as_str().or_else(|| lease["renewed"].as_str())?;
        duration::read(lease).filter(|_| self.leased != Some(false)).map(|(nanos, _)| nanos)
    }

    /// Whether all nodes of its job have asked for a tick before the lease of the first can end.
    pub(crate) fn asks_within_lease(&self) -> bool {
        let usual = || Some(SKEW_SHARE * self.period.as_deref()?.period_us as f64 * 1e3);
        let skew_ns = self.head.skew_ns().or_else(usual);
        self.head.waits_for_ticks()
            && skew_ns.zip(self.lease_ns()).is_some_and(|(skew, lease)| skew < lease)
    }

    /// Whether rebuilds delayed most of its late reads, and the queues behind them emptied again.
    pub fn is_late_by_expiries(&self) -> bool {
        let late = 1.0 - self.slo_attainment().unwrap_or(1.0);
        let complete = self.period.as_deref().filter(|period| !period.incomplete);
        complete.and_then(|it| it.expiries).is_some_and(|it| it.late_share >= late / 2.0)
    }
}
