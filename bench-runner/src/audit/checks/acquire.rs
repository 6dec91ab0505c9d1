//! How an acquire waits, and what it leaves behind when it fails.

use std::time::Duration;

use itertools::iproduct;
use results::audit::message::Code;
use strategies::clock::Moment;
use tokio::time::sleep;
use traffic::proxy::tap::Effect;

use crate::agent::directed::handle::Reply;
use crate::agent::directed::protocol::Answer;
use crate::audit::checks::check::{Check, Need};
use crate::audit::checks::steps::{REQUESTS_MAX, each_request, hands_over, ms, wakes};
use crate::audit::rig::Rig;
use crate::audit::rig::actor::Actor;
use crate::audit::rig::ask::{Ask, Expiry, Hold};
use crate::audit::rig::stop::{Checked, Stop};

pub(super) const CHECKS: &[Check] = &[
    Check::new("acquire.timeout", &[], |rig| Box::pin(timeout(rig))).slow(),
    Check::new("acquire.handoff", &[], |rig| Box::pin(handoff(rig))).slow(),
    Check::new("acquire.denied", &[], |rig| Box::pin(denied(rig))),
    Check::new("acquire.no-hold", &[], |rig| Box::pin(no_hold(rig))),
    Check::new("acquire.lost-reply", &[], |rig| Box::pin(lost_reply(rig))),
    Check::new("acquire.delayed", &[Need::Lease], |rig| Box::pin(delayed(rig))).slow(),
    Check::new("acquire.after-error", &[Need::LeaseOrSession], |rig| Box::pin(after_error(rig)))
        .slow(),
    Check::new("acquire.unreachable", &[], |rig| Box::pin(unreachable(rig))).slow(),
];

/// The ways in which one request can fail, with the description of each.
const FAILURES: [(Effect, Code); 2] =
    [(Effect::Reject, Code::AcquireRejected), (Effect::LoseReply, Code::AcquireReplyLost)];

async fn timeout(rig: &Rig<'_>) -> Checked {
    // A backoff may sleep past the deadline, or give up rather than do so. Either can change the
    // wait by a factor of two.
    let once = waits(rig, Ask::LONG.answered_within(ms(2_000))).await?;
    let ask = Ask::LONG.waiting(ms(4_000)).answered_within(ms(5_000));
    let waited = waits(rig, ask).await?;
    if waited < ms(1_600).max(once * 3 / 2) {
        return Err(Stop::suspect(Code::GaveUpEarly.with([waited.as_millis()])));
    }
    let [a, b, c] = rig.case(Code::WaitsThroughHandoffs).await?;
    b.take(Ask::LONG).await?;
    let reply = tokio::select! {
        reply = a.acquire(ask) => reply?,
        overtaken = overtake(&a, [&b, &c]) => return overtaken,
    };
    match reply.answer {
        Answer::Silent => Err(Stop::suspect(a.trouble(&reply, Code::WaiterDenied))),
        _ => Ok(()),
    }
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
        (holder, next) = (next, holder);
    }
}

/// How long `ask` waits for a lock that stays held.
async fn waits(rig: &Rig<'_>, ask: Ask) -> Checked<Duration> {
    let [a, b] = rig.case(Code::WaitsFor.with([ask.lock.patience.as_millis()])).await?;
    let hold = b.take(Ask::LONG).await?;
    let reply = a.acquire(ask).await?;
    match reply.answer {
        Answer::Denied => Ok(reply.returned.since(reply.called)),
        Answer::Granted(_) => Err(hold.overlap(&a.name(), reply.returned)),
        _ => Err(Stop::suspect(a.trouble(&reply, Code::WaiterDenied))),
    }
}

async fn handoff(rig: &Rig<'_>) -> Checked {
    let [a, b] = rig.case(Code::ReleasedWhileWaiting).await?;
    hands_over(&b, &a).await?;
    // A waiter polls without end, so only its first requests differ. It may time out on one that
    // is held back.
    each_request(4, async |nth| {
        let [a, b] = rig.case(Code::ReleasedBefore.with([nth])).await?;
        b.take(Ask::LONG).await?;
        a.arm(Effect::HoldRequest, nth);
        let freeing = async {
            a.triggers_within(rig.short()).await;
            b.give_up().await?;
            Ok(a.disarm())
        };
        Ok(wakes(&a, rig.short(), freeing).await?.1)
    })
    .await?;
    if rig.subject.expiry == Expiry::Lease {
        let [a, b, c] = rig.case(Code::ExpiresWhileWaiting).await?;
        // A lease that does not end is the subject of `lease.ends`.
        b.take(Ask::lease(rig.short())).await?;
        rig.succeed(&b, &c, Ask::lease(rig.short())).await?;
        wakes(&a, rig.short(), async {
            sleep(rig.short()).await;
            Ok(())
        })
        .await?;
    }
    Ok(())
}

async fn denied(rig: &Rig<'_>) -> Checked {
    for (mode, patience) in iproduct!(rig.modes().collect::<Vec<_>>(), [Duration::ZERO, ms(200)]) {
        let [a, b, c] = rig.case(Code::DeniedFirst).await?;
        let hold = a.take(Ask::LONG).await?;
        let ask = Ask::LONG.in_mode(mode).waiting(patience);
        b.is_denied_for(ask, &hold).await?;
        // A sibling that is not excluded is the subject of `exclusion.threads`.
        if a.sibling().acquire(ask).await?.answer == Answer::Denied {
            c.is_denied(&hold).await?;
            a.release().await?;
            c.finds_free(Code::NotFree).await?;
        }
    }
    each_request(REQUESTS_MAX, async |nth| {
        let [a, b, c] = rig.case(Code::TriedInDeniedAcquire.with([nth])).await?;
        let hold = b.take(Ask::LONG).await?;
        let trap = (Effect::HoldRequest, nth);
        Ok(a.interrupted(trap, a.acquire(Ask::LONG), c.is_denied(&hold)).await?.is_some())
    })
    .await?;
    fails_on_held_key(rig, async |[_, c], hold, _| c.is_denied(hold).await).await
}

/// Makes each request of an acquire fail in each way while `B` holds the lock. `then` gets `A` and
/// `C`, the hold of `B`, and the reply of `A`.
async fn fails_on_held_key(
    rig: &Rig<'_>,
    then: impl AsyncFn([&Actor; 2], &Hold, Reply) -> Checked,
) -> Checked {
    for (effect, code) in FAILURES {
        each_request(REQUESTS_MAX, async |nth| {
            let [a, b, c] = rig.case(code.with([nth])).await?;
            let hold = b.take(Ask::LONG).await?;
            let Some(reply) = a.faulted((effect, nth), a.acquire(Ask::FAULTED)).await? else {
                return Ok(false);
            };
            then([&a, &c], &hold, reply).await.map(|()| true)
        })
        .await?;
    }
    Ok(())
}

async fn no_hold(rig: &Rig<'_>) -> Checked {
    each_request(REQUESTS_MAX, async |nth| {
        let [a, b] = rig.case(Code::ReplyAfterTimeout.with([nth])).await?;
        let waiting = async {
            sleep(ms(1_200)).await;
            Ok(())
        };
        let acquiring = a.acquire(Ask::FAULTED.waiting(ms(200)));
        let Some((reply, ())) = a.interrupted((Effect::HoldReply, nth), acquiring, waiting).await?
        else {
            return Ok(false);
        };
        if reply.answer == Answer::Denied {
            b.finds_free(Code::HeldAfterTimeout).await?;
        }
        Ok(true)
    })
    .await?;
    let [a, b, c] = rig.case(Code::ReleasedAfterTimeout).await?;
    let hold = c.take(Ask::LONG).await?;
    a.is_denied_for(Ask::LONG.waiting(ms(300)), &hold).await?;
    c.give_up().await?;
    // An attempt that continues in the background gets its chance first.
    sleep(ms(1_000)).await;
    b.finds_free(Code::HeldAfterTimeout).await.map(drop)
}

async fn lost_reply(rig: &Rig<'_>) -> Checked {
    each_request(REQUESTS_MAX, async |nth| {
        let [a, b] = rig.case(Code::AcquireReplyLost.with([nth])).await?;
        let acquiring = a.acquire(Ask::FAULTED.waiting(ms(1_000)));
        let Some(reply) = a.faulted((Effect::LoseReply, nth), acquiring).await? else {
            return Ok(false);
        };
        match reply.answer {
            Answer::Denied => drop(b.finds_free(Code::BlockedByItself).await?),
            Answer::Granted(_) => released_once(&a, &b).await?,
            _ => {}
        }
        Ok(true)
    })
    .await
}

/// Expects one release by `holder` to free the lock for `next`, unless the release fails.
async fn released_once(holder: &Actor, next: &Actor) -> Checked {
    match holder.release().await?.answer {
        Answer::Failed(_) | Answer::Silent => Ok(()),
        _ => next.finds_free(Code::HeldAfterRelease).await.map(drop),
    }
}

async fn delayed(rig: &Rig<'_>) -> Checked {
    each_request(REQUESTS_MAX, async |nth| {
        let [a, b, c] = rig.case(Code::DelayedAcquire.with([nth])).await?;
        let next = b.poll(Ask::LONG, Moment::now() + rig.outlives(rig.short()));
        let acquiring = a.acquire(Ask::lease(rig.short()));
        match a.interrupted((Effect::HoldRequest, nth), acquiring, next).await? {
            // The late request may give the key the lease of `A`.
            Some((_, Ok(next))) => {
                c.stays_denied(&next, rig.short() + ms(200)).await.map(|()| true)
            }
            // A step that leaves the key without an expiry is the subject of `lease.crash`.
            Some((_, Err(_))) => Ok(true),
            None => Ok(false),
        }
    })
    .await
}

async fn after_error(rig: &Rig<'_>) -> Checked {
    for (effect, code) in FAILURES {
        each_request(REQUESTS_MAX, async |nth| {
            let mut lease = 2 * rig.short();
            loop {
                let [a, b] = rig.case(code.with([nth])).await?;
                let acquiring = a.acquire(Ask::lease(lease).answered_within(Ask::FAULTED.grace));
                let Some(reply) = a.faulted((effect, nth), acquiring).await? else {
                    return Ok(false);
                };
                let (Answer::Failed(_), took) = (reply.answer, reply.returned.since(reply.called))
                else {
                    return Ok(true);
                };
                // What the failed acquire has left must still be there for the next.
                if took + rig.short() > lease {
                    lease = Duration::from_secs(took.as_secs()) + 3 * rig.short();
                    continue;
                }
                a.acquires(Ask::LONG, rig.outlives(lease), Code::StuckAfterError).await?;
                return released_once(&a, &b).await.map(|()| true);
            }
        })
        .await?;
    }
    let [a] = rig.case(Code::ReleaseRejected).await?;
    a.take(Ask::lease(rig.short())).await?;
    a.faulted((Effect::Reject, 1), a.release()).await?;
    a.acquires(Ask::LONG, rig.outlives(rig.short()), Code::StuckAfterError).await.map(drop)
}

async fn unreachable(rig: &Rig<'_>) -> Checked {
    for (code, limit) in [(Code::ServersRefuse, ms(10_000)), (Code::ServersSilent, ms(6_000))] {
        let [a] = rig.case(code).await?;
        if code == Code::ServersRefuse {
            a.cut();
        } else {
            a.stall(0..a.servers());
        }
        let ask = Ask::LONG.waiting(ms(200)).answered_within(limit);
        if a.hold(ask, &a.acquire(ask).await?).is_some() {
            return Err(Stop::defect(Code::GrantedAnyway));
        }
    }
    fails_on_held_key(rig, async |[a, _], hold, reply| match reply.answer {
        Answer::Granted(_) => Err(hold.overlap(&a.name(), reply.returned)),
        _ => Ok(()),
    })
    .await
}
