//! Schedules the contenders' rounds of acquires: whenever an injection may have freed a lock that
//! is still in use.

use std::time::Duration;

use results::history::injection::Injection;

use crate::agent::pool::Agents;
use crate::agent::protocol::Keys;
use crate::faults::fault::Target;
use crate::faults::network::{drop_subscriptions, partition};
use crate::faults::{clock_jump, find};

/// The last round starts this long before a fault is undone, by when a lease may have expired.
const LEAD: Duration = Duration::from_millis(50);

/// The offset of the last round into a fault of duration `lasts`, if it has such a round.
pub(super) fn last(injection: &Injection, lasts: Duration) -> Option<Duration> {
    lasts.checked_sub(LEAD).filter(|after| !injection.away && *after >= LEAD)
}

/// Starts a round while `injection` is in effect.
pub(super) async fn during(injection: &Injection, agents: &mut Agents) {
    if !injection.away || injection.fault == partition::ENTRY.name {
        // After data loss, an awaited key may be free, and should be left to its waiters.
        let of_process = find(&injection.fault).is_some_and(|it| it.target == Target::Process);
        round(injection, if of_process { Keys::Held } else { Keys::Awaited }, agents).await;
    } else if injection.back.is_some() {
        round(injection, Keys::Held, agents).await;
    }
}

/// Starts a round after `injection`, whose duration was `lasted`.
pub(super) async fn after(injection: &Injection, lasted: Duration, agents: &mut Agents) {
    if injection.workers.is_none() {
        round(injection, Keys::Held, agents).await;
    } else if lasted.is_zero() {
        round(injection, Keys::Awaited, agents).await;
    }
}

async fn round(injection: &Injection, keys: Keys, agents: &mut Agents) {
    // A contender's release would wake the waiter that missed its notification.
    if injection.proof.is_some() && injection.fault != drop_subscriptions::ENTRY.name {
        ask(injection, keys, agents).await;
    }
}

/// Starts a round in the agents that `injection` does not block. A clock jump blocks no agent.
pub(super) async fn ask(injection: &Injection, keys: Keys, agents: &mut Agents) {
    let hindered =
        injection.workers.as_deref().filter(|_| injection.fault != clock_jump::ENTRY.name);
    agents.contend(keys, hindered.unwrap_or_default()).await;
}
