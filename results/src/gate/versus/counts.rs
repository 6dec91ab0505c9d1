//! Compares round trips and commands per uncontended acquisition with a base. These counts do not
//! depend on the machine, so a single measurement is conclusive.

use itertools::Itertools as _;
use text::message::text;

use crate::comparison::Figure;
use crate::gate::versus::sides::Pair;
use crate::run::CellResult;
use crate::run::changes::{RuleChange, Ruling};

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
    if pair.base.head.options.workload != pair.candidate.head.options.workload {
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

/// The count `figure` of `cell`, or why one measurement of it is not exact.
fn count(figure: &Figure, cell: &CellResult) -> Result<f64, String> {
    let value = if cell.head.is_application() {
        // Its requests are counted one by one, and only a background job can disturb that.
        let counts = cell.per_trial.get(figure.name).into_iter().flatten();
        counts.copied().all_equal_value().ok().flatten()
    } else {
        check_undisturbed(cell)?;
        figure.metric.measure(cell)
    };

    if let Some(why) = figure.distrust(cell) {
        return Err(why);
    }
    value.ok_or_else(|| text!("gate-count-not-measured"))
}

/// Fails unless the lock of `cell` ran long enough, and without faults, contention or errors.
fn check_undisturbed(cell: &CellResult) -> Result<(), String> {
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
    if cell.head.has_fault() || disturbances.iter().any(|count| *count != 0) {
        return Err(text!("gate-count-contended"));
    }

    let workers: f64 = ["instances", "workers"]
        .iter()
        .map(|key| cell.head.options.clients[key].as_f64().unwrap_or(1.0))
        .product();
    if (outcomes.granted as f64) < PER_WORKER * workers * f64::from(cell.trials) {
        return Err(text!("gate-count-too-short"));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use crate::gate::Gate;
    use crate::gate::versus::Baselines;
    use crate::run::sample::run;
    use crate::run::{GateOutcome, HandOvers, RunResult};

    fn uncontended(name: &str, round_trips: f64) -> RunResult {
        let mut run = RunResult { run: name.to_owned(), trusted: true, partial: false, ..run() };
        run.scenario.keys["trials"] = 3.into();
        run.cells.truncate(1);
        let cell = &mut run.cells[0];
        cell.round_trips_per_grant = Some(round_trips);
        cell.outcomes.as_mut().unwrap().denied = 0;
        cell.hand_overs = Some(HandOvers { to_waiter: 0, barged: 0, idle: 12_000, overlapped: 0 });
        run
    }

    #[test]
    fn a_rise_between_the_limit_and_the_counting_error_has_no_data() {
        let baselines = Baselines::from([("main".to_owned(), Ok(uncontended("earlier", 2.0)))]);
        let gate = Gate::parse("cost.round-trips +1% versus baseline main").unwrap();
        let outcome = |count| gate.evaluate(&uncontended("later", count), &baselines).outcome;
        assert_eq!(
            [2.01, 2.03, 2.05].map(outcome),
            [GateOutcome::Pass, GateOutcome::NoData, GateOutcome::Fail]
        );
    }
}
