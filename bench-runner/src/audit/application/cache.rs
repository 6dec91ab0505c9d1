//! The checks of a cache. Each case expires the entry of a new item once, and counts its rebuilds.

use anyhow::Result;
use futures_util::future::join_all;
use itertools::Itertools as _;
use results::audit::Outcome;
use results::audit::message::{Code, Message};
use results::history::verdict::ViolationKind;
use strategies::clock::Moment;
use tokio::time::sleep;

use crate::application::instance::name;
use crate::application::wire::Target;
use crate::audit::application::anatomy::Anatomy;
use crate::audit::application::holder::{Hold, Holder, patience};
use crate::audit::application::outages::{CONTINUES_WITHIN, blockage};
use crate::audit::application::stage::{Case, Ending, PAUSE, Stage};

const ROUNDS: usize = 5;

/// The readers on each instance, beyond the rebuilds that are allowed.
const READERS: usize = 2;

/// A new item whose entry was filled, and has expired.
async fn expired(stage: &Stage<'_>) -> Result<Case> {
    let case = stage.offer(1, 0).await?;
    stage.ask(&case, 0, stage.buyer()).await;
    stage.front.rebuilds(false).await;
    stage.front.expire(&case.books).await?;
    stage.wire.start_recording();
    Ok(case)
}

fn allowed(case: &Case) -> usize {
    case.books.cache.as_ref().map_or(1, |it| it.allowed as usize)
}

/// Readers on every instance at once.
async fn crowd(stage: &Stage<'_>, case: &Case) {
    let instances = (0..stage.count()).cycle().take(stage.count() * (allowed(case) + READERS));
    join_all(instances.map(|it| stage.ask(case, it, stage.buyer()))).await;
}

/// What a single request shows that explains rebuilds by these `instances`.
fn cause(anatomy: &Anatomy, instances: &[usize]) -> Option<Message> {
    match (anatomy.has_no_lock(), instances.iter().all_unique()) {
        (true, true) => Some(Code::RebuildsInEachInstance.into()),
        (true, false) => Some(Code::RebuildsInOneInstance.into()),
        _ => anatomy.next.lock_without_second_look().map(|name| Code::NoSecondLook.with([name])),
    }
}

/// `outcome` if `case` had too many rebuilds. Only a defect is explained.
async fn judge(
    stage: &Stage<'_>,
    anatomy: &Anatomy,
    case: Case,
    outcome: Outcome,
    situation: Code,
) -> Result<Ending> {
    let (rebuilds, log) =
        (stage.front.rebuilds(true).await, case.books.cache.clone().unwrap_or_default());
    let closed = stage.close(case).await?;
    if rebuilds.len() <= log.allowed as usize {
        return Ok(if rebuilds.is_empty() { Ending::unreached() } else { Ending::PASS });
    }
    let what = Code::Violated
        .with([ViolationKind::DuplicateRebuild.name(), &log.describe(rebuilds.len())]);
    let why = cause(anatomy, &rebuilds).filter(|_| outcome == Outcome::Defect);
    Ok(closed.with(outcome, [situation.into(), what].into_iter().chain(why).collect()))
}

/// Runs `readers` and the rebuilds that they cause, while `holder` is held back until `safe` at most.
async fn beside(
    stage: &Stage<'_>,
    anatomy: &Anatomy,
    holder: &Holder,
    safe: Moment,
    readers: impl Future,
) {
    let others = async {
        readers.await;
        stage.front.rebuilds(false).await;
    };
    holder.deliver_after(stage, patience(anatomy).min(safe.since(Moment::now())), others).await;
}

/// Readers come while the statement of a rebuild is held back, within its lease or past it.
pub(super) async fn slow_rebuild(
    stage: &Stage<'_>,
    anatomy: &Anatomy,
    past_lease: bool,
) -> Result<Ending> {
    if past_lease && anatomy.has_no_lock() {
        return Ok(Ending::not_applicable(Code::TakesNoLock));
    }
    let (case, began) = (expired(stage).await?, Moment::now());
    let crowding = async |holder: Holder| {
        let safe = if past_lease {
            holder.outlast(stage).await.map(|()| Moment::NEVER)?
        } else {
            holder.safe_until(stage)
        };
        beside(stage, anatomy, &holder, safe, crowd(stage, &case)).await;
        Ok(())
    };
    let hold = Hold { case: &case, user: stage.buyer(), step: Target::Write };
    if hold.run(stage, anatomy, crowding).await?.is_none() {
        return Ok(Ending::unreached());
    }
    if past_lease {
        return judge(stage, anatomy, case, Outcome::Inherent, Code::RebuildHeldPastLease).await;
    }
    let outlasted = !anatomy.has_no_lock() && Moment::now().since(began) >= stage.lease.get();
    let ending = judge(stage, anatomy, case, Outcome::Defect, Code::RebuildHeld).await?;
    Ok(if outlasted && ending.outcome == Outcome::Defect && cause(anatomy, &[]).is_none() {
        Ending::of(Outcome::Inconclusive, Code::LeaseMayHaveEnded.into())
    } else {
        ending
    })
}

/// A reader misses, and gets the lock only after another has rebuilt the entry.
pub(super) async fn second_look(stage: &Stage<'_>, anatomy: &Anatomy) -> Result<Ending> {
    let Some(acquire) = anatomy.acquires().into_iter().next() else {
        return Ok(Ending::not_applicable(Code::TakesNoLock));
    };
    let case = expired(stage).await?;
    let overtaking = async |holder: Holder| {
        let rival = async {
            stage.ask(&case, stage.other(0), stage.buyer()).await;
            stage.front.rebuilds(true).await;
        };
        beside(stage, anatomy, &holder, Moment::NEVER, rival).await;
        Ok(())
    };
    let hold = Hold { case: &case, user: stage.buyer(), step: Target::Like(acquire, 0) };
    if hold.run(stage, anatomy, overtaking).await?.is_none() {
        return Ok(Ending::unreached());
    }
    judge(stage, anatomy, case, Outcome::Defect, Code::AcquireHeld).await
}

pub(super) async fn contention(stage: &Stage<'_>, anatomy: &Anatomy) -> Result<Ending> {
    for _ in 0..ROUNDS {
        let case = expired(stage).await?;
        crowd(stage, &case).await;
        let mut ending = judge(stage, anatomy, case, Outcome::Defect, Code::ReadersAtOnce).await?;
        if ending.outcome != Outcome::Pass {
            // Readers that happen to come one by one do not tell a local lock from none.
            ending.messages.retain(|it| *it != Code::RebuildsInEachInstance.into());
            return Ok(ending);
        }
    }
    Ok(Ending::PASS.with_timeline(&anatomy.next.recording))
}

/// Kills the instance that rebuilds. Another one must do it then.
pub(super) async fn crash(stage: &mut Stage<'_>, anatomy: &Anatomy) -> Result<Ending> {
    let case = expired(stage).await?;
    let hold = Hold { case: &case, user: stage.buyer(), step: Target::Write };
    let Some(holder) = hold.kill(stage, anatomy).await? else {
        return Ok(Ending::unreached());
    };
    if !anatomy.has_no_lock() {
        holder.outlast(stage).await?;
    }
    let (other, deadline, mut rebuilt) =
        (stage.other(holder.instance), Moment::now() + CONTINUES_WITHIN, false);
    while !rebuilt && Moment::now() < deadline {
        stage.ask(&case, other, stage.buyer()).await;
        sleep(PAUSE).await;
        rebuilt = stage.front.rebuilds(false).await.contains(&other);
    }
    let closed = stage.close(case).await?;
    stage.restart(holder.instance).await?;
    let (outcome, why) = blockage(stage, &holder);
    let messages = vec![
        Code::KilledInRebuild.with([name(holder.instance)]),
        Code::NotRebuilt.with([CONTINUES_WITHIN.as_secs()]),
        why,
    ];
    Ok(if rebuilt { Ending::PASS } else { closed.with(outcome, messages) })
}
