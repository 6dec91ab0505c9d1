//! `lockbench run`: plans a scenario and executes it.

use anyhow::{Context, anyhow};
use applications::preflight;
use plan::{Cell, Plan};
use reports::model::View;
use results::run::scenario::Invocation;
use system::exit::Exit;
use system::failure::Failure;
use system::signals::Signals;
use system::terminal;
use tokio::runtime::Builder;
use tokio::task::JoinSet;
use trials::fleet::broker::BrokerArgs;
use trials::store::saved_run::SavedRun;
use trials::trial::progress::Loudness;
use trials::trial::schedule;

use crate::cli::arguments::{RunArgs, RunOptions};
use crate::cli::flags::Launch;
use crate::cli::usage::{Misuse, check_statements, read_to_run, variable};
use crate::cli::worktree::{BASE, Worktree};
use crate::cli::{audits, git};
use crate::planning::{second_look, selection};
use crate::run::audits::Audits;
use crate::run::distribute::distribute;
use crate::run::execute::{Order, execute};
use crate::run::gates::Gates;
use crate::run::limits::respect_ceilings;
use crate::scenario::syntax::diagnostic::Source;
use crate::scenario::syntax::secrets;

/// Runs a scenario.
pub(crate) fn run(flags: &RunArgs, view: View, launch: &Launch) -> anyhow::Result<Exit> {
    let args = &flags.options;
    if flags.trace_wire && launch.hosts.count.is_some() {
        return Err(Misuse(
            "--trace-wire cannot be used with --hosts: load hosts do not record their traffic; \
             run the scenario on one machine"
                .to_owned(),
        )
        .into());
    }

    // Planning reads files that may be in the worktree.
    let base = flags.base.as_deref().map(Worktree::add).transpose()?;
    let (mut plan, source) =
        read_to_run(&args.scenario, &variable, args.resume.as_deref(), flags.trace_wire)?;
    if let Some(Worktree { commit, .. }) = &base {
        check_base_is_used(&plan, &source)?;
        plan.effective.invocation.base = Some(commit.clone());
    }
    plan.effective.invocation.advise = flags.advise;
    if let Some(trial) = args.trial {
        check_trial_number(&plan, trial)?;
    }
    if let Some(pattern) = asked_for(args) {
        selection::select(&mut plan, &pattern).map_err(Misuse)?;
    }
    if let Some(trial) = args.trial {
        schedule::keep_one(&mut plan, trial);
    }
    if flags.no_audit {
        audits::check_none_needed(&plan, &source)?;
    } else if base.is_some() {
        audits::add_gate(&mut plan, &source)?;
    }

    start(plan, &source, args, flags.details.of(view), launch)
}

/// Rejects `--base` if nothing in the scenario refers to its checkout.
fn check_base_is_used(plan: &Plan, source: &Source) -> Result<(), Misuse> {
    let in_command = |cell: &Cell| cell.head.options.strategy.to_string().contains(BASE);
    if plan.cells.iter().any(in_command) || source.text.contains(&format!("{BASE}/")) {
        return Ok(());
    }
    Err(Misuse(format!(
        "{}: nothing uses the checkout of --base; add a variant that runs it, as in \
         `base: {{ strategies: [external: {{ command: [{BASE}/my-lock/run] }}] }}`",
        source.file
    )))
}

/// Runs `plan`, after checking that its baseline runs exist and that it stays within the load
/// limits (ceilings) of external servers.
pub(super) fn start(
    mut plan: Plan,
    source: &Source,
    args: &RunOptions,
    view: View,
    launch: &Launch,
) -> anyhow::Result<Exit> {
    if let Some(what) = plan.executes()
        && !launch.exec.allowed
    {
        return Err(Misuse(format!(
            "{}: {what}; pass --allow-exec if you trust this scenario",
            source.file
        ))
        .into());
    }
    Gates::read(plan.gates.iter().map(String::as_str))?.must_have_baselines()?;
    check_resumed_hosts(args, launch.hosts.count)?;

    if let Some(hosts) = launch.hosts.count {
        distribute(&mut plan, hosts)?;
    }
    respect_ceilings(&plan, source)?;
    preflight::check_files(&plan).map_err(|error| Misuse(format!("{error:#}")))?;
    check_statements(&plan, source)?;
    let audits = audits::of_gates(&plan, source)?;

    plan.server_warmup = args.server_warmup.map_or(plan.server_warmup, Into::into);
    let scenario = secrets::removed(&source.text);

    // The path of the original is recorded only if the saved copy lacks its secrets.
    let original = args.scenario.to_str().filter(|it| *it != "-" && scenario != source.text);
    plan.effective.invocation = Invocation {
        head: git::head(),
        scenario: original.map(str::to_owned),
        trial: args.trial,
        allow_exec: plan.executes().is_some(),
        flags: launch.broker_flags.clone(),
        ..plan.effective.invocation.clone()
    };

    let order = Order {
        plan: &plan,
        scenario: &scenario,
        out: args.out.as_deref(),
        resume: args.resume.as_deref(),
        metrics: args.metrics_address,
        jobs: launch.jobs.most(),
        loudness: if args.quiet { Loudness::Quiet } else { Loudness::Normal },
        program: std::env::current_exe().context("cannot locate the lockbench executable")?,
    };
    match execute_blocking(order, &audits, view, launch.broker.as_ref()) {
        Ok(exit) => Ok(exit),
        Err(Failure { exit, error }) => {
            terminal::error(&error);
            Ok(exit)
        }
    }
}

/// Rejects `--resume` if the run was started with another number of `hosts`.
fn check_resumed_hosts(args: &RunOptions, hosts: Option<u32>) -> Result<(), Misuse> {
    let Some(saved) = args.resume.as_deref().and_then(|run| SavedRun::open(run).ok()) else {
        return Ok(());
    };
    if saved.hosts() == hosts {
        return Ok(());
    }

    let flags = match saved.hosts() {
        Some(it) => format!("with --hosts {it}"),
        None => "without --hosts".to_owned(),
    };
    Err(Misuse(format!(
        "cannot resume {}: it was started {flags}; resume it the same way",
        saved.path().display()
    )))
}

/// Rejects a trial number that no run of `plan` can reach.
fn check_trial_number(plan: &Plan, trial: u32) -> Result<(), Misuse> {
    let further = if second_look::budget(plan).is_zero() { 0 } else { schedule::TRIALS_MAX };
    let last = plan.trials.max(plan.repeat.unwrap_or_default()).max(further);
    if trial <= last {
        return Ok(());
    }
    Err(Misuse(format!("there is no trial {trial} of this scenario, only 1 to {last}")))
}

/// Executes the run on the current thread, because child processes are killed when the thread that
/// started them ends.
fn execute_blocking(
    order: Order<'_>,
    audits: &Audits,
    view: View,
    broker: Option<&BrokerArgs>,
) -> Result<Exit, Failure> {
    let runtime = Builder::new_current_thread().enable_all().build()?;
    let done = runtime.block_on(async {
        let mut listeners = JoinSet::new();
        let signals = Signals::listen(&mut listeners)?;
        let mut abort = signals.clone();
        tokio::select! {
            done = Box::pin(execute(order, audits, signals, view, broker)) => done,
            exit = abort.abort() => {
                Err(Failure { exit, error: anyhow!("aborted; completed trials are saved") })
            }
        }
    });

    // Do not wait for a running checker: its result is no longer needed.
    runtime.shutdown_background();
    done
}

/// The `--only` pattern of this command, or else that of the run being resumed.
pub(super) fn asked_for(args: &RunOptions) -> Option<String> {
    let of_resumed_run = || {
        // An invalid run directory is reported later, when the run is resumed.
        let run = SavedRun::open(args.resume.as_deref()?).ok()?;
        run.asked_for().map(str::to_owned)
    };
    args.only.clone().or_else(of_resumed_run)
}
