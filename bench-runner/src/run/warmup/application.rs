//! Starts the application of a trial, and warms up its JVMs.

use std::time::Duration;

use applications::kinds;
use audit::application::unloaded;
use history::injection::property::Property;
use plan::Plan;
use plan::resolved::ResolvedCell;
use strategies::clock::Moment;
use system::failure::Failure;
use text::message::{Message, message, text};
use trials::trial::monitor::stops;
use trials::trial::run_spec;
use trials::trial::spec::TrialSpec;
use trials::trial::stage::{TrialContext, interruptible};

use crate::planning::second_look::compares_request_cost;
use crate::run::jit;

/// Completes the message that says at which point an interrupt stopped the run.
const READY: &str = "the application was ready";

const ROUND: Duration = Duration::from_secs(4);

/// The instances are warm if their compilers use less than this share of a round.
const COMPILER_IDLE: f64 = 0.05;

/// Starts, probes and warms up the application of `job`, if it has one, and returns warnings. The
/// probe needs the taps. If nothing else does, the instances start again without them, because they
/// cost speed.
pub(crate) async fn prepare(
    context: &mut TrialContext<'_>,
    plan: &Plan,
    job: &TrialSpec,
) -> Result<Vec<Message>, Failure> {
    let cell = &*job.cell;
    let applications = &mut context.testbed.applications;
    context.display.counts_requests = cell.application().is_some();

    // Timing needs the taps, so instances that run without them are started again.
    let needs_timing = is_timed(plan, job) && !applications.unloaded.contains_key(&cell.head.id);
    applications.running.take_if(|running| needs_timing && !running.is_tapped);
    let mut warnings = start(context, cell).await?;
    if needs_timing {
        warm(context, plan, job).await?;
        let timing = async { Ok(unloaded::measure(context.testbed, plan, cell).await?) };
        let timed = interruptible(context.signals.clone(), READY, Box::pin(timing)).await?;
        context.testbed.applications.unloaded.insert(cell.head.id.clone(), timed);
    }

    if let Ok(running) = context.testbed.application_mut()
        && running.is_tapped
        && !keeps_taps(plan)
    {
        warnings.extend(running.remove_taps());
        start(context, cell).await?;
    }

    warnings.extend(warm(context, plan, job).await?);
    if compares_request_cost(plan, cell) {
        let timing = async { Ok(unloaded::cost::measure(context.testbed, plan, cell).await?) };
        let cost = interruptible(context.signals.clone(), READY, Box::pin(timing)).await?;
        context.testbed.applications.costs.extend(cost.map(|it| (cell.head.id.clone(), it)));
    }
    Ok(warnings)
}

/// Whether the application of `job` is first timed without load, to explain why it misses its SLO.
/// That sells some units, so outside a capacity search only instances that lockbench starts are.
fn is_timed(plan: &Plan, job: &TrialSpec) -> bool {
    let Some((application, workload)) = job.cell.application() else { return false };
    let explains_slo = plan.slo_response.is_some()
        && job.cell.faults.is_empty()
        && plan.effective.audit.is_none()
        && application.is_started();
    workload.terms.stock().is_some() && (job.probe.is_some() || explains_slo)
}

async fn start(
    context: &mut TrialContext<'_>,
    cell: &ResolvedCell,
) -> Result<Vec<Message>, Failure> {
    let starting = async { Ok(context.testbed.start_application(cell).await?) };
    interruptible(context.signals.clone(), READY, starting).await
}

/// Whether the instances stay behind their taps for the trials. A run without warm-up does not
/// measure speed, so it skips the second start.
fn keeps_taps(plan: &Plan) -> bool {
    let is_watched = |cell: ResolvedCell| {
        cell.application().is_some_and(|(_, workload)| {
            !cell.faults.is_empty()
                || cell.head.options.trace_wire
                || kinds::of(workload).needs_taps()
                || compares_request_cost(plan, &cell)
        })
    };
    plan.server_warmup.is_zero()
        || plan.effective.audit.is_some()
        || plan.resolved().any(is_watched)
}

/// Repeats the load of `job` without its faults, until the JVMs of its application have stopped
/// compiling. Returns a warning if they have not.
async fn warm(
    context: &mut TrialContext<'_>,
    plan: &Plan,
    job: &TrialSpec,
) -> Result<Option<Message>, Failure> {
    let Ok(running) = context.testbed.application_mut() else { return Ok(None) };
    let pids = running.pids();
    let compiled = || {
        let times = pids.iter().filter_map(|pid| jit::compile_time(*pid));
        times.reduce(|sum, time| sum + time)
    };

    // An instance that is killed in every trial would be warmed up for each.
    let kills = job.cell.faults.iter().any(|it| it.has(Property::KillsClient));
    if kills || compiled().is_none() || std::mem::replace(&mut running.warmed, true) {
        return Ok(None);
    }

    let round = job.warm_up_round(ROUND)?;
    let deadline = Moment::now() + plan.server_warmup;
    let count = plan.server_warmup.as_secs();
    let label = context.display.relabel(text!("app-progress-warming", count));

    let mut is_warm = false;
    while !is_warm && Moment::now() < deadline && context.signals.exit().is_none() {
        let before = compiled().unwrap_or_default();
        run_spec(context, &round, None).await?;
        stops::end_run_if_stopped(&context.directory.trial(&job.cell.head.id, job.trial))?;
        is_warm =
            compiled().unwrap_or_default().saturating_sub(before) < ROUND.mul_f64(COMPILER_IDLE);
    }

    context.display.relabel(label);
    Ok((!is_warm).then(|| message!("app-not-warm", count)))
}
