//! What a release does and reports.

use itertools::{Itertools as _, iproduct};
use results::audit::Outcome;
use results::audit::message::{Code, Message};
use strategies::clock::Moment;
use traffic::proxy::tap::Effect;

use crate::agent::directed::protocol::{Answer, Mode};
use crate::audit::checks::check::{Check, Need, Phase};
use crate::audit::checks::steps::{REQUESTS_MAX, each_request, ms, sleep_until};
use crate::audit::rig::Rig;
use crate::audit::rig::actor::Actor;
use crate::audit::rig::ask::{Ask, Expiry, Hold};
use crate::audit::rig::stop::{Checked, Stop};

pub(super) const CHECKS: &[Check] = &[
    Check::new("release.late", &[Need::LeaseOrSession], |rig| Box::pin(late(rig)))
        .during(Phase::First),
    Check::new("release.frees", &[], |rig| Box::pin(frees(rig))).essential(),
    Check::new("release.delayed", &[Need::Lease], |rig| Box::pin(delayed(rig))).slow(),
    Check::new("release.truthful", &[Need::VerifiedRelease], |rig| Box::pin(truthful(rig))),
];

const EXCLUSIVE: [Mode; 2] = [Mode::Exclusive; 2];

async fn frees(rig: &Rig<'_>) -> Checked {
    let [a, b] = rig.case(Code::TakeTurns).await?;
    a.take(Ask::LONG).await?;
    for (holder, next) in [(&a, &b), (&b, &a), (&a, &b)] {
        let reply = holder.release().await?;
        if let Answer::Failed(_) | Answer::Silent = reply.answer {
            return Err(Stop::suspect(holder.trouble(&reply, Code::NotFree)));
        }
        next.finds_free(Code::NotFree).await?;
    }
    Ok(())
}

/// Starts a case in which the hold of `A` has ended unreleased, and `B` holds the lock. `modes` are
/// theirs.
async fn succeeded(rig: &Rig<'_>, what: Message, modes: [Mode; 2]) -> Checked<([Actor; 3], Hold)> {
    let [a, b, c] = rig.case(what).await?;
    let stale = a.take(Ask::lease(rig.short()).in_mode(modes[0])).await?;
    // A reader would not wait for another.
    sleep_until(stale.returned + rig.short() + ms(50)).await;
    let next = rig.succeed(&a, &b, Ask::LONG.in_mode(modes[1])).await?;
    Ok(([a, b, c], next))
}

async fn late(rig: &Rig<'_>) -> Checked {
    let (ask, modes) = (Ask::lease(rig.short()), rig.modes().collect_vec());
    for (own, other) in iproduct!(&modes, &modes) {
        let ([a, _, c], next) =
            succeeded(rig, Code::LateRelease.with(["B"]), [*own, *other]).await?;
        a.release().await?;
        c.is_denied(&next).await?;
    }
    let ([a, _, c], next) = succeeded(rig, Code::LateClose.into(), EXCLUSIVE).await?;
    a.close().await;
    c.is_denied(&next).await?;
    if rig.subject.expiry == Expiry::Session {
        return Ok(());
    }
    // The owner value may identify only the client or the process.
    for name in ["A.2", "D"] {
        let [a, _, c, d] = rig.case(Code::LateRelease.with([name])).await?;
        let neighbour = if name == d.name() { d } else { a.sibling() };
        let stale = a.take(ask).await?;
        sleep_until(stale.returned + rig.short() + ms(100)).await;
        // A local mutex rightly keeps the neighbour out until the release.
        let Ok(next) = neighbour.poll(Ask::LONG, Moment::now()).await? else { continue };
        a.release().await?;
        c.is_denied(&next).await?;
    }
    Ok(())
}

async fn delayed(rig: &Rig<'_>) -> Checked {
    for mode in rig.modes() {
        each_request(REQUESTS_MAX, async |nth| {
            let [a, b, c] = rig.case(Code::DelayedRelease.with([nth])).await?;
            a.take(Ask::lease(rig.short()).in_mode(mode)).await?;
            let next = rig.succeed(&a, &b, Ask::LONG);
            match a.interrupted((Effect::HoldRequest, nth), a.release(), next).await? {
                Some((_, next)) => c.is_denied(&next).await.map(|()| true),
                None => Ok(false),
            }
        })
        .await?;
    }
    // A release may remove the key first and put it back, or fall back to a plain delete.
    each_request(REQUESTS_MAX, async |nth| {
        let ([a, _, c], next) =
            succeeded(rig, Code::TriedInLateRelease.with([nth]), EXCLUSIVE).await?;
        let tried = a.interrupted((Effect::HoldRequest, nth), a.release(), c.is_denied(&next));
        if tried.await?.is_none() {
            // A client that knows that its lease has ended need not send anything.
            return Ok(nth == 1);
        }
        for effect in [Effect::Reject, Effect::LoseReply] {
            let ([a, _, c], next) =
                succeeded(rig, Code::LateReleaseFails.with([nth]), EXCLUSIVE).await?;
            a.faulted((effect, nth), a.release()).await?;
            c.is_denied(&next).await?;
        }
        Ok(true)
    })
    .await
}

async fn truthful(rig: &Rig<'_>) -> Checked {
    let [a] = rig.case(Code::TimelyRelease).await?;
    a.take(Ask::LONG).await?;
    match a.give_up().await?.answer {
        Answer::NotHeld => return Err(Stop::suspect(Code::FalselyNotHeld)),
        Answer::Unverified => return Err(Stop::certain(Outcome::NotApplicable, Code::NoReport)),
        _ => {}
    }
    if rig.subject.expiry != Expiry::Never {
        let ([a, b, _], _) = succeeded(rig, Code::ReleaseAfterSuccessor.into(), EXCLUSIVE).await?;
        b.give_up().await?;
        removes_nothing(&a).await?;
    }
    // With a session, a release without servers is as good as done: the session will end.
    if rig.subject.expiry != Expiry::Session {
        let [a] = rig.case(Code::ReleaseWithoutServers).await?;
        a.take(Ask::LONG).await?;
        a.cut();
        removes_nothing(&a).await?;
    }
    Ok(())
}

async fn removes_nothing(client: &Actor) -> Checked {
    match client.release().await?.answer {
        Answer::Removed => Err(Stop::defect(Code::FalselyRemoved)),
        _ => Ok(()),
    }
}
