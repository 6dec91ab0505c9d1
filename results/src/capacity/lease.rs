//! Suggests a lease from the holds of a capacity search. A probe is one trial of the search.

use std::time::Duration;

use text::duration;

use crate::capacity::demand::{Demand, micros};
use crate::capacity::probe::Probe;
use crate::capacity::scope::round;
use crate::run::capacity::{LeaseAdvice, Outlasting};
use crate::run::cell::CellHead;
use crate::run::scenario::search::{Lease, LeaseTerms, Settings, Shape};

/// A suggested lease is a multiple of this, in microseconds.
const LEASE_STEP_US: f64 = 1e5;
/// The time allowed for late timers and scheduling, in microseconds.
const MARGIN_US: f64 = 1e5;
/// A fixed lease covers this share of a distribution of work, whose tail the probes are too short
/// to reach.
const COVERED: f64 = 0.999_999;

impl LeaseTerms {
    /// The terms of the cell `head`. Releases up to 0.5.0 saved none, and also called some fixed
    /// leases renewed, so only what they call fixed is known.
    pub fn of_cell(head: &CellHead, shape: &Shape) -> Option<Self> {
        head.options
            .lease_terms
            .clone()
            .or_else(|| (shape.lease == Some(Lease::Fixed)).then(Self::default))
    }

    /// The lease that survives a pause at any moment of a hold. All times are in microseconds.
    pub fn lease_us(&self, hold_us: f64, pause_us: f64) -> f64 {
        let silence = pause_us + self.delay_us + MARGIN_US;
        let needed = self.share_left.map_or(hold_us + silence, |share| silence / share);
        let step = self.unit_us.max(LEASE_STEP_US);
        (needed / step).ceil() * step
    }
}

/// Suggests a lease that outlasts the holds and the client pause of `settings`; `None` if the lock
/// has no lease, or its terms are unknown.
pub(super) fn suggest(
    probes: &[Probe],
    settings: &Settings,
    shape: &Shape,
    head: &CellHead,
) -> Option<LeaseAdvice> {
    let longest_hold_us = probes.iter().map(|probe| probe.longest_hold_us).reduce(f64::max)?;
    let pause_us = settings.pause_us;
    let demand = Demand::of(head);
    let terms = LeaseTerms::of_cell(head, shape)?;

    // A lease begins on the server, before the reply with which the measured hold begins.
    let round_trip_us = probes.iter().map(|probe| probe.round_trip_us).fold(0.0, f64::max);
    let hold_us = longest_hold_us.max(tail_us(&demand));
    let lease_us = terms.lease_us(hold_us, pause_us + round_trip_us);

    let can_outlast = terms.share_left.is_none() && demand.work_varies();
    let outlasting = if can_outlast { outlasting(&demand, head, lease_us) } else { None };
    Some(LeaseAdvice { lease_us, longest_hold_us, pause_us, outlasting })
}

/// The longest work that a fixed lease must cover; 0 for a constant, which the probes measured.
fn tail_us(demand: &Demand) -> f64 {
    match demand.logged_work {
        Some(logged) => logged.longest_us as f64,
        None if demand.work_varies() => micros(demand.work_in_hold().quantile(COVERED)),
        None => 0.0,
    }
}

/// The shares of the holds that outlast the lease of the cell `head`, and the suggested one.
fn outlasting(demand: &Demand, head: &CellHead, suggested_us: f64) -> Option<Outlasting> {
    let (nanos, _) = duration::read(head.options.lock["lease"].as_str()?)?;
    let scenario_lease_us = nanos / 1e3;

    let above = |lease_us: f64| {
        let lease = Duration::try_from_secs_f64(lease_us / 1e6).unwrap_or(Duration::MAX);
        round(demand.work_in_hold().share_above(lease))
    };
    let (scenario, suggested) = match demand.logged_work {
        Some(logged) => (logged.outlasting_ppm as f64 / 1e6, 0.0),
        None => (above(scenario_lease_us), above(suggested_us)),
    };
    Some(Outlasting { scenario_lease_us, scenario, suggested })
}
