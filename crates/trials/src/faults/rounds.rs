//! Decides when the contenders run. A *contender* is an extra client in each agent (load process)
//! that tries to acquire the locks in use; a series of its attempts is a *round*. A round starts
//! whenever an injection may have freed a lock whose holder is still working: if a contender
//! acquires that lock, the history shows the violation.

use std::time::Duration;

use agents::agent::pool::Agents;
use agents::agent::protocol::Keys;
use history::injection::Injection;
use history::injection::property::Property;

use crate::faults::fault::Target;
use crate::faults::find;

/// The last round starts this long before a fault is healed: as late as possible, so that leases
/// have had time to expire.
const LEAD: Duration = Duration::from_millis(50);

/// The time from the start of a fault of duration `lasts` to its last round. `None` if the fault is
/// too short, or makes the servers unavailable.
pub(super) fn last(injection: &Injection, lasts: Duration) -> Option<Duration> {
    lasts.checked_sub(LEAD).filter(|after| !injection.away && *after >= LEAD)
}

/// Starts a round while `injection` is in effect.
pub(super) async fn during(injection: &Injection, agents: &mut Agents) {
    if !injection.away || injection.has(Property::CutsLinks) {
        // A fault in the server process may lose data, and so free a key that workers are waiting
        // for. Leave such keys to their waiters, and try only the keys that workers hold.
        let of_process = find(&injection.fault).is_some_and(|it| it.target == Target::Process);
        round(injection, if of_process { Keys::Held } else { Keys::Awaited }, agents).await;
    } else if injection.back.is_some() {
        round(injection, Keys::Held, agents).await;
    }
}

/// Starts a round after `injection` is healed, if it targeted servers or if its duration, `lasted`,
/// was zero.
pub(super) async fn after(injection: &Injection, lasted: Duration, agents: &mut Agents) {
    if injection.workers.is_none() {
        round(injection, Keys::Held, agents).await;
    } else if lasted.is_zero() {
        round(injection, Keys::Awaited, agents).await;
    }
}

async fn round(injection: &Injection, keys: Keys, agents: &mut Agents) {
    // A contender's release would wake a waiter that missed its notification, and so hide the
    // effect of a fault that drops notifications.
    if injection.proof.is_some() && !injection.has(Property::DropsNotifications) {
        ask(injection, keys, agents).await;
    }
}

/// Starts a round in the agents that `injection` does not block. A clock jump blocks no agent.
pub(super) async fn ask(injection: &Injection, keys: Keys, agents: &mut Agents) {
    let blocked_workers = match &injection.workers {
        Some(workers) if !injection.has(Property::ShiftsClock) => workers.as_slice(),
        _ => &[],
    };
    agents.contend(keys, blocked_workers).await;
}
