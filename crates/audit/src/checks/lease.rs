//! How long a hold lasts if it is not released.

use std::time::Duration;

use agents::agent::directed::handle::Reply;
use agents::agent::directed::protocol::Answer;
use proxy::tap::Effect;
use results::audit::impact::Trigger;
use results::audit::property_id::PropertyId;
use strategies::clock::Moment;
use strategies::lock::LeasePolicy;
use system::wall_clock::Way;
use text::audit::Code;
use tokio::time::sleep;

use crate::checks::check::{Check, Need, Phase};
use crate::checks::steps::{
    REQUESTS_MAX, WAITER, each_request, ends_within, is_reentrant, lease_ends, ms,
};
use crate::rig::actor::Actor;
use crate::rig::ask::{Ask, Hold, LEASE_MARGIN};
use crate::rig::stop::{Checked, Harm, Stop};
use crate::rig::{CRASH_SLACK, Rig};

pub(super) const CHECKS: &[Check] = &[
    Check::new(PropertyId::LeaseLasts, &[Need::Lease], |rig| Box::pin(lasts(rig))),
    Check::new(PropertyId::LeaseEnds, &[Need::Lease], |rig| Box::pin(ends(rig))).of_progress(),
    Check::new(PropertyId::LeaseCrash, &[Need::LeaseOrSession], |rig| Box::pin(crash(rig)))
        .slow()
        .of_progress(),
    Check::new(PropertyId::LeaseClock, &[Need::Clock, Need::Lease], |rig| {
        Box::pin(ends_by_any_clock(rig))
    })
    .during(Phase::Alone)
    .of_progress(),
    Check::new(PropertyId::LeaseClock, &[Need::Clock], |rig| Box::pin(clock(rig)))
        .during(Phase::Alone),
    Check::new(PropertyId::LeaseOverrun, &[Need::LeaseOrSession], |rig| Box::pin(overrun(rig))),
    Check::new(PropertyId::LeaseLateReply, &[Need::Lease], |rig| Box::pin(late_reply(rig))),
];

/// Leases with this `fraction` of a second, with and without whole seconds, that the lock accepts.
fn fractional(rig: &Rig<'_>, fraction: Duration) -> impl Iterator<Item = Duration> {
    let leases = [(rig.short() / 2).as_secs(), rig.short().as_secs()];
    let accepted = |it: &Duration| rig.subject.cell.strategy.suits(LeasePolicy::Fixed(*it)).is_ok();
    leases.map(|it| rig.whole(Duration::from_secs(it) + fraction)).into_iter().filter(accepted)
}

async fn lasts(rig: &Rig<'_>) -> Checked {
    for lease in fractional(rig, ms(450)) {
        let [a, b] =
            rig.case(Trigger::NoFault, Code::TriedBeforeEnd.with([lease.as_millis()])).await?;
        let hold = a
            .acquires(Ask::lease(lease), Duration::ZERO, Harm::Blocked, Code::FreeKeyDenied)
            .await?;
        lasts_until(rig, &hold, &b).await?;
    }

    let lease = rig.whole(rig.short() + ms(450));
    let [a, b, c] =
        rig.case(Trigger::NoFault, Code::TriedAfterWaiting.with([lease.as_millis()])).await?;
    a.with_common_lease(Ask::lease(lease));
    c.take(Ask::LONG).await?;
    let ask = Ask::lease(lease).waiting(WAITER.lock.patience);
    let freeing = async {
        sleep(ms(800)).await;
        c.give_up().await
    };
    let (reply, freed) = tokio::try_join!(a.acquire(ask), freeing)?;

    // A waiter that is denied is the subject of other checks.
    let Some(hold) = a.hold(ask, &reply) else { return Ok(()) };
    lasts_until(rig, &Hold { certain_until: Some(freed.called + lease), ..hold }, &b).await
}

/// Expects `other` to be denied shortly before `hold` can end.
async fn lasts_until(rig: &Rig<'_>, hold: &Hold, other: &Actor) -> Checked {
    let Moment(end) = hold.certain_until.unwrap_or(Moment::BEGINNING);

    // In a repetition, allow for the time that a denial takes. A client may try several times in
    // one call.
    let began = Moment::now();
    if rig.scale > 1 {
        other.is_denied(hold).await?;
    }
    let lead = ms(250) * rig.scale + Moment::now().since(began);
    sleep(Moment(end).since(Moment::now() + lead)).await;

    let certain_until =
        Some(Moment::BEGINNING + Duration::from_nanos(end).saturating_sub(LEASE_MARGIN));
    other.is_denied(&Hold { certain_until, ..hold.clone() }).await
}

async fn ends(rig: &Rig<'_>) -> Checked {
    for mode in rig.modes() {
        for lease in fractional(rig, ms(200)) {
            let [a, b] = rig.case(Trigger::Crash, Code::NotReleased).await?;
            let ask = Ask::lease(lease).in_mode(mode).waiting(ms(3_000));
            // A lock that rejects such a lease is the subject of `lease.lasts`.
            if let Some(hold) = a.hold(ask, &a.acquire(ask).await?) {
                ends_within(&hold, lease, Duration::ZERO, &b).await?;
            } else if lease > ms(1_000) {
                return Err(Stop::undecided(Code::FreeKeyDenied.with([a.name()])));
            }
        }
    }

    if rig.subject.renews() {
        let [a, b] = rig.case(Trigger::Crash, Code::CrashAfterRenewals).await?;
        let lease = rig.session.get();
        let hold = a.take(Ask::renewed(lease)).await?;
        sleep(2 * lease).await;
        a.cut();
        ends_within(&Hold { returned: Moment::now(), ..hold }, lease, Duration::ZERO, &b).await?;
    }
    Ok(())
}

/// Expects a lock to become free again, at whichever request its client crashes.
async fn crash(rig: &Rig<'_>) -> Checked {
    // The client crashes during an acquire, or while it holds the lock.
    let fixed = rig.modes().map(|mode| Ask::lease(rig.short()).in_mode(mode));
    let renews = rig.subject.renews_lease();
    for ask in fixed.chain(renews.then(|| Ask::renewed(rig.session.get()))) {
        each_request(REQUESTS_MAX, async |nth| {
            let [a, b] = rig.case(Trigger::Crash, Code::CrashInAcquire.with([nth])).await?;
            let sent = crashes(&a, nth, a.acquire(ask)).await?;
            if !sent {
                rig.describe(Trigger::Crash, Code::CrashInHold);
            }
            recovers(rig, ask, &b).await.map(|()| sent)
        })
        .await?;
    }

    // The client crashes during a release.
    let ask = Ask::lease(rig.short());
    let depth = if is_reentrant(rig).await? { 2 } else { 1 };
    each_request(REQUESTS_MAX, async |nth| {
        let [a, b] = rig.case(Trigger::Crash, Code::CrashInRelease.with([nth])).await?;
        for _ in 0..depth {
            a.take(ask).await?;
        }
        let sent = crashes(&a, nth, a.release()).await?;
        // An inner release may need no request.
        recovers(rig, ask, &b).await.map(|()| sent || nth == 1)
    })
    .await?;

    // The client crashes while it waits. It polls until its timeout, so only its first requests
    // differ.
    each_request(4, async |nth| {
        let [a, b, c] = rig.case(Trigger::Crash, Code::CrashInQueue.with([nth])).await?;
        // A queue may keep a place until the holder's lease would have ended.
        c.take(Ask::lease(2 * rig.short())).await?;
        let sent = crashes(&a, nth, a.acquire(ask.waiting(ms(500)))).await?;
        c.give_up().await?;
        recovers(rig, ask, &b).await.map(|()| sent)
    })
    .await
}

/// Cuts `client` off for good: before request `nth` of `call`, or else after its return. For the
/// servers this is a crash. Returns whether the call had so many requests.
async fn crashes(
    client: &Actor,
    nth: usize,
    call: impl Future<Output = Checked<Reply>>,
) -> Checked<bool> {
    client.arm(Effect::Crash, nth);
    tokio::select! {
        reply = call => drop(reply?),
        _ = client.triggers(|| false) => {}
    }
    client.cut();
    Ok(client.disarm())
}

async fn recovers(rig: &Rig<'_>, crashed: Ask, next: &Actor) -> Checked {
    let limit = rig.outlives(crashed.lock.lease) + CRASH_SLACK;
    next.acquires(Ask::LONG, limit, Harm::Blocked, Code::BlockedByCrash).await.map(drop)
}

const CLOCKS: [(Way, Code); 2] =
    [(Way::Forward, Code::ClockAhead), (Way::Backward, Code::ClockBehind)];

async fn ends_by_any_clock(rig: &Rig<'_>) -> Checked {
    let [_, b, c] = rig.case(Trigger::Crash, Code::NotReleased).await?;
    let lease = rig.short();
    // A lease that does not end with a correct clock either is the subject of `lease.ends`.
    if lease_ends(rig, &b.take(Ask::lease(lease)).await?, lease, &c).await.is_err() {
        return Ok(());
    }

    for (way, code) in CLOCKS {
        rig.set_clock(way).await?;
        let [a, b] = rig.case(Trigger::ClockStep, code).await?;
        lease_ends(rig, &a.take(Ask::lease(lease)).await?, lease, &b).await?;
    }
    Ok(())
}

async fn clock(rig: &Rig<'_>) -> Checked {
    let mut confirmed = true;
    for (way, code) in CLOCKS {
        confirmed &= rig.set_clock(way).await?;
        let [a, b] = rig.case(Trigger::ClockStep, code).await?;
        let earlier = b.take(Ask::LONG).await?;
        a.is_denied(&earlier).await?;
        b.give_up().await?;
        let hold = a.finds_free(Code::NotFree).await?;
        b.is_denied(&hold).await?;
        a.give_up().await?;
        let later = b.finds_free(Code::NotFree).await?;
        if rig.subject.has_tokens() {
            hold.follows(&earlier).and(later.follows(&hold))?;
        }
    }

    if confirmed {
        return Ok(());
    }

    // The step has not reached the client, but its commands may show that it relies on its clock.
    let asks_for_time = rig.journal.first_sent("A", &["TIME"]).is_some();
    match rig.journal.first_sent("A", &["PXAT", "EXAT", "PEXPIREAT", "EXPIREAT"]) {
        Some(word) if !asks_for_time => {
            rig.describe(Trigger::ClockStep, Code::Tried);
            Err(Stop::defect(Harm::Unsafe, Code::SendsOwnTime.with([word])))
        }
        _ => Err(Stop::not_applicable(Code::ClockUnconfirmed)),
    }
}

async fn overrun(rig: &Rig<'_>) -> Checked {
    let [a, b] = rig.case(Trigger::SlowRequest, Code::HolderPauses).await?;
    a.take(Ask::lease(rig.short())).await?;
    rig.succeed(&a, &b, Ask::LONG).await?;
    Err(Stop::inherent(Harm::Unsafe, Code::Overlap.with([b.name(), a.name()])))
}

async fn late_reply(rig: &Rig<'_>) -> Checked {
    each_request(REQUESTS_MAX, async |nth| {
        let [a, b] = rig.case(Trigger::SlowRequest, Code::ReplyAfterLease.with([nth])).await?;
        let next = b.poll(Ask::LONG, Moment::now() + rig.outlives(rig.short()));
        let acquiring = a.acquire(Ask::lease(rig.short()));
        match a.interrupted((Effect::HoldReply, nth), acquiring, next).await? {
            Some((Reply { answer: Answer::Granted(_), returned, .. }, Ok(hold)))
                if returned > hold.returned =>
            {
                Err(Stop::inherent(Harm::Unsafe, Code::Overlap.with([a.name(), b.name()])))
            }
            Some(_) => Ok(true),
            None => Ok(false),
        }
    })
    .await
}
