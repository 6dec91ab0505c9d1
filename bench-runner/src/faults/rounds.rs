//! When the contenders ask for locks: whenever an injection may have freed one that is still in use.

use std::time::Duration;

use results::history::injection::Injection;

use crate::agent::pool::Agents;
use crate::agent::protocol::Keys;
use crate::faults::fault::Target;
use crate::faults::network::{drop_subscriptions, partition};
use crate::faults::{clock_jump, find};

/// The last round starts this long before a fault is undone, by when a lease may have expired.
const LEAD: Duration = Duration::from_millis(50);

/// How long into a fault that `lasts` so long its last round starts, if it has one.
pub(super) fn last(injection: &Injection, lasts: Duration) -> Option<Duration> {
    lasts.checked_sub(LEAD).filter(|after| !injection.away && *after >= LEAD)
}

/// A round while `injection` is in effect.
pub(super) async fn during(injection: &Injection, agents: &mut Agents) {
    if !injection.away || injection.fault == partition::ENTRY.name {
        // After a loss of data, an awaited key may be free, and belongs to its waiters.
        let of_process = find(&injection.fault).is_some_and(|it| it.target == Target::Process);
        round(injection, if of_process { Keys::Held } else { Keys::Awaited }, agents).await;
    } else if injection.back.is_some() {
        round(injection, Keys::Held, agents).await;
    }
}

/// A round when `injection` is over, which lasted so long.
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

/// A round of the agents that `injection` does not hinder. A wrong clock hinders nobody.
pub(super) async fn ask(injection: &Injection, keys: Keys, agents: &mut Agents) {
    let hindered =
        injection.workers.as_deref().filter(|_| injection.fault != clock_jump::ENTRY.name);
    agents.contend(keys, hindered.unwrap_or_default()).await;
}
