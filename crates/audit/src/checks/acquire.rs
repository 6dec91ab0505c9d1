//! How an acquire waits, and what it does without servers.

use std::time::Duration;

use agents::agent::directed::protocol::Answer;
use proxy::tap::Effect;
use results::audit::impact::Trigger;
use results::audit::property_id::PropertyId;
use text::audit::Code;
use tokio::time::sleep;

use crate::checks::check::{Check, Need, Phase, Premise};
use crate::checks::measuring::ATTEMPTS;
use crate::checks::steps::{each_request, ms, wakes};
use crate::rig::Rig;
use crate::rig::actor::Actor;
use crate::rig::ask::{Ask, Expiry};
use crate::rig::stop::{Checked, Harm, Stop};

pub(super) const CHECKS: &[Check] = &[
    Check::new(PropertyId::AcquireTimeout, &[], |rig| Box::pin(timeout(rig))).slow().of_progress(),
    Check::new(PropertyId::AcquireTimeout, &[], |rig| Box::pin(first_attempt(rig))).of_progress(),
    Check::new(PropertyId::AcquireTimeout, &[Need::Table], |rig| Box::pin(beside_transaction(rig)))
        .during(Phase::Alone)
        .of_progress(),
    Check::new(PropertyId::AcquireHandoff, &[], |rig| Box::pin(handoff(rig)))
        .given(&[Premise::LeaseEnds])
        .of_progress(),
    Check::generated(PropertyId::AcquireDenied, &[]),
    Check::generated(PropertyId::AcquireNoHold, &[]),
    Check::generated(PropertyId::AcquireLostReply, &[]),
    Check::generated(PropertyId::AcquireDelayed, &[Need::Lease]),
    Check::generated(PropertyId::AcquireAfterError, &[]),
    Check::new(PropertyId::AcquireUnreachable, &[], |rig| Box::pin(unreachable(rig))).slow(),
];

async fn first_attempt(rig: &Rig<'_>) -> Checked {
    for _ in 0..ATTEMPTS {
        let [a] = rig.case(Trigger::NoFault, Code::FreeKeyAtOnce).await?;
        if a.acquire_once(Ask::LONG).await?.answer == Answer::Denied {
            return Err(Stop::suspect(Harm::Contract, Code::NoAttempt));
        }
    }
    Ok(())
}

async fn timeout(rig: &Rig<'_>) -> Checked {
    // A backoff may sleep past the deadline, or give up rather than do so. Either can change the
    // wait by a factor of two.
    let once = waits(rig, Ask::LONG.answered_within(ms(2_000))).await?;
    let ask = long_wait();
    let waited = waits(rig, ask).await;
    rig.subject.has_given_up.set(waited.is_ok());
    let waited = waited?;
    if waited < ms(1_600).max(once * 3 / 2) {
        return Err(Stop::suspect(Harm::Contract, Code::GaveUpEarly.with([waited.as_millis()])));
    }

    let [a, b, c] = rig.case(Trigger::NoFault, Code::WaitsThroughHandoffs).await?;
    b.take(Ask::LONG).await?;
    let reply = tokio::select! {
        reply = a.acquire(ask) => reply?,
        overtaken = overtake(&a, [&b, &c]) => return overtaken,
    };
    match reply.answer {
        Answer::Silent => Err(a.unserved(&reply, Harm::Contract, Code::WaiterDenied)),
        _ => Ok(()),
    }
}

/// Expects an attempt to return, although another client may have a transaction open on the lock's
/// row. A transaction takes several requests to begin.
async fn beside_transaction(rig: &Rig<'_>) -> Checked {
    each_request(8, async |nth| {
        let what = vec![Code::Tried.into(), Code::WentSilent.with([nth])];
        let [a, b] = rig.case_with(Trigger::Crash, what, &[]).await?;
        let trying = b.acquire(Ask::LONG.answered_within(ms(5_000)));
        match a.interrupted((Effect::HoldRequest, nth), a.acquire(Ask::FAULTED), trying).await? {
            Some((_, reply)) if reply.answer == Answer::Silent => {
                Err(b.unserved(&reply, Harm::FailedCall, Code::NoAnswer))
            }
            replies => Ok(replies.is_some()),
        }
    })
    .await
}

/// Passes the lock back and forth between two clients, the first of which holds it, while the
/// requests of `waiter` are held back. Ends when that fails, as it does with a fair lock.
async fn overtake(waiter: &Actor, [mut holder, mut next]: [&Actor; 2]) -> Checked {
    loop {
        sleep(ms(1_500)).await;
        waiter.arm(Effect::HoldRequest, 1);
        holder.give_up().await?;
        if next.hold(Ask::LONG, &next.acquire(Ask::LONG).await?).is_none() {
            return Ok(());
        }
        waiter.disarm();
        std::mem::swap(&mut holder, &mut next);
    }
}

/// An acquire that may wait for long enough to back off.
pub(super) fn long_wait() -> Ask {
    Ask::LONG.waiting(ms(4_000)).answered_within(ms(5_000))
}

/// How long `ask` waits for a lock that stays held.
pub(super) async fn waits(rig: &Rig<'_>, ask: Ask) -> Checked<Duration> {
    let [a, b] =
        rig.case(Trigger::NoFault, Code::WaitsFor.with([ask.lock.patience.as_millis()])).await?;
    let hold = b.take(Ask::LONG).await?;
    let reply = a.acquire(ask).await?;
    match reply.answer {
        Answer::Denied => Ok(reply.returned.since(reply.called)),
        Answer::Granted(_) => Err(hold.overlap(&a.name(), reply.returned)),
        _ => Err(a.unserved(&reply, Harm::Contract, Code::WaiterDenied)),
    }
}

async fn handoff(rig: &Rig<'_>) -> Checked {
    if rig.subject.expiry == Expiry::Lease {
        let [a, b, c] = rig.case(Trigger::Crash, Code::ExpiresWhileWaiting).await?;
        b.take(Ask::lease(rig.short())).await?;
        rig.succeed(&b, &c, Ask::lease(rig.short())).await?;
        wakes(&a, rig.short_hold(), async {
            sleep(rig.short_hold()).await;
            Ok(())
        })
        .await?;
    }
    Ok(())
}

async fn unreachable(rig: &Rig<'_>) -> Checked {
    for (trigger, code, limit) in [
        (Trigger::FailedRequest, Code::ServersRefuse, ms(10_000)),
        (Trigger::SlowRequest, Code::ServersSilent, ms(6_000)),
    ] {
        let [a] = rig.case(trigger, code).await?;
        if code == Code::ServersRefuse {
            a.cut();
        } else {
            a.stall(0..a.servers());
        }
        let ask = Ask::LONG.waiting(ms(200)).answered_within(limit);
        if a.hold(ask, &a.acquire(ask).await?).is_some() {
            return Err(Stop::defect(Harm::Unsafe, Code::GrantedAnyway));
        }
    }
    Ok(())
}
