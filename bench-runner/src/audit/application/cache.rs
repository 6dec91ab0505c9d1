//! The checks of a cache. Each case expires the entry of a new item once, and counts its rebuilds.

use anyhow::Result;
use futures_util::future::join_all;
use itertools::Itertools as _;
use results::audit::Outcome;
use results::audit::message::{Code, Message};
use results::history::verdict::ViolationKind;
use strategies::clock::Moment;
use tokio::time::sleep;
use workloads::internal::Terms;

use crate::application::kinds::cache::{rebuilders, rebuilds};
use crate::application::process::routes::name;
use crate::application::wire::Target;
use crate::audit::application::check::Check;
use crate::audit::application::ending::{Ending, Failure, Need};
use crate::audit::application::holder::{CONTINUES_WITHIN, Hold, Holder, patience};
use crate::audit::application::lock_state::without_lease;
use crate::audit::application::profile::Profile;
use crate::audit::application::stage::{Case, PAUSE, Stage};

pub(super) const CHECKS: &[Check] = &[
    Check::new("cache.slow-rebuild", |stage, profile| {
        Box::pin(slow_rebuild(stage, profile, false))
    })
    .unless(lacks_rebuild),
    Check::new("cache.second-look", |stage, profile| Box::pin(second_look(stage, profile)))
        .unless(lacks_rebuild),
    Check::new("cache.contention", |stage, profile| Box::pin(contention(stage, profile)))
        .unless(lacks_rebuild),
    Check::new("cache.overrun", |stage, profile| Box::pin(slow_rebuild(stage, profile, true)))
        .after(&["cache.slow-rebuild"])
        .unless(lacks_rebuild),
    Check::new("cache.crash", |stage, profile| Box::pin(crash(stage, profile)))
        .unless(lacks_rebuild),
];

fn lacks_rebuild(terms: &Terms) -> Option<&'static str> {
    matches!(terms, Terms::Cache { rebuild: None, .. }).then_some("rebuild")
}

const ROUNDS: usize = 5;

/// The readers on each instance, beyond the rebuilds that are allowed.
const READERS: usize = 2;

/// A new item whose entry was filled, and has expired.
async fn expired(stage: &Stage<'_>) -> Result<Case> {
    let case = stage.offer(1, 0).await?;
    stage.ask(&case, 0, stage.buyer()).await;
    rebuilds(&stage.client, false).await;
    stage.client.expire(case.record.first_item).await?;
    stage.wire.start_recording();
    Ok(case)
}

fn allowed(case: &Case) -> usize {
    case.record.cache().map_or(1, |log| log.allowed as usize)
}

/// Readers on every instance at once.
async fn crowd(stage: &Stage<'_>, case: &Case) {
    let instances = (0..stage.count()).cycle().take(stage.count() * (allowed(case) + READERS));
    join_all(instances.map(|instance| stage.ask(case, instance, stage.buyer()))).await;
}

/// What a single request shows that explains rebuilds by these `instances`.
fn cause(profile: &Profile, instances: &[usize]) -> Option<Message> {
    match (profile.has_no_lock(), instances.iter().all_unique()) {
        (true, true) => Some(Code::RebuildsInEachInstance.into()),
        (true, false) => Some(Code::RebuildsInOneInstance.into()),
        _ => profile.next.lock_without_second_look().map(|name| Code::NoSecondLook.with([name])),
    }
}

/// `failure` if `case` had too many rebuilds. Only a defect is explained.
async fn judge(
    stage: &Stage<'_>,
    profile: &Profile,
    mut case: Case,
    failure: Failure,
    situation: Code,
) -> Result<Ending> {
    let events = stage.close(&mut case).await?;
    let instances = rebuilders(&events.recording.sent);
    let log = case.record.cache().cloned().unwrap_or_default();
    if instances.len() <= log.allowed as usize {
        let readers = if situation == Code::ReadersAtOnce {
            Need::Overlap
        } else {
            Need::Event(Code::RivalCame)
        };
        let proof = events.prove(
            [situation.into(), Code::RebuiltWithinLimit.with([instances.len()])],
            [readers, Need::Rebuild],
        );
        return Ok(Ending::pass_or(proof, Code::NoRival));
    }
    let what = Code::Violated
        .with([ViolationKind::DuplicateRebuild.name(), &log.describe(instances.len())]);
    let why = cause(profile, &instances).filter(|_| failure == Failure::Defect);
    Ok(events.fail(failure, [situation.into(), what].into_iter().chain(why).collect()))
}

/// Runs `readers` and the rebuilds that they cause, while `holder` is held back until `safe` at most.
async fn beside(
    stage: &Stage<'_>,
    profile: &Profile,
    holder: &Holder,
    safe: Moment,
    readers: impl Future,
) {
    let others = async {
        readers.await;
        rebuilds(&stage.client, false).await;
    };
    holder.deliver_after(stage, patience(profile), safe, others).await;
}

/// Readers come while the statement of a rebuild is held back, within its lease or past it.
async fn slow_rebuild(stage: &Stage<'_>, profile: &Profile, past_lease: bool) -> Result<Ending> {
    if past_lease && profile.has_no_lock() {
        return Ok(Ending::not_applicable(Code::TakesNoLock));
    }
    let case = expired(stage).await?;
    let began = Moment::now();
    let crowding = async |holder: Holder| {
        let safe = if past_lease {
            holder.outlast(stage).await.map(|()| Moment::NEVER)?
        } else {
            holder.safe_until(stage)
        };
        beside(stage, profile, &holder, safe, crowd(stage, &case)).await;
        Ok(())
    };
    let hold = Hold { case: &case, user: stage.buyer(), step: Target::Critical };
    if hold.run(stage, profile, crowding).await?.is_none() {
        return Ok(Ending::unreached());
    }
    if past_lease {
        return judge(stage, profile, case, Failure::Inherent, Code::RebuildHeldPastLease).await;
    }
    let outlasted = !profile.has_no_lock() && Moment::now().since(began) >= stage.lease.get();
    let ending = judge(stage, profile, case, Failure::Defect, Code::RebuildHeld).await?;
    Ok(if outlasted && ending.outcome() == Outcome::Defect && cause(profile, &[]).is_none() {
        Ending::inconclusive(Code::LeaseMayHaveEnded)
    } else {
        ending
    })
}

/// A reader misses, and gets the lock only after another has rebuilt the entry.
async fn second_look(stage: &Stage<'_>, profile: &Profile) -> Result<Ending> {
    let Some(acquire) = profile.acquires().into_iter().next() else {
        return Ok(Ending::not_applicable(Code::TakesNoLock));
    };
    let case = expired(stage).await?;
    let overtaking = async |holder: Holder| {
        let rival = async {
            stage.ask(&case, stage.other(0), stage.buyer()).await;
            rebuilds(&stage.client, true).await;
        };
        beside(stage, profile, &holder, Moment::NEVER, rival).await;
        Ok(())
    };
    let hold = Hold { case: &case, user: stage.buyer(), step: Target::Like(acquire, 0) };
    if hold.run(stage, profile, overtaking).await?.is_none() {
        return Ok(Ending::unreached());
    }
    judge(stage, profile, case, Failure::Defect, Code::AcquireHeld).await
}

async fn contention(stage: &Stage<'_>, profile: &Profile) -> Result<Ending> {
    let mut ending = Ending::unreached();
    for _ in 0..ROUNDS {
        let case = expired(stage).await?;
        crowd(stage, &case).await;
        ending = judge(stage, profile, case, Failure::Defect, Code::ReadersAtOnce).await?;
        if ending.outcome() != Outcome::Pass {
            // Readers that happen to come one by one do not tell a local lock from none.
            ending.messages.retain(|message| *message != Code::RebuildsInEachInstance.into());
            return Ok(ending);
        }
    }
    Ok(ending)
}

/// Kills the instance that rebuilds. Another one must do it then.
async fn crash(stage: &mut Stage<'_>, profile: &Profile) -> Result<Ending> {
    let mut case = expired(stage).await?;
    let hold = Hold { case: &case, user: stage.buyer(), step: Target::Critical };
    let Some(holder) = hold.kill(stage, profile).await? else {
        return Ok(Ending::unreached());
    };
    if !profile.has_no_lock() {
        holder.outlast(stage).await?;
    }
    let other = stage.other(holder.instance);
    let deadline = Moment::now() + CONTINUES_WITHIN;
    let mut rebuilt = false;
    while !rebuilt && Moment::now() < deadline {
        stage.ask(&case, other, stage.buyer()).await;
        sleep(PAUSE).await;
        rebuilt = rebuilds(&stage.client, false).await.contains(&other);
    }
    if rebuilt {
        stage.note(Some(other), Code::TookOver);
    }
    let events = stage.close(&mut case).await?;
    stage.restart(holder.instance).await?;
    let situation = Code::KilledInRebuild.with([name(holder.instance)]);
    if rebuilt {
        let proof = events.prove(
            [situation, Code::TookOver.into()],
            [Code::Crashed, Code::TookOver].map(Need::Event),
        );
        return Ok(Ending::pass_or(proof, Code::StepNotReached));
    }
    stage.locks.borrow_mut().extend(holder.locks.iter().map(|lock| lock.key.clone()));
    let endless = without_lease(stage, &holder.locks);
    let failure = if endless.is_some() { Failure::Defect } else { Failure::Inconclusive };
    let why = endless.unwrap_or(Code::LeaseMayBeLonger.into());
    Ok(events
        .fail(failure, vec![situation, Code::NotRebuilt.with([CONTINUES_WITHIN.as_secs()]), why]))
}
