//! The checks of a cache's rebuilds. Each case expires the entry of a new item once, and counts how
//! often it is rebuilt.

use anyhow::Result;
use applications::kinds::cache::{rebuilders, rebuilds};
use applications::process::routes::name;
use applications::wire::Target;
use futures_util::future::join_all;
use history::verdict::ViolationKind;
use itertools::Itertools as _;
use results::audit::Outcome;
use results::audit::impact::Consequence;
use strategies::clock::Moment;
use text::audit::{Code, Message};
use tokio::time::sleep;

use crate::application::case::Case;
use crate::application::check_result::{CheckResult, Evidence, Failure};
use crate::application::context::AuditContext;
use crate::application::holder::{Hold, Holder, TAKEOVER_TIMEOUT, blocked_after};
use crate::application::lock_state::explain_missing_lease;
use crate::application::polling::PAUSE;
use crate::application::profile::Profile;

/// The number of cases of `cache.contention`.
const CONTENTION_ROUNDS: usize = 5;

/// Each instance gets this many more concurrent readers than rebuilds are allowed.
const EXTRA_READERS: usize = 2;

/// More rebuilds than are allowed.
const STAMPEDE: Failure = Failure::Defect(Consequence::Unsafe);

/// `cache.slow-rebuild`: readers come while the statement of a rebuild is held back within its
/// lease.
pub(super) async fn slow_rebuild(
    context: &AuditContext<'_>,
    profile: &Profile,
) -> Result<CheckResult> {
    let case = case_with_expired_entry(context).await?;
    let began = Moment::now();

    let send_readers = async |holder: Holder| {
        let deadline = holder.safe_until(context);
        read_while_held(context, profile, &holder, deadline, read_at_once(context, &case)).await;
        Ok(())
    };
    if hold_rebuild(context, &case).run(context, profile, send_readers).await?.is_none() {
        return Ok(CheckResult::step_not_reached());
    }
    let may_have_overrun =
        !profile.has_no_lock() && Moment::now().since(began) >= context.lease.get();

    let result = judge(context, profile, case, STAMPEDE, Code::RebuildHeld).await?;

    // Without another cause, an expired lease may explain the duplicate, and that is no defect.
    if may_have_overrun && result.outcome() == Outcome::Defect && cause(profile, &[]).is_none() {
        return Ok(CheckResult::inconclusive(Code::LeaseMayHaveEnded));
    }
    Ok(result)
}

/// `cache.overrun`: readers come while the statement of a rebuild is held back past its lease.
pub(super) async fn overrun(context: &AuditContext<'_>, profile: &Profile) -> Result<CheckResult> {
    if profile.has_no_lock() {
        return Ok(CheckResult::not_applicable(Code::TakesNoLock));
    }
    let case = case_with_expired_entry(context).await?;

    let send_readers = async |holder: Holder| {
        holder.end_lease(context).await?;
        let readers = read_at_once(context, &case);
        read_while_held(context, profile, &holder, Moment::NEVER, readers).await;
        Ok(())
    };
    if hold_rebuild(context, &case).run(context, profile, send_readers).await?.is_none() {
        return Ok(CheckResult::step_not_reached());
    }

    let failure = Failure::Inherent(Consequence::Unsafe);
    judge(context, profile, case, failure, Code::RebuildHeldPastLease).await
}

/// `cache.second-look`: a reader misses, and gets the lock only after another has rebuilt the
/// entry.
pub(super) async fn second_look(
    context: &AuditContext<'_>,
    profile: &Profile,
) -> Result<CheckResult> {
    let Some(acquire) = profile.acquires().into_iter().next() else {
        return Ok(CheckResult::not_applicable(Code::TakesNoLock));
    };
    let case = case_with_expired_entry(context).await?;

    let overtake = async |holder: Holder| {
        let rival = async {
            context.send(&case, context.next_instance(0), context.next_user()).await;
            rebuilds(&context.client, true).await;
        };
        Box::pin(read_while_held(context, profile, &holder, Moment::NEVER, rival)).await;
        Ok(())
    };
    let hold = Hold { case: &case, user: context.next_user(), target: Target::Like(acquire, 0) };
    if hold.run(context, profile, overtake).await?.is_none() {
        return Ok(CheckResult::step_not_reached());
    }

    judge(context, profile, case, STAMPEDE, Code::AcquireHeld).await
}

/// `cache.contention`: many readers come at once, and nothing is held back.
pub(super) async fn contention(
    context: &AuditContext<'_>,
    profile: &Profile,
) -> Result<CheckResult> {
    let mut result = CheckResult::step_not_reached();
    for _ in 0..CONTENTION_ROUNDS {
        let case = case_with_expired_entry(context).await?;
        read_at_once(context, &case).await;

        result = judge(context, profile, case, STAMPEDE, Code::ReadersAtOnce).await?;
        if result.outcome() != Outcome::Pass {
            // The readers of an instance may happen to come one by one, so a single rebuild in each
            // does not tell a process-local lock from none.
            result.messages.retain(|message| *message != Code::RebuildsInEachInstance.into());
            break;
        }
    }
    Ok(result)
}

/// `cache.crash`: the instance that rebuilds is killed, and another must take over.
pub(super) async fn crash(
    context: &mut AuditContext<'_>,
    profile: &Profile,
) -> Result<CheckResult> {
    let mut case = case_with_expired_entry(context).await?;
    let Some(holder) = hold_rebuild(context, &case).kill(context, profile).await? else {
        return Ok(CheckResult::step_not_reached());
    };
    if !profile.has_no_lock() {
        holder.end_lease(context).await?;
    }

    let survivor = context.next_instance(holder.instance);
    let has_taken_over = read_until_rebuilt(context, &case, survivor).await;
    let events = context.finish(&mut case).await?;
    context.restart(holder.instance).await?;

    let situation = Code::KilledInRebuild.with([name(holder.instance)]);
    if has_taken_over {
        let evidence = [Evidence::Event(Code::Crashed), Evidence::Event(Code::TookOver)];
        let proof = events.prove([situation, Code::TookOver.into()], evidence);
        return Ok(CheckResult::pass_or(proof, Code::StepNotReached));
    }

    context.leftover_locks.borrow_mut().extend(holder.locks.iter().map(|lock| lock.key.clone()));
    let not_rebuilt = Code::NotRebuilt.with([TAKEOVER_TIMEOUT.as_secs()]);
    let (failure, explanation) = match explain_missing_lease(context, &holder.locks) {
        Some(missing_lease) => (Failure::Defect(Consequence::Blocked), missing_lease),
        None => (Failure::Inconclusive, Code::LeaseMayBeLonger.into()),
    };
    Ok(events.fail(failure, vec![situation, not_rebuilt, explanation]))
}

/// Creates a case for a new item whose entry was filled, and has expired.
async fn case_with_expired_entry(context: &AuditContext<'_>) -> Result<Case> {
    let case = context.new_case(1, 0).await?;
    context.send(&case, 0, context.next_user()).await;
    rebuilds(&context.client, false).await;

    context.client.expire(case.record.first_item).await?;
    context.wire.start_recording();
    Ok(case)
}

/// A reader that is stopped at the statement of its rebuild.
fn hold_rebuild<'a>(context: &AuditContext<'_>, case: &'a Case) -> Hold<'a> {
    Hold { case, user: context.next_user(), target: Target::Critical }
}

/// Sends several readers to every instance at once.
async fn read_at_once(context: &AuditContext<'_>, case: &Case) {
    let allowed_rebuilds = case.record.cache().map_or(1, |log| log.allowed as usize);
    let readers = context.instance_count() * (allowed_rebuilds + EXTRA_READERS);

    let instances = (0..context.instance_count()).cycle().take(readers);
    join_all(instances.map(|instance| context.send(case, instance, context.next_user()))).await;
}

/// Runs `readers` and waits for the rebuilds that they cause, while `holder` is held back until the
/// `deadline` at most.
async fn read_while_held(
    context: &AuditContext<'_>,
    profile: &Profile,
    holder: &Holder,
    deadline: Moment,
    readers: impl Future,
) {
    let rivals = async {
        readers.await;
        rebuilds(&context.client, false).await;
    };
    holder.deliver_after(context, blocked_after(profile), deadline, rivals).await;
}

/// Sends readers to `instance`, and returns whether it rebuilds the entry in time.
async fn read_until_rebuilt(context: &AuditContext<'_>, case: &Case, instance: usize) -> bool {
    let deadline = Moment::now() + TAKEOVER_TIMEOUT;
    while Moment::now() < deadline {
        context.send(case, instance, context.next_user()).await;
        sleep(PAUSE).await;

        if rebuilds(&context.client, false).await.contains(&instance) {
            context.record_event(Some(instance), Code::TookOver);
            return true;
        }
    }
    false
}

/// Finishes `case`. Too many rebuilds are a `failure`, which gets a cause only if it is a defect.
async fn judge(
    context: &AuditContext<'_>,
    profile: &Profile,
    mut case: Case,
    failure: Failure,
    situation: Code,
) -> Result<CheckResult> {
    let events = context.finish(&mut case).await?;
    let rebuilders = rebuilders(&events.recording.sent);
    let log = case.record.cache().cloned().unwrap_or_default();

    if rebuilders.len() <= log.allowed as usize {
        let concurrency = if situation == Code::ReadersAtOnce {
            Evidence::Overlap
        } else {
            Evidence::Event(Code::RivalCame)
        };
        let messages = [situation.into(), Code::RebuiltWithinLimit.with([rebuilders.len()])];
        let proof = events.prove(messages, [concurrency, Evidence::Rebuild]);
        return Ok(CheckResult::pass_or(proof, Code::NoRival));
    }

    let description = log.describe(rebuilders.len());
    let violation = Code::Violated.with([ViolationKind::DuplicateRebuild.name(), &description]);
    let explanation = if failure == STAMPEDE { cause(profile, &rebuilders) } else { None };

    // Without a second look, one rebuild follows the other, so the lock has held.
    let has_held = explanation.as_ref().is_some_and(|cause| cause.code == Code::NoSecondLook);
    let failure = if has_held { Failure::Defect(Consequence::Contract) } else { failure };
    Ok(events.fail(failure, vec![situation.into(), violation]).with_messages(explanation))
}

/// What in the `profile` explains too many rebuilds. `rebuilders` has the instance of each rebuild.
fn cause(profile: &Profile, rebuilders: &[usize]) -> Option<Message> {
    if !profile.has_no_lock() {
        let lock = profile.next.lock_without_second_look()?;
        return Some(Code::NoSecondLook.with([lock]));
    }

    if rebuilders.iter().all_unique() {
        Some(Code::RebuildsInEachInstance.into())
    } else {
        Some(Code::RebuildsInOneInstance.into())
    }
}
