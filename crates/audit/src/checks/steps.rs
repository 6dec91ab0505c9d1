//! Steps that several checks share.

use std::time::Duration;

use agents::agent::directed::handle::Reply;
use agents::agent::directed::protocol::Answer;
use results::audit::impact::Trigger;
use strategies::clock::Moment;
use text::audit::Code;
use tokio::time::sleep;

use crate::rig::Rig;
use crate::rig::actor::Actor;
use crate::rig::ask::{Ask, Hold};
use crate::rig::stop::{Checked, Harm, Stop};

/// The most requests of one call that get a case of their own.
pub(super) const REQUESTS_MAX: usize = 6;

/// How long after its end a lease may still deny an acquire. It is less than the error of rounding
/// up to whole seconds.
pub(super) const LEASE_SLACK: Duration = Duration::from_millis(500);

/// How long a waiter may take to acquire a lock that has become free, allowing for a long backoff.
pub(crate) const WAKES_WITHIN: Duration = Duration::from_secs(6);

/// How long a client may fail after its servers are back.
pub(crate) const RECOVERS_WITHIN: Duration = Duration::from_secs(8);

/// A waiter whose timeout ends well after it should have acquired.
pub(crate) const WAITER: Ask = Ask::LONG.waiting(Duration::from_secs(10));

pub(crate) const fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

/// Runs `case` for request 1, 2 and so on, until it returns `false` because the lock sent fewer.
pub(super) async fn each_request(
    most: usize,
    case: impl AsyncFn(usize) -> Checked<bool>,
) -> Checked {
    for nth in 1..=most {
        if !case(nth).await? {
            return if nth == 1 { Err(Stop::undecided(Code::NoTraffic)) } else { Ok(()) };
        }
    }
    Ok(())
}

/// Expects `next` to acquire once `hold`, with this `lease`, has lasted as long as any other.
pub(super) async fn lease_ends(
    rig: &Rig<'_>,
    hold: &Hold,
    lease: Duration,
    next: &Actor,
) -> Checked {
    ends_within(hold, lease, rig.subject.lease_excess.get(), next).await
}

/// Expects `next` to acquire once `hold` has outlasted its `lease` by `excess`.
pub(super) async fn ends_within(
    hold: &Hold,
    lease: Duration,
    excess: Duration,
    next: &Actor,
) -> Checked {
    let lease = next.with_common_lease(Ask::lease(lease)).lock.lease;
    match next.poll(Ask::LONG, hold.returned + lease + excess + LEASE_SLACK).await? {
        Ok(_) => Ok(()),
        Err(reply) if reply.answer == Answer::Denied => {
            let after = reply.called.since(hold.returned);
            let outlasted = Code::LeaseOutlasted.with([
                hold.holder.clone(),
                lease.as_millis().to_string(),
                next.name(),
                after.as_millis().to_string(),
            ]);
            Err(Stop::suspect(Harm::Blocked, outlasted))
        }
        Err(reply) => Err(Stop::undecided(next.trouble(&reply, Code::NotFree))),
    }
}

/// Lets `waiter` wait while `freeing` runs, and expects it to acquire soon afterwards or to fail
/// with an error. `freeing` takes about `length`. Returns the reply, and the result of `freeing`.
pub(super) async fn wakes<T>(
    waiter: &Actor,
    length: Duration,
    freeing: impl Future<Output = Checked<T>>,
) -> Checked<(Reply, T)> {
    let freeing = async { Ok((freeing.await?, Moment::now())) };
    // The last attempt of a waiter that slept until its timeout must not pass for a wake-up.
    let ask = WAITER.waiting(WAITER.lock.patience + length);
    let (reply, (result, freed)) = tokio::try_join!(waiter.acquire(ask), freeing)?;

    let late = reply.returned.since(freed);
    match reply.answer {
        Answer::Failed(_) => Ok((reply, result)),
        _ if late > WAKES_WITHIN => Err(Stop::suspect(
            Harm::Blocked,
            Code::SleptOn.with([waiter.name(), late.as_secs().to_string()]),
        )),
        Answer::Granted(_) => Ok((reply, result)),
        _ => Err(waiter.unserved(&reply, Harm::Contract, Code::WaiterDenied)),
    }
}

/// Expects `waiter` to acquire when `holder` releases, with no fault in between.
pub(super) async fn hands_over(holder: &Actor, waiter: &Actor) -> Checked {
    holder.take(Ask::LONG).await?;
    let freeing = async {
        sleep(ms(300)).await;
        holder.give_up().await
    };
    match wakes(waiter, ms(300), freeing).await? {
        (reply @ Reply { answer: Answer::Failed(_), .. }, _) => {
            Err(waiter.unserved(&reply, Harm::Contract, Code::WaiterDenied))
        }
        _ => waiter.give_up().await.map(drop),
    }
}

/// Finds out whether a thread can acquire a lock that it holds.
pub(super) async fn is_reentrant(rig: &Rig<'_>) -> Checked<bool> {
    if let Some(known) = rig.subject.reentrant.get() {
        return Ok(known);
    }
    let [a] = rig.case(Trigger::NoFault, Code::Reenters).await?;
    a.take(Ask::LONG).await?;
    // A lock that is not reentrant may also fail, or wait for itself.
    let reentrant = matches!(a.acquire(Ask::LONG).await?.answer, Answer::Granted(_));
    rig.subject.reentrant.set(Some(reentrant));
    Ok(reentrant)
}

pub(super) async fn sleep_until(moment: Moment) {
    sleep(moment.since(Moment::now())).await;
}
