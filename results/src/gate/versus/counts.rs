//! Compares round trips and commands per uncontended acquisition with a base. These counts do not
//! depend on the machine, so a single measurement is conclusive.

use crate::comparison::Figure;
use crate::gate::versus::sides::Pair;
use crate::run::CellResult;
use crate::run::extension::changes::{RuleChange, Ruling};
use crate::text::message::text;

/// The counting error, in percent, caused by operations that straddle the window's edges and by
/// keep-alives.
const RESOLUTION: f64 = 2.0;
/// The acquisitions that each worker needs in each trial to keep the error within `RESOLUTION`.
const PER_WORKER: f64 = 100.0 / RESOLUTION;

/// Decides whether the count `figure` of the candidate in `pair` exceeds that of its base by more
/// than `allowance` percent, and returns the measured change. The error says
/// why a single measurement is not conclusive.
pub(super) fn decide(
    figure: &Figure,
    allowance: f64,
    pair: &Pair<'_>,
) -> Result<RuleChange, String> {
    if !figure.is_count() {
        return Err(text!("gate-not-a-count"));
    }
    if pair.base.head.options["workload"] != pair.candidate.head.options["workload"] {
        return Err(text!("gate-workloads-differ"));
    }

    let base = count(figure, pair.base)?;
    let candidate = count(figure, pair.candidate)?;
    let limit = 1.0 + allowance / 100.0;
    if candidate > base * limit && candidate <= base * (1.0 + RESOLUTION / 100.0) {
        return Err(text!("gate-count-within-error"));
    }

    Ok(RuleChange {
        ruling: if candidate > base * limit { Ruling::Beyond } else { Ruling::Within },
        values: Some((base, candidate)),
        ratio: Some(candidate / base).filter(|ratio| ratio.is_finite()),
        limit: Some(limit),
        trials: pair.candidate.trials as usize,
        ..RuleChange::default()
    })
}

/// The count `figure` of `cell`. Fails unless the cell ran long enough, and without faults,
/// contention or errors.
fn count(figure: &Figure, cell: &CellResult) -> Result<f64, String> {
    let unmeasured = || text!("gate-count-not-measured");
    let (outcomes, handoffs) = cell.outcomes.zip(cell.hand_overs).ok_or_else(unmeasured)?;

    let disturbances = [
        handoffs.to_waiter,
        handoffs.barged,
        handoffs.overlapped,
        outcomes.denied,
        outcomes.error,
        outcomes.unknown,
    ];
    if cell.head.fault != "none" || disturbances.iter().any(|count| *count != 0) {
        return Err(text!("gate-count-contended"));
    }

    let workers: f64 = ["instances", "workers"]
        .iter()
        .map(|key| cell.head.options["clients"][key].as_f64().unwrap_or(1.0))
        .product();
    if (outcomes.granted as f64) < PER_WORKER * workers * f64::from(cell.trials) {
        return Err(text!("gate-count-too-short"));
    }

    if let Some(why) = figure.distrust(cell) {
        return Err(why);
    }
    figure.metric.measure(cell).ok_or_else(unmeasured)
}
