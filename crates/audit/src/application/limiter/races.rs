//! Whether concurrent requests are admitted more often than those that came one after another.

use anyhow::Result;
use applications::commands::Verb;
use history::event::Outcome as Reply;
use itertools::Itertools as _;
use proxy::tap::Effect;
use results::audit::Outcome;
use strategies::clock::Moment;
use text::audit::{Code, Message};

use crate::application::case::Case;
use crate::application::check_result::{CheckResult, Evidence};
use crate::application::context::AuditContext;
use crate::application::holder::{Hold, Holder, blocked_after};
use crate::application::limiter::measurement::Measurement;
use crate::application::limiter::measuring::LazyMeasurement;
use crate::application::limiter::users::Limiter;
use crate::application::limiter::verdict::Judge;
use crate::application::profile::Profile;
use crate::application::redis_keys::display_name;
use crate::application::trace::Step;

/// The most requests in flight.
const CONCURRENCY_MAX: usize = 128;

/// An instance gets one concurrent request for this many of the burst, up to the maximum below.
const BURST_PER_CONCURRENT_REQUEST: usize = 20;
const CONCURRENCY_PER_INSTANCE_MAX: usize = 8;

/// One user sends requests to all instances at once, until they are limited.
pub(super) async fn drain_all_instances_at_once(
    context: &AuditContext<'_>,
    judge: &Judge<'_>,
) -> Result<CheckResult> {
    let measured = judge.measured;
    let limiter = Limiter::new(context, measured);
    let concurrency = if measured.has_limited() {
        context.instance_count() * concurrency_per_instance(&limiter).max(2)
    } else {
        // A limiter that delays requests rejects them only when its queue is full.
        limiter.well_over_burst() as usize
    };
    let instances =
        (0..context.instance_count()).cycle().take(concurrency.min(CONCURRENCY_MAX)).collect_vec();

    let drain = async |case: &Case, user| {
        limiter.drain_concurrently(case, user, &instances).await;
        Ok(())
    };
    let repeated = limiter.repeat(1, drain).await?;

    let result = judge.repeated_case(Code::UserAsksAll, Evidence::Reply(Reply::Granted), &repeated);
    Ok(with_cause(result, context, measured))
}

/// `limiter.interleaved`: each change of a user's first and second request is held back, and the
/// reply to each read, while they use up their quota on another instance.
pub(super) async fn interleaved(
    context: &AuditContext<'_>,
    profile: &Profile,
    measurement: &LazyMeasurement,
) -> Result<CheckResult> {
    let judge = measurement.judge(context).await?;
    let measured = judge.measured;
    let limiter = Limiter::new(context, measured);

    let mut results = Vec::new();
    for (earlier_requests, trace) in (0..limiter.quota.burst).zip(&measured.traces) {
        let reads = trace.steps().filter(|step| measured.is_read_of_limiter(&step.shape));
        for step in trace.changes().chain(reads) {
            let result =
                drain_while_held(&limiter, &judge, profile, earlier_requests, &step).await?;

            // The cause is read from the traces, so a further case could show no other.
            if result.outcome() == Outcome::Defect {
                return Ok(with_cause(result, context, measured));
            }
            results.push(result);
        }
    }
    let worst = CheckResult::worst_of(results);
    Ok(worst.unwrap_or_else(|| CheckResult::not_applicable(Code::UsesNoServer)))
}

/// After some `earlier_requests`, stops a request at `step`. Its user drains their quota on the next
/// instance meanwhile, and again afterwards.
async fn drain_while_held(
    limiter: &Limiter<'_, '_>,
    judge: &Judge<'_>,
    profile: &Profile,
    earlier_requests: u32,
    step: &Step,
) -> Result<CheckResult> {
    let context = limiter.context;
    let rivals = vec![context.next_instance(0); concurrency_per_instance(limiter)];
    let effect = if step.shape.is_change() { Effect::HoldRequest } else { Effect::HoldReply };

    let send_requests = async |case: &Case, user| {
        for _ in 0..earlier_requests {
            context.send(case, 0, user).await;
        }

        let drain = async || {
            limiter.drain_concurrently(case, user, &rivals).await;
        };
        let while_held = async |holder: Holder| {
            holder.deliver_after(context, blocked_after(profile), Moment::NEVER, drain()).await;
            Ok(())
        };
        let hold = Hold { case, user, target: step.target.clone() };
        hold.run_with(effect, context, profile, while_held).await?;

        drain().await;
        Ok(())
    };

    let repeated = limiter.repeat(1, send_requests).await?;
    let evidence = Evidence::Event(Code::RivalCame);
    let situation = match effect {
        // An excess without a held request is not blamed on one.
        _ if !repeated.events.contains(evidence) => Code::UserAsksInTurn,
        Effect::HoldReply => Code::LimiterReplyHeld,
        _ => Code::LimiterHeld,
    };
    Ok(judge.repeated_case(situation, evidence, &repeated))
}

fn concurrency_per_instance(limiter: &Limiter<'_, '_>) -> usize {
    let burst = limiter.quota.burst as usize;
    (burst / BURST_PER_CONCURRENT_REQUEST).clamp(1, CONCURRENCY_PER_INSTANCE_MAX)
}

/// Adds the cause of the excess to `result`, if it is a defect.
fn with_cause(
    result: CheckResult,
    context: &AuditContext<'_>,
    measured: &Measurement,
) -> CheckResult {
    if result.outcome() != Outcome::Defect {
        return result;
    }
    if !measured.has_limited() {
        return result.with_messages([Code::Declared.with([measured.declared.describe()])]);
    }

    result
        .with_messages([Code::MoreThanInSequence.with([measured.burst()])])
        .with_messages(explain_read_then_write(context, measured))
}

/// Names a key that a request reads, and changes in a later command.
fn explain_read_then_write(context: &AuditContext<'_>, measured: &Measurement) -> Option<Message> {
    let mut ordered_pairs =
        measured.traces.iter().flat_map(|trace| trace.commands().iter().array_combinations());
    let [read, _] = ordered_pairs.find(|[read, change]| {
        read.shape.verb == Verb::Read
            && change.shape.is_change()
            && read.key == change.key
            && !read.key.name.is_empty()
    })?;

    let key = display_name(context, &read.key);
    Some(Code::ReadsThenCounts.with([measured.key_pattern(&key)]))
}
