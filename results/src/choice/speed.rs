//! Whether a cell meets the SLO of a choice, which may differ from the SLO that its trials were
//! checked against.

use crate::gate::scope::setup_limit;
use crate::metrics::bottleneck::Bottleneck;
use crate::run::CellResult;
use crate::run::choice::Speed;
use crate::run::extension::choice::ChoiceSettings;
use crate::stats::percentiles::{Percentile, Percentiles};

/// Limits that differ by less are the same, in microseconds.
const ROUNDING_US: f64 = 0.5;

/// Bounds on a number of requests, or on their share.
#[derive(Clone, Copy)]
struct Bounds {
    least: f64,
    most: f64,
}

pub(super) fn of(cell: &CellResult, settings: &ChoiceSettings) -> Speed {
    let rank = settings.rank();
    let Some(late) = late_share(cell, settings.slo_us) else { return Speed::Unknown };

    if !rank.is_missed_by(late.least) {
        let is_met = !rank.is_missed_by(late.most) && cell.can_confirm_slo(rank);
        return if is_met { Speed::Met } else { Speed::Unknown };
    }
    match setup_limit(cell) {
        None => Speed::Missed,
        Some(Bottleneck::HostCpu | Bottleneck::Generator) => Speed::NotMeasuredHere,
        Some(_) => Speed::Unknown,
    }
}

/// The share of the requests of `cell` that were not served within `limit_us`. It is exact for the
/// limit that the trials were checked against. For another, the saved percentiles give bounds.
fn late_share(cell: &CellResult, limit_us: f64) -> Option<Bounds> {
    let checked_us = cell.account()?.evidence.slo_us?;
    let checked = 1.0 - cell.slo_attainment()?;
    if (limit_us - checked_us).abs() < ROUNDING_US {
        return Some(Bounds { least: checked, most: checked });
    }

    let outcomes = cell.outcomes?;
    let responses = cell.response_us?;
    let all = outcomes.total().max(1) as f64;
    let unserved = all - outcomes.granted.saturating_add(cell.rejected()) as f64;

    // A rate limiter serves a request by denying it.
    let denials = responses.denied.filter(|_| cell.timeouts() == 0);
    let mut late = Bounds { least: unserved, most: unserved };
    for served in [responses.granted, responses.refused, denials].iter().flatten() {
        let slow = slower_than(served, limit_us);
        late.least += slow.least;
        late.most += slow.most;
    }

    // A stricter limit is missed by at least as many requests, and a looser one by at most as many.
    if limit_us < checked_us {
        Some(Bounds { least: checked.max(late.least / all), most: checked.max(late.most / all) })
    } else {
        Some(Bounds { least: checked.min(late.least / all), most: checked.min(late.most / all) })
    }
}

/// How many of the samples of `latency` exceed `limit_us`.
fn slower_than(latency: &Percentiles, limit_us: f64) -> Bounds {
    let count = latency.count as f64;
    let mut slow = Bounds { least: 0.0, most: count };
    for percentile in Percentile::ALL {
        let Some(value_us) = latency.at(percentile) else { continue };
        let beyond = if percentile == Percentile::Max { 0.0 } else { percentile.beyond() };
        let above = (count * beyond).floor();

        if value_us > limit_us {
            slow.least = slow.least.max(above + 1.0);
        } else {
            slow.most = slow.most.min(above);
        }
    }
    slow
}
