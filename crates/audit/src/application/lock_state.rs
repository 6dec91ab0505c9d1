//! Finds the Redis locks that requests hold or have left behind, and removes the leftovers.

use std::time::Duration;

use anyhow::Result;
use applications::commands::Shape;
use applications::wire::Sent;
use itertools::Itertools as _;
use text::audit::{Code, Message};
use tokio::time::sleep;

use crate::application::context::AuditContext;
use crate::application::polling::PAUSE;
use crate::application::redis_keys::{KeyState, display_name, read_key, set_ttl};

/// A lock whose value has not changed after this many pauses was left behind.
const PAUSES_UNTIL_ABANDONED: usize = 5;

/// The existing locks for which `instance` has sent one of the `acquires` in the current recording.
/// Their shortest TTL becomes the lease of `context`.
pub(super) async fn locks_held_by(
    context: &AuditContext<'_>,
    instance: usize,
    acquires: &[Shape],
) -> Result<Vec<KeyState>> {
    let is_acquire = |sent: &Sent| sent.instance == instance && acquires.contains(&sent.shape);
    let keys = context.wire.sent().into_iter().filter(is_acquire).map(|sent| sent.key);
    let mut locks = Vec::new();
    for key in keys.unique() {
        locks.extend(read_key(context, &key).await?);
    }

    if let Some(shortest_ttl) = locks.iter().filter_map(|lock| lock.ttl).min() {
        context.lease.set(shortest_ttl);
    }
    Ok(locks)
}

/// Ends the lease of each lock that a request has taken with one of the `acquires` and left behind.
/// Returns the leftovers whose lease cannot be ended.
pub(super) async fn expire_leftover_locks(
    context: &AuditContext<'_>,
    acquires: &[Shape],
) -> Result<Vec<KeyState>> {
    let commands = context.wire.sent().into_iter();
    let new_keys = commands.filter(|sent| acquires.contains(&sent.shape)).map(|sent| sent.key);
    let known_keys = context.leftover_locks.take();
    let mut locks = Vec::new();
    for key in known_keys.into_iter().chain(new_keys).unique() {
        locks.extend(read_key(context, &key).await?);
    }
    context.leftover_locks.replace(locks.iter().map(|lock| lock.key.clone()).collect());

    let mut remaining = Vec::new();
    for lock in abandoned_among(context, locks).await? {
        if context.owns_redis && lock.ttl.is_some() {
            context.record_event(None, Code::Aged);
            set_ttl(context, &lock.key, Duration::ZERO).await?;
        } else {
            remaining.push(lock);
        }
    }
    Ok(remaining)
}

/// Watches `locks` for a while, and returns those that never change. A queue consumer may still be
/// using the others.
async fn abandoned_among(
    context: &AuditContext<'_>,
    mut locks: Vec<KeyState>,
) -> Result<Vec<KeyState>> {
    for _ in 0..PAUSES_UNTIL_ABANDONED {
        sleep(if locks.is_empty() { Duration::ZERO } else { PAUSE }).await;

        let mut unchanged = Vec::new();
        for lock in locks {
            if lock.is_unchanged(context).await? {
                unchanged.push(lock);
            }
        }
        locks = unchanged;
    }
    Ok(locks)
}

/// Deletes the known leftovers if the audit may do so, so that the next case does not meet them.
pub(super) async fn delete_leftover_locks(context: &AuditContext<'_>) -> Result<()> {
    let keys = context.leftover_locks.take();
    if context.owns_redis {
        for key in &keys {
            set_ttl(context, key, Duration::ZERO).await?;
        }
    }
    Ok(())
}

/// Names the first of `locks` that has no lease, so that only its holder can remove it.
pub(super) fn explain_missing_lease(
    context: &AuditContext<'_>,
    locks: &[KeyState],
) -> Option<Message> {
    let lock = locks.iter().find(|lock| !lock.has_lease())?;
    Some(Code::LockWithoutTtl.with([display_name(context, &lock.key)]))
}
