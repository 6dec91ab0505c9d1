//! Whether a cell met an SLO. Reports, causes and choices all ask here.

use std::time::Duration;

use text::duration;
use text::message::text;

use crate::evidence::{events, resolution};
use crate::run::{CellResult, GateOutcome, RunResult};
use crate::stats::percentiles::{Percentile, Percentiles};

/// The acquire timeout of a scenario that states neither one nor a longer SLO.
pub const DEFAULT_ACQUIRE_TIMEOUT: Duration = Duration::from_millis(500);

/// The acquire timeout of a scenario that states none. It ends no request that could still meet the `slo`.
pub fn default_acquire_timeout(slo: Option<Duration>) -> Duration {
    DEFAULT_ACQUIRE_TIMEOUT.max(slo.unwrap_or_default())
}

/// Limits that differ by less are the same, in microseconds.
const ROUNDING_US: f64 = 0.5;

/// A limit on a percentile of the response time.
#[derive(Debug, Clone, Copy)]
pub struct Slo {
    /// `None` stands for the limit that the trials were checked against.
    limit_us: Option<f64>,
    percentile: Percentile,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SloOutcome {
    Met,
    Missed,
    /// The cell lacks this evidence.
    Unknown(String),
}

impl SloOutcome {
    pub const fn as_gate(&self) -> GateOutcome {
        match self {
            Self::Met => GateOutcome::Pass,
            Self::Missed => GateOutcome::Fail,
            Self::Unknown(_) => GateOutcome::NoData,
        }
    }
}

/// Bounds on a number of requests, or on their share.
#[derive(Clone, Copy)]
struct Bounds {
    least: f64,
    most: f64,
}

impl Slo {
    /// The SLO of `run`. A choice may apply another than its trials were checked against.
    pub fn of(run: &RunResult) -> Self {
        match run.scenario.choose.as_ref() {
            Some(choice) => Self { limit_us: choice.slo_us, percentile: choice.percentile() },
            None => Self { limit_us: None, percentile: run.scenario.slo_percentile() },
        }
    }

    pub fn outcome(self, cell: &CellResult) -> SloOutcome {
        if let Some(why) = events::misread_capture(cell) {
            return SloOutcome::Unknown(why);
        }
        let Some(late) = late_share(cell, self.limit_us) else {
            return SloOutcome::Unknown(text!("gate-not-measured"));
        };
        if self.percentile.is_missed_by(late.least) {
            return SloOutcome::Missed;
        }
        if self.percentile.is_missed_by(late.most) {
            return SloOutcome::Unknown(text!("metric-other-slo"));
        }

        events::missing_work(cell)
            .or_else(|| events::growing_backlog(cell))
            .or_else(|| resolution::too_few_requests(cell, self.percentile.beyond()))
            .map_or(SloOutcome::Met, SloOutcome::Unknown)
    }
}

impl CellResult {
    /// Whether it missed the SLO that its trials were checked against. Results without that record
    /// are held to p99.
    pub fn missed_own_slo(&self) -> bool {
        let name = self.over_time.as_deref().and_then(|it| it.slo_percentile.as_deref());
        Slo { limit_us: None, percentile: Percentile::of_slo(name) }.outcome(self)
            == SloOutcome::Missed
    }
}

/// The acquire timeout of `cell`, if it ended requests that could still have met the SLO, and those
/// were at least half of what the SLO allows. For a search, that concerns the rate that failed.
pub fn early_timeout(run: &RunResult, cell: &CellResult) -> Option<Duration> {
    let slo = Slo::of(run);
    let account = match run.capacity.iter().find(|search| search.cell == cell.head.id) {
        Some(search) => search.time_account.as_ref()?,
        None if slo.outcome(cell) == SloOutcome::Missed => cell.time_account.as_deref()?,
        None => return None,
    };
    if cell.head.is_application() || cell.head.has_fault() {
        return None;
    }

    let (nanos, _) = duration::read(cell.head.acquire_timeout()?)?;
    let is_early = nanos / 1e3 < slo.limit_us.or(account.evidence.slo_us)?;
    let matters = slo.percentile.is_missed_by(2.0 * account.evidence.timeout_share);
    if is_early && matters { Duration::try_from_secs_f64(nanos / 1e9).ok() } else { None }
}

/// The share of the requests of `cell` that were not served within `limit_us`. It is exact for the
/// limit that the trials were checked against. For another, the saved percentiles give bounds.
fn late_share(cell: &CellResult, limit_us: Option<f64>) -> Option<Bounds> {
    let checked = 1.0 - cell.slo_attainment_or_estimate()?;
    let exact = Some(Bounds { least: checked, most: checked });
    let Some(limit_us) = limit_us else { return exact };

    let checked_us = cell.time_account.as_deref()?.evidence.slo_us?;
    if (limit_us - checked_us).abs() < ROUNDING_US {
        return exact;
    }

    let outcomes = cell.outcomes?;
    let responses = cell.response_us?;
    let all = outcomes.total().max(1) as f64;
    let unserved = match cell.weighted().zip(cell.offered) {
        Some((weighted, offered)) => all * (1.0 - weighted.served_per_second / offered).max(0.0),
        None => all - outcomes.granted.saturating_add(cell.rejected()) as f64,
    };

    // A rate limiter serves a request by denying it.
    let denials = responses.denied.filter(|_| cell.timeouts() == 0);
    let mut late = Bounds { least: unserved, most: unserved };
    for served in [responses.granted, responses.refused, denials].iter().flatten() {
        let slow = slower_than(served, limit_us);
        late.least += slow.least;
        late.most += slow.most;
    }

    // In a captured service, all late requests may be those of its rarest family.
    let rarest = cell.family_requests().and_then(|it| it.sizes().min());
    let least = late.least / all;
    let most = late.most / rarest.map_or(all, |count| count as f64);

    // A stricter limit is missed by at least as many requests, and a looser one by at most as many.
    if limit_us < checked_us {
        Some(Bounds { least: checked.max(least), most: checked.max(most) })
    } else {
        Some(Bounds { least: checked.min(least), most: checked.min(most) })
    }
}

/// How many of the samples of `latency` exceed `limit_us`.
fn slower_than(latency: &Percentiles, limit_us: f64) -> Bounds {
    let count = latency.count as f64;
    let mut slow = Bounds { least: 0.0, most: count };
    for percentile in Percentile::TABULATED {
        let Some(value_us) = latency.at(percentile) else { continue };
        let above = (count * percentile.share_above()).floor();

        if value_us > limit_us {
            slow.least = slow.least.max(above + 1.0);
        } else {
            slow.most = slow.most.min(above);
        }
    }
    slow
}
