//! What a lock does when its servers change.

use std::time::Duration;

use agents::agent::directed::protocol::Answer;
use results::audit::Outcome;
use results::audit::impact::Trigger;
use results::audit::property_id::PropertyId;
use strategies::clock::Moment;
use strategies::strategy::BackendKind;
use text::audit::Code;
use tokio::time::sleep;
use trials::faults::redis::replication_links::{RESET, SILENT};

use crate::checks::check::{Check, Need, Phase, Premise};
use crate::checks::steps::{RECOVERS_WITHIN, hands_over, ms};
use crate::rig::Rig;
use crate::rig::actor::Actor;
use crate::rig::ask::{Ask, Expiry, Hold};
use crate::rig::faults::STALL_MAX;
use crate::rig::stop::{Checked, Harm, Stop};

/// A lock that does not load its scripts again stays broken, so those faults come last.
pub(super) const CHECKS: &[Check] = &[
    Check::new(PropertyId::ServersReconnect, &[], |rig| Box::pin(reconnect(rig)))
        .given(&[Premise::HandsOver])
        .of_progress(),
    Check::new(PropertyId::ServersReconnect, &[], |rig| Box::pin(release_after_reset(rig)))
        .slow()
        .of_progress(),
    Check::new(PropertyId::ServersStalledReplicas, &[Need::Replicas], |rig| {
        Box::pin(stalled_replicas(rig))
    })
    .during(Phase::Alone),
    Check::new(PropertyId::ServersFailover, &[Need::ReplicasOrLeader], |rig| {
        Box::pin(failover(rig))
    })
    .during(Phase::Alone),
    Check::new(PropertyId::ServersReplicaWait, &[Need::Replicas], |rig| {
        Box::pin(replica_wait(rig))
    })
    .during(Phase::Alone),
    Check::new(PropertyId::ServersScriptFlush, &[Need::Scripts], |rig| Box::pin(script_flush(rig)))
        .during(Phase::Alone),
    Check::new(
        PropertyId::ServersScriptFlush,
        &[Need::Scripts, Need::Renewal, Need::Lease],
        |rig| Box::pin(renewal_after_flush(rig)),
    )
    .given(&[Premise::Renews])
    .during(Phase::Alone),
    Check::new(PropertyId::ServersDataLoss, &[Need::Restart], |rig| Box::pin(data_loss(rig)))
        .during(Phase::Alone),
    Check::new(PropertyId::ServersRestart, &[Need::Restart], |rig| Box::pin(restart(rig)))
        .given(&[Premise::HandsOver])
        .during(Phase::Alone),
];

/// A session that outlasts a restart or an election.
const LONG_SESSION: Duration = Duration::from_secs(30);

/// Expects `client` to acquire and release a free key soon. Each connection of its pool may fail
/// once, and each failure may leave its key locked.
async fn works(rig: &Rig<'_>, client: &Actor) -> Checked {
    let deadline = Moment::now() + RECOVERS_WITHIN;
    loop {
        let client = rig.elsewhere(client).await?;
        let mut reply = client.acquire(Ask::FAULTED).await?;
        if let Answer::Granted(_) = reply.answer {
            reply = client.release().await?;
        }
        match reply.answer {
            Answer::Removed | Answer::NotHeld | Answer::Unverified => return Ok(()),
            _ if reply.called < deadline => sleep(ms(100)).await,
            _ => return Err(client.unserved(&reply, Harm::Blocked, Code::FreeKeyDenied)),
        }
    }
}

async fn reset_connections(client: &Actor) {
    client.cut();
    sleep(ms(200)).await;
    client.reconnect();
}

async fn reconnect(rig: &Rig<'_>) -> Checked {
    let [a, b] = rig.case(Trigger::FailedRequest, Code::ConnectionsReset).await?;
    // This opens the connections of a waiter.
    hands_over(&b, &a).await?;
    reset_connections(&a).await;
    works(rig, &a).await?;
    hands_over(&b, &a).await
}

/// Expects a release to return, also if the library has noticed the loss of its connection and has
/// cleaned up by itself.
async fn release_after_reset(rig: &Rig<'_>) -> Checked {
    let [a] = rig.case(Trigger::FailedRequest, Code::ResetDuringHold).await?;
    a.take(Ask::LONG).await?;
    reset_connections(&a).await;
    sleep(rig.session.get()).await;

    let reply = a.release().await?;
    if reply.answer == Answer::Silent {
        return Err(a.unserved(&reply, Harm::FailedCall, Code::NoAnswer));
    }
    Ok(())
}

async fn script_flush(rig: &Rig<'_>) -> Checked {
    let [a, b] = rig.case(Trigger::Failover, Code::AfterScriptFlush).await?;
    rig.flush_scripts().await?;
    let reply = a.acquire(Ask::LONG.waiting(ms(1_000))).await?;
    if a.hold(Ask::LONG, &reply).is_none() {
        return Err(a.unserved(&reply, Harm::Blocked, Code::FreeKeyDenied));
    }
    rig.flush_scripts().await?;
    a.give_up().await.map_err(|stop| Stop::suspect(Harm::FailedCall, stop.message))?;
    b.finds_free(Code::NotFree).await.map(drop)
}

async fn renewal_after_flush(rig: &Rig<'_>) -> Checked {
    let [a, b] = rig.case(Trigger::Failover, Code::AfterScriptFlush).await?;
    let lease = rig.session.get();
    let hold = a.take(Ask::renewed(lease)).await?;
    rig.flush_scripts().await?;
    b.stays_denied(&hold, lease * 5 / 4).await
}

async fn restart(rig: &Rig<'_>) -> Checked {
    let [a, b] = rig.case(Trigger::Failover, Code::AfterRestart).await?;
    rig.restart(false).await?;
    works(rig, &a).await?;
    works(rig, &b).await?;
    hands_over(&b, &a).await
}

async fn data_loss(rig: &Rig<'_>) -> Checked {
    rig.session.set(LONG_SESSION);
    let [a, b] = rig.case(Trigger::Failover, Code::HeldThroughRestart).await?;
    let hold = a.take(Ask::LONG).await?;
    rig.restart(false).await?;
    survives(&hold, &rig.reopen(&b).await?).await
}

/// Expects `hold` to be intact. Its loss is inherent and not a defect, because no client can keep
/// its servers from losing it.
async fn survives(hold: &Hold, other: &Actor) -> Checked {
    other.is_denied(hold).await.map_err(|stop| match stop.outcome {
        Outcome::Defect => Stop::inherent(Harm::Unsafe, stop.message),
        _ => stop,
    })
}

async fn failover(rig: &Rig<'_>) -> Checked {
    if !rig.subject.has_replicas() {
        rig.session.set(LONG_SESSION);
        let [a, b] = rig.case(Trigger::Failover, Code::HeldThroughElection).await?;
        let hold = a.take(Ask::LONG).await?;
        rig.restart(true).await?;
        works(rig, &b).await?;
        return b.is_denied(&hold).await;
    }

    rig.backend.set(BackendKind::RedisReplicated);
    // A lock that waits for its replicas grants nothing while they stall. It may stop waiting once
    // the master reports that it has none.
    for how in [RESET, SILENT] {
        let clients = rig.case(Trigger::Failover, Code::AcquiredBeforeFailover).await?;
        Box::pin(fails_over(rig, how, clients)).await?;
    }
    Ok(())
}

/// Lets `a` acquire while nothing reaches the replicas, and `b` try the lock after a failover.
async fn fails_over(rig: &Rig<'_>, how: &str, [a, mut b]: [Actor; 2]) -> Checked {
    let reply = rig.without_replicas(how, true, a.acquire(Ask::FAULTED)).await??;
    if !rig.finds_master() {
        b = rig.reopen(&b).await?;
    }
    // The next case has another master.
    a.retire();
    b.retire();
    works(rig, &b).await?;
    let Some(hold) = a.hold(Ask::FAULTED, &reply) else { return Ok(()) };
    survives(&hold, &b).await
}

async fn replica_wait(rig: &Rig<'_>) -> Checked {
    rig.backend.set(BackendKind::RedisReplicated);
    let [a, b] = rig.case(Trigger::Failover, Code::AcquiredAfterReplicasReturned).await?;

    let earlier = rig.elsewhere(&a).await?;
    let reply = rig.without_replicas(SILENT, false, earlier.acquire(Ask::FAULTED)).await??;
    if matches!(reply.answer, Answer::Granted(_))
        && reply.returned.since(reply.called) < STALL_MAX / 2
    {
        return Err(Stop::not_applicable(Code::NoReplicaWait));
    }

    rig.without_replicas(RESET, false, works(rig, &a)).await??;
    Box::pin(fails_over(rig, SILENT, [a, b])).await.map_err(|stop| match stop.outcome {
        Outcome::Inherent => Stop::suspect(Harm::Unsafe, stop.message),
        _ => stop,
    })
}

/// Acquires and releases once. A semaphore gets its permits with that.
async fn use_once(client: &Actor) -> Checked {
    client.take(Ask::LONG).await?;
    client.give_up().await.map(drop)
}

async fn stalled_replicas(rig: &Rig<'_>) -> Checked {
    rig.backend.set(BackendKind::RedisReplicated);
    Box::pin(denied_without_replicas(rig)).await?;
    acquired_without_replicas(rig).await
}

async fn denied_without_replicas(rig: &Rig<'_>) -> Checked {
    let [a, b, c] = rig.case(Trigger::SlowRequest, Code::DeniedWithoutReplicas).await?;
    // WAIT concerns the writes of one connection. So a sibling writes, and `A` tries often enough
    // to get that connection from a pool.
    let writer = rig.elsewhere(&a.sibling()).await?;
    use_once(&writer).await?;
    use_once(&a).await?;
    let hold = b.take(Ask::LONG).await?;

    let trying = async {
        let end = Moment::now() + ms(2_500);
        while Moment::now() < end {
            let reply = a.acquire(Ask::FAULTED).await?;
            if a.hold(Ask::FAULTED, &reply).is_some() {
                return Err(hold.overlap(&a.name(), reply.returned));
            }
            sleep(ms(15)).await;
        }
        Ok(())
    };
    let both = async { tokio::try_join!(writer.acquire(Ask::FAULTED), trying) };
    rig.without_replicas(SILENT, false, both).await??;
    c.is_denied(&hold).await
}

async fn acquired_without_replicas(rig: &Rig<'_>) -> Checked {
    let [a, b, c] = rig.case(Trigger::SlowRequest, Code::AcquiredWithoutReplicas).await?;
    use_once(&a).await?;
    // The lease must outlast the acquire, or a hold that it leaves would end unseen.
    let ask = Ask::lease(Ask::FAULTED.grace).answered_within(Ask::FAULTED.grace);
    let reply = rig.without_replicas(SILENT, false, a.acquire(ask)).await??;

    if a.hold(ask, &reply).is_none() {
        let retried = a.poll(Ask::LONG, Moment::now() + ask.lock.lease).await?;
        // Without a lease, a permit whose acquire failed may be gone for good.
        if retried.is_err() && rig.subject.expiry == Expiry::Never {
            return Ok(());
        }
        retried.map_err(|reply| a.unserved(&reply, Harm::Blocked, Code::StuckAfterError))?;
    }

    a.give_up().await?;
    let hold = b.finds_free(Code::HeldAfterRelease).await?;
    c.is_denied(&hold).await
}
