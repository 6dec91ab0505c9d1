//! Selects the checks that run on the histories of a cell (one benchmark configuration), and the
//! violations that count against it.

use std::time::Duration;

use history::injection::property::Property;
use history::trial::{Check, Handoff};
use history::verdict::{Promise, ViolationKind};
use strategies::strategy::{BackendKind, Claims, Entry, Role, Strategy};
use workloads::register::guard::Guard;
use workloads::workload::{Demand, Workload};

use crate::Clients;
use crate::resolved::ResolvedCell;

/// After a trial, semaphore permits are counted to detect leaks. This is the most that are counted,
/// over all keys that the trial used.
pub const PERMITS_COUNTED_MAX: u64 = 10_000;

/// The time allowed for connecting and counting the permits once.
pub const PERMITS_COUNTED_WITHIN: std::time::Duration = std::time::Duration::from_secs(10);

/// The extra time, beyond its longest sleep, that a waiter may need to wake up on a busy machine.
const WAKE_SLACK: Duration = Duration::from_millis(250);

/// All checks to run on the histories of `cell`.
pub fn checks(cell: &ResolvedCell) -> Vec<Check> {
    let entry = &cell.entry.refined(&*cell.strategy);
    let workload = &*cell.workload;
    if cell.application().is_some() {
        return workload.checks();
    }

    let demand = workload.demand();
    let has_permits = matches!(demand, Demand::Permits(_));
    let mut checks = vec![match demand {
        Demand::Alone => Check::MutualExclusion,
        Demand::ReadWrite => Check::ReaderWriterOverlap,
        Demand::Permits(limit) => Check::PermitOverIssue { limit: limit.get() },
    }];

    // A lock of one instance has no server that could lose or keep a hold.
    let is_local = cell.strategy.is_local();
    if is_local {
        checks.push(Check::Starvation);
    } else if entry.claims.mutual_exclusion && workload.lapses() {
        // In this workload clients neither release nor wait. They let their leases expire, so the
        // release and waiting checks do not apply.
        checks.extend([Check::GrantBornDead, Check::Leak]);
    } else if entry.claims.mutual_exclusion && has_permits {
        // Skip the release and wake-up checks: a release cannot be attributed to a specific permit,
        // and the permits are never all free at once.
        checks.extend([Check::GrantBornDead, Check::Starvation, Check::Leak]);
    } else if entry.claims.mutual_exclusion {
        checks.extend([
            Check::NonOwnerRelease,
            Check::GrantBornDead,
            Check::Starvation,
            Check::Leak,
        ]);
        checks.extend(wake_bound(cell).map(|bound_ns| Check::LostWakeUp { bound_ns }));
    }

    if entry.role == Role::Lock && !workload.lapses() && !is_local {
        checks.extend(ownership_checks(cell, entry, has_permits));
    }

    if cell.faults.iter().any(|fault| fault.has(Property::SplitsCluster)) {
        if !has_permits {
            checks.push(Check::SplitGrant);
        }
        // A holder may release its own lock on one server after another server has granted it to a
        // different client, so `NonOwnerRelease` would report false violations.
        checks.retain(|check| *check != Check::NonOwnerRelease);
    }
    if !has_permits {
        checks.extend(fencing_checks(cell, entry, workload));
    }

    let unchecked = unchecked(cell);
    checks.retain(|check| !unchecked.contains(&check.kind()));
    checks.extend(workload.checks());
    checks
}

/// The violation kinds that cannot be checked because the driver of `cell` (an external process
/// that runs the lock) does not report enough. Empty if the cell has no driver.
pub fn unchecked(cell: &ResolvedCell) -> Vec<ViolationKind> {
    use ViolationKind as Kind;
    let Some(driver) = cell.strategy.driver() else { return Vec::new() };

    let mut kinds =
        vec![Kind::GrantBornDead, Kind::LostWakeUp, Kind::FifoInversion, Kind::LossUnnoticed];
    if !driver.verifies_release {
        kinds.extend([Kind::NonOwnerRelease, Kind::FalseRelease]);
    }
    if !driver.no_leak {
        kinds.push(Kind::Leak);
    }
    kinds
}

/// The checks of whether clients and server agree on who holds the lock, and who is next.
fn ownership_checks(cell: &ResolvedCell, entry: &Entry, has_permits: bool) -> Vec<Check> {
    let strategy = &*cell.strategy;
    let nanos = |duration: Duration| u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX);
    let sleep = strategy.wake_bound(cell.lock.policy());
    let fifo = entry.claims.fifo && !has_permits;
    let in_order = fifo && scarce_connections(strategy, cell.clients).is_none();
    let handoff = Handoff {
        expiry_ns: nanos(cell.lock.lease.max(sleep.unwrap_or_default()) + WAKE_SLACK),
        rejects_only_if_held: !entry.claims.fifo
            && strategy.driver().is_none()
            && !entry.needs.contains(&BackendKind::RedisQuorum),
        fifo_timeout_ns: in_order.then(|| nanos(cell.lock.patience)),
    };

    let mut checks = vec![Check::PhantomHold(handoff)];
    if !has_permits {
        checks.extend([Check::FalseRelease(handoff), Check::LossUnnoticed]);
    }
    if fifo {
        checks.push(Check::FifoInversion);
    }
    checks
}

/// The checks for stale writes and fencing tokens. Stale writes are not checked if the resource is
/// protected by compare-and-swap (`cas`): a stale holder can then overwrite only a value that no
/// other client has changed, which is harmless.
fn fencing_checks(cell: &ResolvedCell, entry: &Entry, workload: &dyn Workload) -> Vec<Check> {
    let by_holder = [Guard::None, Guard::Fence].map(Guard::name).contains(&cell.guard.as_str());
    // A database does not number its accesses.
    let numbered = workload.register() && workload.database().is_none();

    let mut checks = Vec::new();
    if entry.claims.mutual_exclusion && numbered && by_holder {
        checks.push(Check::StaleWriteAccepted);
    }
    if entry.claims.tokens {
        checks.push(Check::TokenNotMonotonic);
    }
    checks
}

/// The longest a waiter may sleep while the lock is free, in nanoseconds; `None` if that is
/// unbounded or if waiters may also have to queue for a connection.
fn wake_bound(cell: &ResolvedCell) -> Option<u64> {
    let strategy = &*cell.strategy;
    if scarce_connections(strategy, cell.clients).is_some() {
        return None;
    }
    let bound =
        strategy.wake_bound(cell.lock.policy())?.max(cell.workload.longest_pause()) + WAKE_SLACK;
    u64::try_from(bound.as_nanos()).ok()
}

/// The number of connections that the workers of an instance share, if it is less than the number
/// of workers. A woken worker may then queue for a connection while the lock is free and has no
/// record of that waiter.
pub fn scarce_connections(strategy: &dyn Strategy, clients: Clients) -> Option<u64> {
    let pooled = strategy.options()["connections"]["pool"].as_u64()?;
    (pooled < u64::from(clients.workers)).then_some(pooled)
}

/// The violation kinds that count against `cell`: those that are checked, except any that its guard
/// (resource-side protection) tolerates or that its lock does not guarantee against.
pub fn counted(cell: &ResolvedCell) -> Vec<ViolationKind> {
    // A fault can take a row lock from its holder, but then also rolls back the holder's writes.
    let rolled_back = cell.writes_in_lock() && !cell.faults.is_empty();
    let guarded = cell.guard != Guard::None.name() || rolled_back;
    let best_effort = cell.strategy.queue_positions_expire();
    // The waiters of other keys can take a whole pool, and the server then knows nothing of the rest.
    let waits_for_pool = cell.strategy.occupied_pool().is_some()
        && scarce_connections(&*cell.strategy, cell.clients).is_some();

    checks(cell)
        .iter()
        .map(Check::kind)
        .filter(|kind| match kind.promise() {
            _ if *kind == ViolationKind::FifoInversion && best_effort => false,
            _ if *kind == ViolationKind::Starvation && waits_for_pool => false,
            Promise::Safety => !guarded || kind.is_damage(),
            Promise::Liveness | Promise::Hygiene => claimed(*kind, cell.entry),
        })
        .collect()
}

fn claimed(kind: ViolationKind, entry: &Entry) -> bool {
    let Claims { no_leak, no_starvation, wake_up, fifo, .. } = entry.claims;
    // A control (a lock with a known verdict) tests mutual exclusion only.
    if matches!(entry.role, Role::Control { .. }) {
        return false;
    }

    match kind {
        ViolationKind::Leak => no_leak,
        ViolationKind::Starvation => no_starvation,
        ViolationKind::LostWakeUp => wake_up,
        ViolationKind::FifoInversion => fifo,
        ViolationKind::PhantomHold | ViolationKind::FalseRelease => true,
        _ => false,
    }
}
