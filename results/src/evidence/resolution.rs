//! What a metric cannot show, because it was observed too coarsely.

use std::ops::RangeInclusive;

use text::message::text;

use crate::evidence::need::{Gap, Need};
use crate::evidence::question::Question;
use crate::metrics::latency::nanos;
use crate::metrics::over_time::growth::{Bounds, Doubt, GrowthGate};
use crate::metrics::over_time::stalls;
use crate::run::CellResult;
use crate::run::latency::Latency;
use crate::run::metric::Metric;
use crate::run::queries::serving::REQUESTS;
use crate::run::wording::duration;

/// A comparison takes a smaller share of timeouts as this one, so fewer requests cannot change it.
pub(crate) const COMPARED_SHARE_MIN: f64 = 0.001;

/// The values that cannot be told from the measured `value`.
pub(super) fn gap(question: Question<'_>, value: f64) -> Option<Gap> {
    match question.metric {
        Metric::Growth(gate) => of_growth(question, gate),
        Metric::Capacity => question.search?.found.at_least.then(|| {
            let why = text!("gate-limited-by-setup", rate = question.show(value));
            coarse(value..=f64::INFINITY, why)
        }),
        Metric::TimeoutShare | Metric::ErrorShare => of_unfinished(question, value),
        _ if question.limit.is_none() => None,
        Metric::Stall => of_stall(question.cell, value),
        Metric::Outage => of_outage(question, value),
        Metric::SloAttainment | Metric::Goodput => {
            let why = too_few_requests(question.cell, 1.0 - question.limit?)?;
            Some(coarse(question.or_worse(value), question.in_doubt(value, &why)))
        }
        // These do not have this need. They are listed so that a new metric gets its own arm.
        Metric::Violations
        | Metric::Kind(_)
        | Metric::BrokenTrials(_)
        | Metric::Damage
        | Metric::Throughput
        | Metric::Latency(..)
        | Metric::CostCommands
        | Metric::DoubleGrants
        | Metric::RoundTrips
        | Metric::Served
        | Metric::MissedTicks
        | Metric::NewDefects => None,
    }
}

const fn coarse(possible: RangeInclusive<f64>, why: String) -> Gap {
    Gap { need: Need::Resolution, possible, why }
}

/// Says how many requests it takes to confirm that at most the share `allowed` is late, if `cell` had
/// fewer. No number confirms a share of 0, so such a rule is about the requests of the run alone.
pub(super) fn too_few_requests(cell: &CellResult, allowed: f64) -> Option<String> {
    let count = cell.trial_total(REQUESTS).or(cell.outcomes.map(|it| it.total()))?;
    let needed = allowed.recip().round();
    (allowed > 0.0 && (count as f64) < needed)
        .then(|| text!("metric-too-few-requests", count = format_args!("{needed}")))
}

fn of_growth(question: Question<'_>, gate: GrowthGate) -> Option<Gap> {
    let bounds = question.cell.over_time.as_deref()?.growth.bounds(gate);
    if question.limit.is_none() && bounds.rate().is_some() {
        return None;
    }

    let Bounds { least, most, doubt } = bounds;
    let why = doubt.unwrap_or(Doubt::NotSampled).text();
    Some(match most {
        Some(most) => coarse(least..=most, text!("growth-up-to", what = question.show(most), why)),
        None => coarse(least..=f64::INFINITY, why),
    })
}

fn of_stall(cell: &CellResult, value: f64) -> Option<Gap> {
    let (unseen, why) = if cell.stalls()?.longest_wait.is_some() {
        let count = duration(stalls::RESOLUTION as f64 / 1e3);
        (stalls::RESOLUTION, text!("metric-stall-resolution", count))
    } else {
        let handoff = cell.hand_over_us.and_then(|it| it.p50).map(nanos);
        let reported = stalls::reported_from(handoff, cell.host_cpu_percent);
        (reported, text!("metric-stall-earlier-version"))
    };

    let unseen_us = (unseen as f64 / 1e3).next_down();
    (value < unseen_us).then(|| coarse(value..=unseen_us, why))
}

/// Only an acquisition shows that the lock is available, and there is none while nobody asks.
fn of_outage(question: Question<'_>, value: f64) -> Option<Gap> {
    let first_us = question.cell.impact?.first_acquisition_us? as f64;
    (value < first_us).then(|| {
        let why = text!("metric-outage-unobserved", count = duration(first_us));
        coarse(value..=first_us, question.in_doubt(value, &why))
    })
}

/// A request that was unfinished, or that a saturated generator never started, could still have timed out or
/// failed.
fn of_unfinished(question: Question<'_>, value: f64) -> Option<Gap> {
    let cell = question.cell;
    let begun = cell.outcomes?.total();
    let offered = Latency::saturation(cell).and_then(|_| cell.trial_total(REQUESTS));
    let count = cell.unfinished().saturating_add(offered.unwrap_or(0).saturating_sub(begun));

    let share = count as f64 / begun.max(1) as f64;
    let least = if question.limit.is_some() { 0.0 } else { COMPARED_SHARE_MIN };
    (share > least).then(|| {
        let why = text!("metric-operations-unfinished", count);
        coarse(value..=(value + share).min(1.0).max(value), question.in_doubt(value, &why))
    })
}
