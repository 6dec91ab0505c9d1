//! The steps of the RedLock algorithm.

use agents::agent::directed::protocol::Answer;
use proxy::condition::Condition;
use proxy::tap::Effect;
use results::audit::impact::Trigger;
use results::audit::property_id::PropertyId;
use text::audit::Code;
use tokio::time::sleep;

use crate::checks::check::{Check, Need, Premise};
use crate::checks::steps::{REQUESTS_MAX, each_request, ms};
use crate::rig::Rig;
use crate::rig::actor::Actor;
use crate::rig::ask::{Ask, Hold};
use crate::rig::stop::{Checked, Harm, Stop};

const SPARE: &[Need] = &[Need::Quorum, Need::SpareNodes];
const MAJORITY: &[Premise] = &[Premise::MajoritySuffices];

pub(super) const CHECKS: &[Check] = &[
    Check::new(PropertyId::QuorumMajority, &[Need::Quorum], |rig| Box::pin(majority(rig))),
    Check::new(PropertyId::QuorumMinority, SPARE, |rig| Box::pin(minority(rig))).slow(),
    Check::new(PropertyId::QuorumValidity, &[Need::Quorum, Need::Lease], |rig| {
        Box::pin(validity(rig))
    }),
    Check::new(PropertyId::QuorumRollback, SPARE, |rig| Box::pin(rollback(rig)))
        .given(MAJORITY)
        .of_progress(),
    Check::new(PropertyId::QuorumRollback, SPARE, |rig| Box::pin(late_rollback(rig)))
        .given(MAJORITY)
        .slow(),
    Check::new(PropertyId::QuorumRelease, SPARE, |rig| Box::pin(release(rig)))
        .given(MAJORITY)
        .of_progress(),
];

/// Leaves `client` only the first half of the nodes, rounded down, and lets it try to acquire.
async fn on_half(client: &Actor) -> Checked<Option<Hold>> {
    client.cut_from(client.servers() / 2..client.servers());
    Ok(client.hold(Ask::FAULTED, &client.acquire(Ask::FAULTED).await?))
}

/// Leaves `client` only the smallest majority that starts with the first node.
fn on_majority(client: &Actor) {
    client.cut_from(client.servers() / 2 + 1..client.servers());
}

pub(super) async fn majority_suffices(rig: &Rig<'_>) -> Checked {
    let [a] = rig.case(Trigger::FailedRequest, Code::BareMajority).await?;
    on_majority(&a);
    a.acquires(Ask::FAULTED, ms(1_000), Harm::Blocked, Code::FreeKeyDenied).await.map(drop)
}

async fn majority(rig: &Rig<'_>) -> Checked {
    let [a] = rig.case(Trigger::FailedRequest, Code::HalfReachable).await?;
    if on_half(&a).await?.is_some() {
        return Err(Stop::defect(Harm::Unsafe, Code::GrantedAnyway));
    }

    let [a, b] = rig.case(Trigger::FailedRequest, Code::MajorityHeld).await?;
    on_majority(&b);
    // A lock that needs more than a majority is the subject of `quorum.minority`.
    let Some(hold) = b.hold(Ask::FAULTED, &b.acquire(Ask::FAULTED).await?) else { return Ok(()) };
    a.is_denied(&hold).await?;

    // The tie needs an even number of nodes, and a lock may reject fewer than three.
    if a.servers() < 5 {
        return Ok(());
    }
    let a = rig.reopen_without(&a, 2 - a.servers() % 2).await?;
    rig.describe(Trigger::NoFault, Code::TiedVote);
    let reply = a.acquire(Ask::LONG).await?;
    if reply.answer == Answer::Silent {
        return Err(a.unserved(&reply, Harm::FailedCall, Code::NoAnswer));
    }
    if a.hold(Ask::LONG, &reply).is_some() {
        return Err(hold.overlap("A", reply.returned));
    }
    Ok(())
}

async fn minority(rig: &Rig<'_>) -> Checked {
    for (trigger, code) in
        [(Trigger::FailedRequest, Code::MinorityDown), (Trigger::SlowRequest, Code::MinoritySilent)]
    {
        let [a, b] = rig.case(trigger, code).await?;
        let minority = 0..(a.servers() - 1) / 2;
        if code == Code::MinorityDown {
            a.cut_from(minority);
        } else {
            a.stall(minority);
        }
        // A library may give each node a share of the timeout.
        let ask = Ask::FAULTED.waiting(ms(1_000));
        let hold = a.acquires(ask, ms(1_000), Harm::Blocked, Code::FreeKeyDenied).await?;
        b.is_denied(&hold).await?;
        a.release().await?;
        b.finds_free(Code::NotFree).await?;
    }
    Ok(())
}

async fn validity(rig: &Rig<'_>) -> Checked {
    // The delay must stay below the lock's timeout for a node, which is not known.
    for (lease, excess) in [(10, 5), (30, 10), (300, 100)] {
        let lease = rig.whole(ms(lease));
        let delay = lease + ms(excess);
        let what = Code::SlowerThanLease.with([delay, lease].map(|it| it.as_millis()));
        let [a] = rig.case(Trigger::SlowRequest, what).await?;
        let mut slow = Condition::default();
        slow.to_client.delay = delay;
        a.disturb(0..a.servers(), &slow, Code::Slowed.with([delay.as_millis()]));

        let ask = Ask::lease(lease);
        if a.hold(ask, &a.acquire(ask).await?).is_some() {
            return Err(Stop::defect(Harm::Unsafe, Code::GrantedAnyway));
        }
    }
    Ok(())
}

async fn rollback(rig: &Rig<'_>) -> Checked {
    let [a, b] = rig.case(Trigger::FailedRequest, Code::HalfReachable).await?;
    if on_half(&a).await?.is_some() {
        return Err(Stop::inconclusive(Code::DependsOn.with([PropertyId::QuorumMajority])));
    }
    on_majority(&b);
    b.acquires(Ask::FAULTED, ms(1_000), Harm::StaysTaken, Code::NodesStayLocked).await?;

    let [a, b, c] = rig.case(Trigger::FailedRequest, Code::MinorityWon).await?;
    b.cut_from(0..(b.servers() - 1) / 2);
    a.is_denied(&b.take(Ask::FAULTED).await?).await?;
    b.release().await?;
    on_majority(&c);
    c.acquires(Ask::FAULTED, ms(1_000), Harm::StaysTaken, Code::NodesStayLocked).await.map(drop)
}

async fn late_rollback(rig: &Rig<'_>) -> Checked {
    each_request(REQUESTS_MAX, async |nth| {
        let [a, b, c] = rig.case(Trigger::FailedRequest, Code::DelayedRollback.with([nth])).await?;
        a.with_common_lease(Ask::lease(rig.short()));
        b.cut_from(0..(b.servers() - 1) / 2);
        b.take(Ask::FAULTED).await?;

        let succeeding = async {
            b.release().await?;
            on_majority(&c);
            // Any earlier, a retry of its old acquire could take the nodes that it did not reach.
            rig.succeed(&a, &c, Ask::FAULTED).await.inspect(|_| b.reconnect())
        };
        let acquiring = a.acquire(Ask::lease(rig.short()).answered_within(Ask::FAULTED.grace));
        match a.interrupted((Effect::HoldRequest, nth), acquiring, succeeding).await? {
            // Late requests may lock other nodes for one lease, which would hide the loss.
            Some((_, next)) => b.stays_denied(&next, rig.short()).await.map(|()| true),
            None => Ok(false),
        }
    })
    .await
}

async fn release(rig: &Rig<'_>) -> Checked {
    let [a, b] = rig.case(Trigger::FailedRequest, Code::OneReplyLost).await?;
    a.arm_for(0..1, Effect::LoseReply, 1);
    a.take(Ask::FAULTED).await?;
    // The client may need a moment to reconnect.
    sleep(rig.short() / 2).await;
    a.give_up().await?;
    on_majority(&b);
    b.acquires(Ask::FAULTED, ms(1_000), Harm::StaysTaken, Code::NodesStayLocked).await.map(drop)
}
