//! How a watchdog keeps a lease alive, and when it stops.

use std::time::Duration;

use proxy::condition::{Condition, Way};
use proxy::tap::Effect;
use results::audit::impact::Trigger;
use results::audit::property_id::PropertyId;
use text::audit::Code;
use tokio::time::sleep;

use crate::checks::check::{Check, Need, Premise};
use crate::checks::steps::{each_request, lease_ends, ms};
use crate::rig::Rig;
use crate::rig::actor::{Actor, SETTLE};
use crate::rig::ask::{Ask, Expiry, Hold};
use crate::rig::stop::{Checked, Harm, Stop};

const LEASE: &[Need] = &[Need::Renewal, Need::Lease];
const EXPIRES: &[Premise] = &[Premise::LeaseEnds];

pub(super) const CHECKS: &[Check] = &[
    Check::new(PropertyId::RenewalContinues, &[Need::Renewal, Need::LeaseOrSession], |rig| {
        Box::pin(continues_after_loss(rig))
    })
    .given(&[Premise::Renews])
    .slow(),
    Check::new(PropertyId::RenewalContinues, LEASE, |rig| Box::pin(keeps_pace(rig))).slow(),
    Check::generated(PropertyId::RenewalOutage, &[Need::Renewal, Need::KeepAlive]),
    Check::new(PropertyId::RenewalStops, LEASE, |rig| Box::pin(stops(rig)))
        .given(EXPIRES)
        .slow()
        .of_progress(),
    Check::new(PropertyId::RenewalLost, LEASE, |rig| Box::pin(lost(rig)))
        .given(EXPIRES)
        .slow()
        .of_progress(),
    Check::new(PropertyId::RenewalLost, LEASE, |rig| Box::pin(keeps_next_owner(rig)))
        .given(&[Premise::LeaseEnds, Premise::ChecksOwner])
        .slow(),
];

/// Expects a renewed lock to stay held for several leases.
pub(super) async fn long_hold(rig: &Rig<'_>) -> Checked {
    let [a, b] = rig.case(Trigger::NoFault, Code::LongHold).await?;
    let lease = rig.session.get();
    // What the watchdog remembers of an earlier hold must not matter.
    a.take(Ask::renewed(lease)).await?;
    a.give_up().await?;
    let hold = a.take(Ask::renewed(lease)).await?;

    // The watchdog of a client serves all its locks.
    let other = rig.elsewhere(&a.sibling()).await?;
    other.take(Ask::renewed(lease)).await?;
    other.give_up().await?;
    b.stays_denied(&hold, rig.measured(4 * lease)).await
}

/// Expects a watchdog not to fall further behind with each slow reply.
async fn keeps_pace(rig: &Rig<'_>) -> Checked {
    let lease = rig.session.get();
    let [a, b] = rig.case(Trigger::SlowRequest, Code::LongHold).await?;
    let hold = a.take(Ask::renewed(lease)).await?;

    let delay = lease / 10;
    let slow = Condition { to_client: Way { delay, ..Way::default() }, ..Condition::default() };
    let remark = Code::RepliesSlow.with([delay.as_millis()]);
    rig.describe_with(Trigger::SlowRequest, vec![Code::LongHold.into(), remark.clone()]);
    a.disturb(0..a.servers(), &slow, remark);

    // A watchdog may leave less time than that for one reply, and another check tests if it renews.
    b.stays_denied(&hold, rig.measured(lease * 3 / 2)).await.map_err(|stop| {
        if stop.harm.is_none() {
            return stop;
        }
        Stop::pass_with(Code::PaceUntested.with([delay.as_millis()]))
    })?;
    b.stays_denied(&hold, lease * 7 / 2).await
}

async fn continues_after_loss(rig: &Rig<'_>) -> Checked {
    if rig.subject.expiry != Expiry::Lease {
        return Ok(());
    }

    let lease = rig.session.get();
    let [a, b] = rig.case(Trigger::SlowRequest, Code::RenewedAfterLoss).await?;
    if loses(rig, &a, 1, (&b, Ask::lease(rig.short()))).await?.is_some() {
        a.disarm();
        a.release().await?;
        b.release().await?;
        b.stays_denied(&a.take(Ask::renewed(lease)).await?, lease * 3 / 2).await?;
    }
    Ok(())
}

async fn stops(rig: &Rig<'_>) -> Checked {
    let lease = rig.session.get();
    let [a, b] = rig.case(Trigger::NoFault, Code::RenewedThenReleased).await?;
    a.take(Ask::renewed(lease)).await?;
    sleep(lease / 2).await;
    let released = a.give_up().await?.returned;
    sleep(lease * 3 / 2).await;

    // A short burst after the release is allowed: one renewal may have been under way, or may
    // find out that the lock is gone.
    if let [first, .., last] = rig.journal.requests(&a.name(), released + ms(200))[..]
        && last.since(first) > lease / 5
    {
        return Err(Stop::suspect(Harm::Contract, Code::RenewsAfterRelease));
    }
    b.finds_free(Code::NotFree).await?;

    let [a, b] = rig.case(Trigger::NoFault, Code::RenewedThenFixed).await?;
    a.take(Ask::renewed(lease)).await?;
    a.give_up().await?;
    lease_ends(rig, &a.take(Ask::lease(rig.short())).await?, rig.short(), &b).await
}

async fn lost(rig: &Rig<'_>) -> Checked {
    // Renewals never end, so only the first requests differ.
    each_request(3, async |nth| {
        let [a, b, c] = rig.case(Trigger::SlowRequest, Code::DelayedRenewal.with([nth])).await?;
        let Some(next) = loses(rig, &a, nth, (&b, Ask::lease(rig.short()))).await? else {
            return Ok(false);
        };
        a.disarm();
        lease_ends(rig, &next, rig.short(), &c).await.map(|()| true)
    })
    .await?;

    let [a, b, c] = rig.case(Trigger::SlowRequest, Code::RenewalOfFreeKey).await?;
    if loses(rig, &a, 1, (&b, Ask::lease(rig.short()))).await?.is_some() {
        b.give_up().await?;
        a.disarm();
        sleep(rig.session.get() / 2).await;
        c.acquires(Ask::LONG, Duration::ZERO, Harm::Blocked, Code::Retaken).await?;
    }
    Ok(())
}

/// A renewal that writes its owner over that of the next holder lets its release free that lock.
async fn keeps_next_owner(rig: &Rig<'_>) -> Checked {
    each_request(2, async |nth| {
        let what = vec![Code::DelayedRenewal.with([nth]), Code::ThenReleased.into()];
        let [a, b, c] = rig.case_with(Trigger::SlowRequest, what, &[]).await?;
        let Some(next) = loses(rig, &a, nth, (&b, Ask::LONG)).await? else { return Ok(false) };
        a.disarm();
        sleep(SETTLE).await;
        a.release().await?;
        c.is_denied(&next).await.map(|()| true)
    })
    .await
}

/// Holds back the renewals of `holder` from request `nth` on, until `next` has the lock by its `ask`.
/// `None` if there is no such request.
async fn loses(
    rig: &Rig<'_>,
    holder: &Actor,
    nth: usize,
    (next, ask): (&Actor, Ask),
) -> Checked<Option<Hold>> {
    let lease = rig.session.get();
    holder.take(Ask::renewed(lease)).await?;
    holder.arm(Effect::HoldRequest, nth);
    if !holder.triggers_within(2 * lease).await {
        return Ok(None);
    }
    sleep(lease.saturating_sub(rig.short())).await;
    rig.succeed(holder, next, ask).await.map(Some)
}
