//! Decides which lock a run of `lockbench choose` recommends.
//!
//! A candidate *qualifies* if it meets the SLO at the user's load (`speed`) and passes every gate.
//! A measured failure rules it out. Missing data does not, but does not let it qualify either. If
//! none qualifies, a lock that missed the SLO only because of this host is still the answer, with
//! that reservation, unless it also missed it on the part of the keys that the host carries. A
//! candidate without a lock needs no server, and so wins if it qualifies and the scenario lists it.
//!
//! `medians` says whether one lock is faster than another, `cold_servers` when a JVM must be warmed up
//! to tell, `remedies` whether other settings let a lock qualify, and `gate/scope.rs` which cells decide a gate. `report/choice/` puts the result into words.

pub mod cold_servers;
pub mod medians;
pub mod remedies;
#[cfg(any(test, feature = "samples"))]
pub mod sample;

pub mod speed;
#[cfg(test)]
mod tests;

use itertools::Itertools as _;

use crate::choice::medians::Median;
use crate::gate::unmet::shortfalls;
use crate::run::choice::{Assessment, Choice, Remedy, Shortfall, Speed};
use crate::run::scenario::choice::{ChoiceSettings, ChoiceTest, Deployment, NO_DOUBLE_GRANTS};
use crate::run::{CellResult, GateOutcome, RunResult};

/// Recomputes the choice of `run` from its cells and gates, if it is a run of `lockbench choose`.
pub fn attach(run: &mut RunResult) {
    let Some(settings) = run.scenario.choose.as_ref() else { return };
    let assess = |deployment| assess(run, settings, deployment);
    let candidates = settings.candidates.iter().map(assess).collect_vec();

    let pick = |tolerant| best(run, eligible(&candidates, settings, tolerant));
    let recommended = pick(false);
    let if_second_holder_is_tolerable = if settings.has_gates { None } else { pick(true) };
    let skipped_gates = settings.skipped_gates.clone();
    let remedies = tuned(run, settings);
    let choice =
        Choice { recommended, if_second_holder_is_tolerable, candidates, remedies, skipped_gates };
    run.choice = Some(choice);
}

/// The cell in which `strategy` takes `test`.
pub fn cell_of<'r>(run: &'r RunResult, strategy: &str, test: ChoiceTest) -> Option<&'r CellResult> {
    run.tests_of(strategy).into_iter().find(|cell| cell.head.options.choose == Some(test))
}

/// The median response time of `strategy` at the user's load. That of a job is its wait for a tick,
/// and says nothing about its lock.
pub fn median(run: &RunResult, strategy: &str) -> Option<Median> {
    let cell = cell_of(run, strategy, ChoiceTest::Load)?;
    if cell.head.waits_for_ticks() { None } else { Median::of(cell) }
}

/// The candidates that may be recommended: those that pass every gate, or with
/// `tolerates_second_holder` every other gate.
fn eligible<'c>(
    candidates: &'c [Assessment],
    settings: &ChoiceSettings,
    tolerates_second_holder: bool,
) -> Vec<&'c Assessment> {
    let listed = candidates.iter().filter(|it| settings.may_recommend(&it.strategy));
    let passing = listed.filter(|it| obstacles(it, tolerates_second_holder).next().is_none());
    let passing = passing.filter(|it| it.with_fewer_keys != Some(Speed::Missed));
    let passing = passing.filter(|it| !matches!(it.at_load, Speed::Missed | Speed::Unknown));

    // A move is work, so a present lock that meets every requirement has no rival.
    let stays = |it: &&Assessment| {
        Some(&it.strategy) == settings.present.as_ref() && it.at_load.outcome() == GateOutcome::Pass
    };
    passing.clone().find(stays).map_or_else(|| passing.collect(), |present| vec![present])
}

/// The shortfalls of `candidate`, less its double grants if the user `tolerates_second_holder`.
fn obstacles(
    candidate: &Assessment,
    tolerates_second_holder: bool,
) -> impl Iterator<Item = &Shortfall> {
    let is_tolerated = move |it: &Shortfall| tolerates_second_holder && it.rule == NO_DOUBLE_GRANTS;
    candidate.shortfalls.iter().filter(move |it| !is_tolerated(it))
}

/// Those of `candidates` between which only speed decides: of the ones whose SLO is least in doubt, those
/// with the fewest servers.
fn finalists(candidates: Vec<&Assessment>) -> Vec<&Assessment> {
    candidates.into_iter().min_set_by_key(|it| {
        let doubts = (it.at_load != Speed::Met, it.with_fewer_keys != Some(Speed::Met));
        (doubts, it.servers)
    })
}

/// The one of `candidates` with the fewest servers, and then the fastest. A lock that misses the
/// SLO at twice the load counts as slower than one that does not. Of locks that are not clearly
/// slower than another, the first wins, so that noise does not change the answer.
fn best(run: &RunResult, candidates: Vec<&Assessment>) -> Option<String> {
    if run.partial || !run.trusted {
        return None;
    }

    let cheapest = finalists(candidates)
        .into_iter()
        .min_set_by_key(|it| it.at_twice_the_load == Speed::Missed);
    let medians = cheapest.iter().filter_map(|it| median(run, &it.strategy)).collect_vec();
    let has_faster_rival = |candidate: &Assessment| match median(run, &candidate.strategy) {
        Some(own) => medians.iter().any(|other| own.is_clearly_above(*other)),
        None => !medians.is_empty(),
    };
    cheapest.into_iter().find(|it| !has_faster_rival(it)).map(|it| it.strategy.clone())
}

/// How each candidate that was tuned did.
fn tuned(run: &RunResult, settings: &ChoiceSettings) -> Vec<Remedy> {
    let remedy = |candidate: &Deployment| {
        let tuned = candidate.tuned();
        let changes = run.cells_of(&tuned.strategy).next()?.head.options.tuning.clone();
        let result = assess(run, settings, &tuned);
        Some(Remedy { strategy: candidate.strategy.clone(), settings: changes, result })
    };
    settings.candidates.iter().filter_map(remedy).collect()
}

fn assess(run: &RunResult, settings: &ChoiceSettings, deployment: &Deployment) -> Assessment {
    let speed_in = |test| {
        let cell = cell_of(run, &deployment.strategy, test);
        cell.map_or(Speed::Unknown, |cell| speed::of(run, cell, settings))
    };
    let at_load = speed_in(ChoiceTest::Load);
    let with_fewer_keys = match at_load {
        Speed::NotMeasuredHere => speed::with_fewer_keys(run, &deployment.strategy, settings),
        _ => None,
    };

    let shortfalls = run.gates.iter().flat_map(|gate| shortfalls(run, gate, &deployment.strategy));
    // The tests with a held key supply the contention that the user's load may lack.
    let shortfalls = shortfalls.filter(|it| it.outcome.fails_run()).collect_vec();
    Assessment {
        strategy: deployment.strategy.clone(),
        outcome: shortfalls.iter().map(|it| it.outcome).fold(at_load.outcome(), GateOutcome::max),
        servers: deployment.servers(),
        at_load,
        at_twice_the_load: speed_in(ChoiceTest::TwiceTheLoad),
        with_fewer_keys: with_fewer_keys.map(|(_, speed)| speed),
        shortfalls,
    }
}
