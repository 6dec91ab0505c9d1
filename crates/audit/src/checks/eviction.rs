//! A holder that loses one key of its lock, as by an eviction, and is not told.
//!
//! Unlike after the end of a lease, its clock and its other keys still say that it holds the lock.

use results::audit::impact::Trigger;
use results::audit::property_id::PropertyId;
use text::audit::Code;

use crate::checks::check::{Check, Need, Premise};
use crate::checks::steps::lease_ends;
use crate::rig::Rig;
use crate::rig::actor::Actor;
use crate::rig::ask::{Ask, Hold};
use crate::rig::stop::Checked;

pub(super) const CHECKS: &[Check] = &[
    Check::new(PropertyId::ReleaseLate, &[Need::Lease], |rig| Box::pin(before_release(rig)))
        .given(&[Premise::ExcludesProcesses, Premise::ChecksOwner]),
    Check::new(PropertyId::RenewalLost, &[Need::Renewal, Need::Lease], |rig| {
        Box::pin(before_renewal(rig))
    })
    .given(&[Premise::LeaseEnds])
    .slow()
    .of_progress(),
];

async fn before_release(rig: &Rig<'_>) -> Checked {
    each_key(rig, Code::EvictedBeforeRelease, [Ask::LONG; 2], async |a, next, c| {
        a.release().await?;
        c.is_denied(next).await
    })
    .await
}

async fn before_renewal(rig: &Rig<'_>) -> Checked {
    let asks = [Ask::renewed(rig.session.get()), Ask::lease(rig.short())];
    each_key(rig, Code::EvictedBeforeRenewal, asks, async |_, next, c| {
        lease_ends(rig, next, rig.short(), c).await
    })
    .await
}

/// Runs a case for each key of a hold that has a TTL. `A` acquires by the `first` ask, and loses that key.
/// If `B` then acquires by the `second`, `check` gets `A`, the hold of `B`, and `C`.
async fn each_key(
    rig: &Rig<'_>,
    what: Code,
    [first, second]: [Ask; 2],
    check: impl AsyncFn(&Actor, &Hold, &Actor) -> Checked,
) -> Checked {
    let mut keys = usize::from(rig.subject.is_on_redis());
    let mut index = 0;
    while index < keys {
        let [a, b, c] = rig.case(Trigger::Failover, what).await?;
        a.take(first).await?;
        let names = a.objects().expiring().await;
        a.loses_key(|name| names.get(index).is_some_and(|it| it == name)).await;
        a.show_state().await;

        if let Some(next) = b.hold(second, &b.acquire(second).await?) {
            check(&a, &next, &c).await?;
        }
        keys = names.len();
        index += 1;
    }
    Ok(())
}
