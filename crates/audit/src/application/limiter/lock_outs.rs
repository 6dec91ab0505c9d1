//! Disturbs one request between two of its commands. Its user must get their quota again
//! afterwards, which fails if the counter is left without a TTL, for example.

use anyhow::{Context as _, Result};
use applications::commands::Verb;
use history::event::Outcome as Reply;
use results::audit::Outcome;
use results::audit::impact::Consequence;
use strategies::strategy::BackendKind;
use text::audit::Code;
use tokio::time::sleep;

use crate::application::check_result::{CheckResult, Failure};
use crate::application::context::AuditContext;
use crate::application::holder::{Hold, Holder};
use crate::application::limiter::measurement::Measurement;
use crate::application::limiter::measuring::LazyMeasurement;
use crate::application::limiter::outage::find_limiter_damage;
use crate::application::limiter::users::{Limiter, UserCase, WAIT_MAX};
use crate::application::limiter::verdict::{prove_readmission, window_too_long};
use crate::application::profile::Profile;
use crate::application::redis_keys::read_keys_of;
use crate::application::trace::{Step, Trace};

/// `limiter.expiry`: the counter expires between two commands of a user's second request. Each gap
/// between its commands gets a case.
pub(super) async fn expiry(
    context: &AuditContext<'_>,
    profile: &Profile,
    measurement: &LazyMeasurement,
) -> Result<CheckResult> {
    let measured = measurement.with_limit(context).await?;
    let limiter = Limiter::new(context, measured);

    let mut result = no_step_to_disturb(measured);
    for Step { shape, target, .. } in redis_steps(&measured.traces[1]).skip(1) {
        if !context.owns_redis {
            return Ok(CheckResult::not_applicable(Code::NeedsManagedRedis));
        }
        let user_case = limiter.begin_case().await?;
        context.send(&user_case.case, 0, user_case.user).await;

        // Returns whether the held command has any key that can expire.
        let expire_keys = async |holder: Holder| {
            let command = context.wire.sent().into_iter().rfind(|sent| sent.shape == shape);
            let command = command.context("the command was not recorded")?;
            let mut keys = read_keys_of(context, &command).await?;
            keys.retain(|state| state.ttl.is_some());

            limiter.expire(&keys).await?;
            holder.deliver(context);
            Ok(!keys.is_empty())
        };
        let hold = Hold { case: &user_case.case, user: user_case.user, target };
        let Some(has_expired_keys) = hold.run(context, profile, expire_keys).await? else {
            return Ok(CheckResult::step_not_reached());
        };
        if !has_expired_keys {
            continue;
        }

        result = expect_readmission(&limiter, measured, user_case, Code::ExpiredInLimiter).await?;
        if result.outcome() != Outcome::Pass {
            break;
        }
    }
    Ok(result)
}

/// `limiter.crash`: an instance is killed during a user's first request. Each command after the
/// request's first change gets a case.
pub(super) async fn crash(
    context: &mut AuditContext<'_>,
    profile: &Profile,
    measurement: &LazyMeasurement,
) -> Result<CheckResult> {
    let measured = measurement.with_limit(context).await?;

    let from_first_change =
        redis_steps(&measured.traces[0]).skip_while(|step| !step.shape.is_change());

    let mut result = no_step_to_disturb(measured);
    for step in from_first_change.skip(1) {
        let limiter = Limiter::new(context, measured);
        let user_case = limiter.begin_case().await?;
        let hold = Hold { case: &user_case.case, user: user_case.user, target: step.target };
        let Some(killed) = hold.kill(context, profile).await? else {
            return Ok(CheckResult::step_not_reached());
        };

        // A lock around the counter keeps the user out only for its lease.
        if profile.next.releases_a_lock() && killed.can_expire_locks(context) {
            killed.end_lease(context).await?;
        }
        result = expect_readmission(&limiter, measured, user_case, Code::KilledInLimiter).await?;

        context.restart(killed.instance).await?;
        result = result.with_damage(find_limiter_damage(context, measured).await?);
        if result.outcome() != Outcome::Pass {
            break;
        }
    }
    Ok(result)
}

/// Uses up the quota of a user in this `situation`, and tests that they are admitted again when it
/// is due. To save that wait, a counter with its usual TTL is expired at once if that is allowed.
pub(super) async fn expect_readmission(
    limiter: &Limiter<'_, '_>,
    measured: &Measurement,
    user_case: UserCase,
    situation: Code,
) -> Result<CheckResult> {
    let UserCase { mut case, user } = user_case;
    let context = limiter.context;
    let instance = context.next_instance(0);
    let memory = limiter.quota.memory();
    let usual_ttl = measured.counter_ttl().unwrap_or_default();

    limiter.drain(&case, user, instance).await;
    let keys = limiter.counter_keys(&case, user).await?;
    let counter = limiter.counter(&keys, &case, user);

    let mut reply = Reply::Refused;
    let has_usual_ttl = keys.iter().all(|key| key.ttl.is_some_and(|ttl| ttl <= usual_ttl + memory));
    if limiter.can_reset && has_usual_ttl {
        limiter.expire(&keys).await?;
        reply = context.send(&case, instance, user).await.request.outcome;
    }

    let waits_for_refill = reply == Reply::Refused && memory <= WAIT_MAX;
    if waits_for_refill {
        sleep(memory).await;
        reply = context.send(&case, instance, user).await.request.outcome;
    }

    let events = context.finish(&mut case).await?;
    if reply == Reply::Granted {
        return Ok(CheckResult::pass_or(prove_readmission(&events, situation), Code::NoRival));
    }
    if reply != Reply::Refused {
        return Ok(CheckResult::inconclusive(Code::NoRival));
    }

    // The user is still limited, and later cases may share this quota.
    if limiter.can_reset {
        limiter.expire(&keys).await?;
    }

    // Without the wait, only a plain counter that has lost its TTL proves a lock-out.
    let counter_without_ttl = counter.filter(|counter| {
        counter.ttl.is_none() && !usual_ttl.is_zero() && (waits_for_refill || counter.is_plain)
    });
    if !waits_for_refill && counter_without_ttl.is_none() {
        return Ok(window_too_long());
    }

    let mut messages = vec![situation.into()];
    if waits_for_refill {
        messages.push(Code::StaysLimited.with([memory.as_millis()]));
    }
    if let Some(counter) = counter_without_ttl {
        messages.push(Code::CounterWithoutTtl.with([counter.name]));
    }
    Ok(events.fail(Failure::Defect(Consequence::Blocked), messages))
}

fn redis_steps(trace: &Trace) -> impl Iterator<Item = Step> {
    trace
        .steps()
        .filter(|step| step.shape.backend == BackendKind::Redis && step.shape.verb != Verb::Poll)
}

/// The result of a check that finds no case to run.
fn no_step_to_disturb(measured: &Measurement) -> CheckResult {
    if measured.server == Some(BackendKind::Redis) {
        CheckResult::not_applicable(Code::NoGapInLimiter)
    } else {
        CheckResult::not_applicable(Code::CountsOutsideRedis)
    }
}
