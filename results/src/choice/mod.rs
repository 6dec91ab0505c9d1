//! Decides which lock a run of `lockbench choose` recommends.
//!
//! A candidate *qualifies* if it meets the SLO at the user's load (`speed`) and passes every gate.
//! A measured failure rules it out. Missing data does not, but does not let it qualify either. If
//! none qualifies, a lock that missed the SLO only because of this host is still the answer, with
//! that reservation.
//!
//! `gate/scope.rs` says which cells decide a gate, and `report/choice/` puts the result into words.

#[cfg(test)]
pub(crate) mod sample;
mod speed;
#[cfg(test)]
mod tests;

use itertools::Itertools as _;

use crate::gate::Gate;
use crate::run::choice::{Assessment, Choice, Shortfall, Speed};
use crate::run::extension::choice::{ChoiceSettings, ChoiceTest, Deployment, NO_DOUBLE_GRANTS};
use crate::run::extension::keyed::Extension as _;
use crate::run::metric::Latency;
use crate::run::{CellResult, GateOutcome, GateResult, RunResult};
use crate::text::message::text;

/// Recomputes the choice of `run` from its cells and gates, if it is a run of `lockbench choose`.
pub(crate) fn attach(run: &mut RunResult) {
    let Some(settings) = ChoiceSettings::of(&run.scenario) else { return };
    let assess = |deployment| assess(run, &settings, deployment);
    let candidates = settings.candidates.iter().map(assess).collect_vec();

    let qualifying = candidates.iter().filter(|it| it.shortfalls.is_empty());
    let tolerable = candidates.iter().filter(|it| {
        !settings.has_gates && it.shortfalls.iter().all(|it| it.rule == NO_DOUBLE_GRANTS)
    });
    let choice = Choice {
        recommended: best(run, qualifying),
        if_second_holder_is_tolerable: best(run, tolerable),
        candidates,
    };
    Choice::set(&mut run.environment, &choice);
}

/// The cell in which `strategy` takes `test`.
pub(crate) fn cell_of<'r>(
    run: &'r RunResult,
    strategy: &str,
    test: ChoiceTest,
) -> Option<&'r CellResult> {
    let mut own = run.cells.iter().filter(|cell| cell.head.strategy_label() == strategy);
    own.find(|cell| ChoiceTest::of_cell(&cell.head) == Some(test))
}

/// The median response time of `strategy` at the user's load.
pub(crate) fn median_us(run: &RunResult, strategy: &str) -> Option<f64> {
    Latency::Response.of(cell_of(run, strategy, ChoiceTest::Load)?)?.p50
}

/// The one of `candidates`, which pass the gates, with the fewest servers, and then the fastest. A
/// lock that misses the SLO at twice the load counts as slower than one that does not.
fn best<'a>(run: &RunResult, candidates: impl Iterator<Item = &'a Assessment>) -> Option<String> {
    if run.partial || !run.trusted {
        return None;
    }

    let candidates =
        candidates.filter(|it| matches!(it.at_load, Speed::Met | Speed::NotMeasuredHere));
    let cost = |it: &Assessment| {
        (it.at_load != Speed::Met, it.servers, it.at_twice_the_load == Speed::Missed)
    };
    let median = |it: &Assessment| median_us(run, &it.strategy).unwrap_or(f64::INFINITY);
    let best = candidates.min_by(|one, other| {
        cost(one).cmp(&cost(other)).then(median(one).total_cmp(&median(other)))
    });
    best.map(|it| it.strategy.clone())
}

fn assess(run: &RunResult, settings: &ChoiceSettings, deployment: &Deployment) -> Assessment {
    let speed_in = |test| {
        let cell = cell_of(run, &deployment.strategy, test);
        cell.map_or(Speed::Unknown, |cell| speed::of(cell, settings))
    };
    let at_load = speed_in(ChoiceTest::Load);
    let by_speed = match at_load {
        Speed::Met => GateOutcome::Pass,
        Speed::Missed => GateOutcome::Fail,
        Speed::NotMeasuredHere | Speed::Unknown => GateOutcome::NoData,
    };

    let shortfalls = run.gates.iter().flat_map(|gate| shortfalls(run, gate, deployment));
    let shortfalls = shortfalls.collect_vec();
    Assessment {
        strategy: deployment.strategy.clone(),
        outcome: shortfalls.iter().map(|it| it.outcome).fold(by_speed, GateOutcome::max),
        servers: deployment.servers(),
        at_load,
        at_twice_the_load: speed_in(ChoiceTest::TwiceTheLoad),
        shortfalls,
    }
}

/// The cells of `deployment` that do not pass `gate`, or that it needs and that could not run.
fn shortfalls(run: &RunResult, gate: &GateResult, deployment: &Deployment) -> Vec<Shortfall> {
    let Ok(rule) = Gate::parse(&gate.rule) else { return Vec::new() };
    let own = run.cells.iter().filter(|cell| cell.head.strategy_label() == deployment.strategy);
    let concerned = own.filter(|cell| rule.concerns(&cell.head)).collect_vec();
    let has_other_evidence = concerned.iter().any(|cell| cell.head.applicable);

    let of_cell = |cell: &&CellResult| {
        let shortfall = |outcome, measured| Shortfall {
            rule: gate.rule.clone(),
            cell: cell.head.id.clone(),
            outcome,
            measured,
        };
        if cell.head.applicable {
            let detail = gate.details.iter().find(|detail| detail.cell == cell.head.id)?;
            return Some(shortfall(detail.outcome, detail.measured.clone()));
        }

        if has_other_evidence && ChoiceTest::of_cell(&cell.head)?.is_optional(deployment) {
            return None;
        }
        let reason = cell.head.reason.clone().unwrap_or_else(|| text!("gate-not-measured"));
        Some(shortfall(GateOutcome::NoData, reason))
    };
    concerned.iter().filter_map(of_cell).collect()
}
