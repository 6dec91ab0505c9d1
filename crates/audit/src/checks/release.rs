//! What a release does and reports.

use agents::agent::directed::protocol::Answer;
use proxy::tap::Effect;
use results::audit::impact::Trigger;
use results::audit::property_id::PropertyId;
use strategies::clock::Moment;
use text::audit::{Code, Message};

use crate::checks::check::{Check, Need, Phase, Premise};
use crate::checks::steps::{ms, sleep_until};
use crate::rig::Rig;
use crate::rig::actor::Actor;
use crate::rig::ask::{Ask, Expiry, Hold};
use crate::rig::stop::{Checked, Harm, Stop};

pub(super) const CHECKS: &[Check] = &[
    Check::new(PropertyId::ReleaseLate, &[Need::LeaseOrSession], |rig| Box::pin(late(rig)))
        .during(Phase::First),
    Check::new(PropertyId::ReleaseLate, &[Need::Lease], |rig| Box::pin(late_with_same_lease(rig)))
        .given(&[Premise::ExcludesThreads, Premise::LeaseEnds, Premise::ChecksOwner]),
    Check::generated(PropertyId::ReleaseFrees, &[]),
    Check::generated(PropertyId::ReleaseDelayed, &[]),
    Check::new(PropertyId::ReleaseTruthful, &[Need::VerifiedRelease], |rig| {
        Box::pin(truthful(rig))
    })
    .given(&[Premise::LeaseEnds])
    .of_progress(),
];

pub(super) async fn frees(rig: &Rig<'_>) -> Checked {
    let [a, b] = rig.case(Trigger::NoFault, Code::TakeTurns).await?;
    a.take(Ask::LONG).await?;
    for (holder, next) in [(&a, &b), (&b, &a), (&a, &b)] {
        let reply = holder.release().await?;
        if let Answer::Failed(_) | Answer::Silent = reply.answer {
            return Err(holder.unserved(&reply, Harm::StaysTaken, Code::NotFree));
        }
        next.finds_free(Code::NotFree).await?;
    }
    Ok(())
}

/// Starts a case in which the hold of `A` has ended unreleased, and `B` holds the lock.
async fn succeeded(rig: &Rig<'_>, what: Message) -> Checked<([Actor; 3], Hold)> {
    let [a, b, c] = rig.case(Trigger::SlowRequest, what).await?;
    a.take(Ask::lease(rig.short())).await?;
    let next = rig.succeed(&a, &b, Ask::LONG).await?;
    Ok(([a, b, c], next))
}

pub(super) async fn checks_owner(rig: &Rig<'_>) -> Checked {
    let ([a, _, c], next) = succeeded(rig, Code::LateRelease.with(["B"])).await?;
    a.release().await?;
    c.is_denied(&next).await
}

async fn late(rig: &Rig<'_>) -> Checked {
    checks_owner(rig).await?;

    let ([a, _, c], next) = succeeded(rig, Code::LateClose.into()).await?;
    a.close().await;
    c.is_denied(&next).await?;
    if rig.subject.expiry == Expiry::Session {
        return Ok(());
    }

    // The owner value may identify only the process.
    let [a, _, c, d] = rig.case(Trigger::SlowRequest, Code::LateRelease.with(["D"])).await?;
    let stale = a.take(Ask::lease(rig.short())).await?;
    spares_neighbour(&a, stale.returned + rig.short_hold(), (&d, Ask::LONG), &c).await
}

/// Threads that pass the same arguments may share one lock object, and so one owner. In the
/// generated cases, the next holder has a longer lease.
async fn late_with_same_lease(rig: &Rig<'_>) -> Checked {
    let [a, _, c] = rig.case(Trigger::SlowRequest, Code::LateRelease.with(["A.2"])).await?;
    let ask = Ask::lease(2 * rig.short());
    let stale = a.take(ask).await?;
    let expiry = stale.returned + rig.measured(ask.lock.lease);
    spares_neighbour(&a, expiry, (&a.sibling(), ask), &c).await
}

/// Expects a release by `holder` after its `expiry` to leave the hold of a `neighbour` in its process.
async fn spares_neighbour(
    holder: &Actor,
    expiry: Moment,
    (neighbour, ask): (&Actor, Ask),
    other: &Actor,
) -> Checked {
    sleep_until(expiry + ms(100)).await;
    // A local mutex rightly keeps the neighbour out until the release.
    let Ok(next) = neighbour.poll(ask, Moment::now()).await? else { return Ok(()) };
    holder.release().await?;
    other.is_denied(&next).await
}

async fn truthful(rig: &Rig<'_>) -> Checked {
    let [a] = rig.case(Trigger::NoFault, Code::TimelyRelease).await?;
    a.take(Ask::LONG).await?;
    match a.give_up().await?.answer {
        Answer::NotHeld => return Err(Stop::suspect(Harm::Contract, Code::FalselyNotHeld)),
        Answer::Unverified => return Err(Stop::not_applicable(Code::NoReport)),
        _ => {}
    }

    if rig.subject.expiry != Expiry::Never {
        let ([a, b, _], _) = succeeded(rig, Code::ReleaseAfterSuccessor.into()).await?;
        b.give_up().await?;
        removes_nothing(&a).await?;
    }

    // With a session, a release without servers is as good as done: the session will end.
    if rig.subject.expiry != Expiry::Session {
        let [a, b] = rig.case(Trigger::FailedRequest, Code::ReleaseWithoutServers).await?;
        a.take(Ask::LONG).await?;
        a.cut();
        admits_error(removes_nothing(&a).await?, &b).await?;

        let [a, b] = rig.case(Trigger::FailedRequest, Code::ReleaseRejected).await?;
        a.take(Ask::LONG).await?;
        if let Some(reply) = a.faulted((Effect::Reject, 1), a.release()).await? {
            admits_error(reply.answer, &b).await?;
        }
    }
    Ok(())
}

/// Expects a release that met an error not to answer "not held" while its lock still keeps `other`
/// out.
async fn admits_error(answer: Answer, other: &Actor) -> Checked {
    if answer == Answer::NotHeld && other.acquire(Ask::LONG).await?.answer == Answer::Denied {
        return Err(Stop::defect(Harm::Contract, Code::NotHeldAfterError.with([other.name()])));
    }
    Ok(())
}

async fn removes_nothing(client: &Actor) -> Checked<Answer> {
    match client.release().await?.answer {
        Answer::Removed => Err(Stop::defect(Harm::Contract, Code::FalselyRemoved)),
        answer => Ok(answer),
    }
}
