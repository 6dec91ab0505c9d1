//! Tries remedies after the trials of a run: on each cell that needs one if `--advise` is given, and at
//! a target rate that a capacity search could not size.
//!
//! Each `experiment` is a small run in a folder of this one, on the same servers where it can be. Its
//! cells are the unchanged one, and one for each of the `offers`, to which `changes` applies it.
//! `results::internal::advice` chooses the trials and compares them, and `store::experiments` adds the
//! outcome to the run. An experiment changes no result, gate or exit code of the run itself.

mod changes;
mod experiment;
mod offers;

use std::time::Duration;

use plan::{Cell, Plan};
use results::advice::rounds::ROUNDS_MAX;
use results::advice::{goal_of, open_target};
use results::run::RunResult;
use results::run::advice::Goal;
use results::run::capacity::{ProbeSpec, Stage};
use system::failure::Failure;
use trials::store::run_directory::RUN_FILE;

use self::experiment::{Ending, Experiment};
use crate::planning::ceilings::allows;
use crate::run::capacity::probes;
use crate::run::environment::Environment;
use crate::run::judging::Ledger;
use crate::run::trials::Trials;

/// The longest warm-up of a server or a driver that is started for a remedy. A cold one can only make
/// the remedy look worse.
const SERVER_WARMUP_MAX: Duration = Duration::from_secs(15);

/// Runs the experiments that the results in `ledger` call for, until one is stopped.
pub(super) async fn run(
    trials: &mut Trials<'_>,
    ledger: &mut Ledger<'_>,
    environment: &Environment,
) -> Result<(), Failure> {
    let plan = trials.plan;
    let has_target = plan.effective.capacity.is_some();
    if !has_target && !plan.effective.invocation.advise {
        return Ok(());
    }

    let run = ledger.save(&trials.directory.path().join(RUN_FILE))?;
    for (index, cell) in plan.cells.iter().enumerate() {
        if trials.signals.exit().is_some() {
            break;
        }
        let Some(own) = plan_for(plan, cell, &run)? else { continue };

        let experiment = Experiment::open(trials, own, index)?;
        if let Ending::Stopped(why) = Box::pin(experiment.run(trials, environment)).await? {
            ledger.warn(vec![why.into()]);
            break;
        }
    }
    Ok(())
}

/// The plan of the experiment on `cell`, so far without remedies; `None` if `run` shows no need for one.
fn plan_for(plan: &Plan, cell: &Cell, run: &RunResult) -> Result<Option<Plan>, Failure> {
    let mut own = Plan {
        cells: vec![cell.clone()],
        controls: Vec::new(),
        backends: plan.backends_of(cell).clone(),
        trials: ROUNDS_MAX,
        repeat: None,
        server_warmup: plan.server_warmup.min(SERVER_WARMUP_MAX),
        gates: Vec::new(),
        left_out: None,
        warnings: Vec::new(),
        ..plan.clone()
    };
    own.effective.invocation.advise = false;
    own.effective.capacity = None;

    let goal = if let Some(settings) = plan.effective.capacity.as_ref() {
        let Some(rate) = open_target(run, &cell.head.id) else { return Ok(None) };
        let workers = cell.clients.total();
        let probe = ProbeSpec { stage: Stage::Target, rate, keys: 0, workers };
        let (at_target, timing) = probes::cell_at(cell, settings, probe, None)?;
        if !allows(plan, &at_target) {
            return Ok(None);
        }

        own.cells = vec![Cell { measure: None, ..at_target.saved }];
        own.warmup = timing.warmup;
        own.measure = timing.measure;
        Some(Goal::SloAttainment)
    } else {
        run.cells.iter().find(|result| result.head.id == cell.head.id).and_then(goal_of)
    };

    Ok(goal.map(|goal| {
        own.effective.goal = Some(goal);
        own.cells[0].head.swept = Some("unchanged".to_owned());
        own
    }))
}
