//! Suggests a lease from the holds of a capacity search. A probe is one trial of the search.

use std::time::Duration;

use crate::capacity::demand::{Demand, micros};
use crate::capacity::probe::Probe;
use crate::capacity::scope::round;
use crate::capacity::settings::{Lease, Settings, Shape};
use crate::run::capacity::{LeaseAdvice, Outlasting};
use crate::run::cell::CellHead;
use crate::text::duration;

/// A suggested lease is a multiple of this, in microseconds.
const LEASE_STEP_US: f64 = 1e5;
/// A fixed lease covers this share of a distribution of work, whose tail the probes are too short
/// to reach.
const COVERED: f64 = 0.999_999;

/// Suggests a lease that outlasts the holds and the client pause of `settings`; `None` if the lock
/// has no lease.
pub(super) fn suggest(
    probes: &[Probe],
    settings: &Settings,
    shape: &Shape,
    head: &CellHead,
) -> Option<LeaseAdvice> {
    let longest_hold_us = probes.iter().map(|probe| probe.longest_hold_us).reduce(f64::max)?;
    let pause_us = settings.pause_us;
    let demand = Demand::of(head);
    let lease = shape.lease?;
    let needed = match lease {
        Lease::Fixed => longest_hold_us.max(tail_us(&demand)) + pause_us,
        // A pause can start just before a renewal, with two thirds of the lease left.
        Lease::Renewed => 1.5 * pause_us,
    };

    let lease_us = ((needed / LEASE_STEP_US).floor() + 1.0) * LEASE_STEP_US;
    let can_outlast = lease == Lease::Fixed && demand.work_varies();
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
    let (nanos, _) = duration::read(head.options["lock"]["lease"].as_str()?)?;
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
