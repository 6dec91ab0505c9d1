//! Disturbs the commands of one request. Its user must get their quota again afterwards.

use anyhow::{Context as _, Result};
use results::audit::Outcome;
use results::audit::message::{Code, Message};
use results::history::event::Outcome as Reply;
use strategies::strategy::BackendKind;
use tokio::time::sleep;

use crate::application::commands::Verb;
use crate::audit::application::ending::{Ending, Events, Failure, Need, Proof};
use crate::audit::application::holder::{Hold, Holder};
use crate::audit::application::limiter::measuring::measured;
use crate::audit::application::limiter::outage::unlimited;
use crate::audit::application::limiter::users::{Limiter, WAIT_MAX, too_long};
use crate::audit::application::lock_state::keys_of;
use crate::audit::application::measurement::Measurement;
use crate::audit::application::profile::Profile;
use crate::audit::application::stage::{Case, Stage};
use crate::audit::application::trace::Step;

/// The proof that a user was limited in this `situation`, and admitted again.
pub(super) fn readmission(events: &Events, situation: Code) -> Option<Proof> {
    events.prove(
        [situation, Code::AdmittedAgain].map(Message::from),
        [Reply::Refused, Reply::Granted].map(Need::Reply),
    )
}

/// Lets `user` use up their quota in this `situation`, and ask again when it is due. A counter with its
/// usual TTL expires at once, if it may be changed.
pub(super) async fn comes_back(
    limiter: &Limiter<'_, '_>,
    seen: &Measurement,
    mut case: Case,
    user: u32,
    situation: Code,
) -> Result<Ending> {
    let stage = limiter.stage;
    let memory = limiter.quota.memory();
    limiter.drain(&case, user, stage.other(0)).await;
    let keys = limiter.counted_in(&case, user).await?;
    let counter = limiter.counter(&keys, &case, user);
    let usual = seen.counter.as_ref().and_then(|counter| counter.ttl).unwrap_or_default();
    let ask = async || stage.ask(&case, stage.other(0), user).await.request.outcome;
    let mut reply = Reply::Refused;
    if limiter.can_reset
        && keys.iter().all(|held| held.ttl.is_some_and(|ttl| ttl <= usual + memory))
    {
        limiter.expire(&keys).await?;
        reply = ask().await;
    }
    let waits = reply == Reply::Refused && memory <= WAIT_MAX;
    if waits {
        sleep(memory).await;
        reply = ask().await;
    }
    let events = stage.close(&mut case).await?;
    if reply != Reply::Refused {
        let proof = readmission(&events, situation);
        return Ok(Ending::pass_or(proof.filter(|_| reply == Reply::Granted), Code::NoRival));
    }
    if limiter.can_reset {
        // Later cases may share this quota.
        limiter.expire(&keys).await?;
    }
    let endless = counter
        .filter(|counter| counter.ttl.is_none() && !usual.is_zero() && (waits || counter.is_plain));
    if !waits && endless.is_none() {
        return Ok(too_long());
    }
    let defect = events
        .fail(Failure::Defect, vec![situation.into()])
        .and(waits.then(|| Code::StaysLimited.with([memory.as_millis()])));
    Ok(defect.and(endless.map(|counter| Code::CounterWithoutTtl.with([counter.name]))))
}

/// The Redis commands of the request with this `index`.
fn redis_steps(seen: &Measurement, index: usize) -> impl Iterator<Item = Step> {
    seen.traces[index]
        .steps()
        .filter(|step| step.shape.backend == BackendKind::Redis && step.shape.verb != Verb::Poll)
}

/// The result of a check without a case.
fn untested(seen: &Measurement) -> Ending {
    Ending::not_applicable(match seen.refill {
        None => seen.sentence(),
        _ if seen.server == Some(BackendKind::Redis) => Code::NoGapInLimiter.into(),
        _ => Code::CountsOutsideRedis.into(),
    })
}

/// Lets the counter expire before each command of a user's second request but the first.
pub(super) async fn expiry(stage: &Stage<'_>, profile: &Profile) -> Result<Ending> {
    let seen = measured(stage).await?;
    let limiter = Limiter::new(stage, &seen);
    let mut ending = untested(&seen);
    for Step { shape, target, .. } in
        redis_steps(&seen, 1).skip(1).filter(|_| seen.refill.is_some())
    {
        if !stage.owns_redis {
            return Ok(Ending::not_applicable(Code::NeedsManagedRedis));
        }
        let (case, user) = limiter.begin().await?;
        stage.ask(&case, 0, user).await;
        let expiring = async |holder: Holder| {
            let held = stage.wire.sent().into_iter().rfind(|sent| sent.shape == shape);
            let mut keys = keys_of(stage, &held.context("the command was not recorded")?).await?;
            keys.retain(|held| held.ttl.is_some());
            limiter.expire(&keys).await?;
            stage.note(Some(holder.instance), Code::Delivered);
            stage.release();
            Ok(!keys.is_empty())
        };
        ending = match (Hold { case: &case, user, step: target })
            .run(stage, profile, expiring)
            .await?
        {
            Some(true) => comes_back(&limiter, &seen, case, user, Code::ExpiredInLimiter).await?,
            Some(false) => continue,
            None => Ending::unreached(),
        };
        if ending.outcome() != Outcome::Pass {
            break;
        }
    }
    Ok(ending)
}

/// Kills an instance before each command that follows the first change of a user's first request.
pub(super) async fn crash(stage: &mut Stage<'_>, profile: &Profile) -> Result<Ending> {
    let seen = measured(stage).await?;
    let mut ending = untested(&seen);
    for step in redis_steps(&seen, 0)
        .skip_while(|step| !step.shape.is_change())
        .skip(1)
        .filter(|_| seen.refill.is_some())
    {
        let limiter = Limiter::new(stage, &seen);
        let (case, user) = limiter.begin().await?;
        let Some(killed) =
            (Hold { case: &case, user, step: step.target }).kill(stage, profile).await?
        else {
            return Ok(Ending::unreached());
        };
        // A lock around the counter keeps the user out only for its lease.
        if profile.next.locks.iter().any(|lock| lock.released.is_some())
            && killed.has_adjustable_lease(stage)
        {
            killed.outlast(stage).await?;
        }
        ending = comes_back(&limiter, &seen, case, user, Code::KilledInLimiter).await?;
        stage.restart(killed.instance).await?;
        ending = ending.with_damage(unlimited(stage, &seen).await?);
        if ending.outcome() != Outcome::Pass {
            break;
        }
    }
    Ok(ending)
}
