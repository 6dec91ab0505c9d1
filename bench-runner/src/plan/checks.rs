//! Which checks are made on the histories of a cell, and which of them count.

use std::time::Duration;

use results::history::trial::{Check, Handoff};
use results::history::verdict::{Promise, ViolationKind};
use strategies::strategy::{BackendKind, Claims, Entry, Role, Strategy};
use workloads::register::guard::Guard;
use workloads::workload::{Demand, Workload};

use crate::plan::Clients;
use crate::plan::resolved::ResolvedCell;

/// The most permits that are counted after a trial, over all keys that it used.
pub(crate) const PERMITS_COUNTED_MAX: u64 = 10_000;

/// What connecting and one count of them may take.
pub(crate) const PERMITS_COUNTED_WITHIN: std::time::Duration = std::time::Duration::from_secs(10);

/// How much longer than its own longest sleep a waiter may take to wake on a busy machine.
const WAKE_SLACK: Duration = Duration::from_millis(250);

/// The fault after which two servers decide at the same time who has a lock.
const SPLIT_BRAIN: &str = "split-brain";

/// The fault that puts servers and clients on two sides of a partition.
pub(crate) const ISOLATE_LEADER: &str = "isolate-leader";

/// Everything that is looked for in the histories of `cell`.
pub(crate) fn checks(cell: &ResolvedCell) -> Vec<Check> {
    let (entry, workload) = (&cell.entry.refined(&*cell.strategy), &*cell.workload);
    let (exclusion, permits) = match workload.demand() {
        Demand::Alone => (Check::MutualExclusion, false),
        Demand::ReadWrite => (Check::ReaderWriterOverlap, false),
        Demand::Permits(limit) => (Check::PermitOverIssue { limit: limit.get() }, true),
    };
    let mut checks = vec![exclusion];
    if entry.claims.mutual_exclusion && workload.lapses() {
        // Nobody gives back, and nobody waits.
        checks.extend([Check::GrantBornDead, Check::Leak]);
    } else if entry.claims.mutual_exclusion && permits {
        // Whose permit a release gave back nobody can tell, and there is no moment at which all are free.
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
    if entry.role == Role::Lock && !workload.lapses() {
        checks.extend(hygiene(cell, entry, permits));
    }
    if cell.faults.iter().any(|fault| [SPLIT_BRAIN, ISOLATE_LEADER].contains(&&*fault.name)) {
        checks.extend((!permits).then_some(Check::SplitGrant));
        // A holder may remove its own grant on one server while another has given the lock away.
        checks.retain(|check| *check != Check::NonOwnerRelease);
    }
    if !permits {
        checks.extend(guarded(cell, entry, workload));
    }
    let unchecked = unchecked(cell);
    checks.retain(|check| !unchecked.contains(&kind(check)));
    checks.extend(workload.checks());
    checks
}

/// The checks that need more than the driver of `cell` reports.
pub(crate) fn unchecked(cell: &ResolvedCell) -> Vec<ViolationKind> {
    use ViolationKind as Kind;
    let Some(driver) = cell.strategy.driver() else { return Vec::new() };
    let mut kinds =
        vec![Kind::GrantBornDead, Kind::LostWakeUp, Kind::FifoInversion, Kind::LossUnnoticed];
    if !driver.verifies_release {
        kinds.extend([Kind::NonOwnerRelease, Kind::FalseRelease]);
    }
    kinds.extend((!driver.no_leak).then_some(Kind::Leak));
    kinds
}

/// The checks of whether clients and server agree on who holds the lock, and who is next.
fn hygiene(cell: &ResolvedCell, entry: &Entry, permits: bool) -> Vec<Check> {
    let strategy = &*cell.strategy;
    let nanos = |duration: Duration| u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX);
    let sleep = strategy.wake_bound(cell.lock.policy());
    let fifo = entry.claims.fifo && !permits;
    let in_order = fifo && scarce_connections(strategy, cell.clients).is_none();
    let handoff = Handoff {
        expiry_ns: nanos(cell.lock.lease.max(sleep.unwrap_or_default()) + WAKE_SLACK),
        rejects_only_if_held: !entry.claims.fifo
            && strategy.driver().is_none()
            && !entry.needs.contains(&BackendKind::RedisQuorum),
        fifo_timeout_ns: in_order.then(|| nanos(cell.lock.patience)),
    };
    let mut checks = vec![Check::PhantomHold(handoff)];
    if !permits {
        checks.extend([Check::FalseRelease(handoff), Check::LossUnnoticed]);
    }
    checks.extend(fifo.then_some(Check::FifoInversion));
    checks
}

/// What is looked for between the lock and the register. With `cas` a holder who came after a later one writes only what
/// nobody else has changed: that the register takes it does no harm.
fn guarded(cell: &ResolvedCell, entry: &Entry, workload: &dyn Workload) -> Vec<Check> {
    let by_holder = [Guard::None, Guard::Fence].map(Guard::name).contains(&cell.guard.as_str());
    let writes = entry.claims.mutual_exclusion && workload.register() && by_holder;
    let stale = writes.then_some(Check::StaleWriteAccepted);
    stale.into_iter().chain(entry.claims.tokens.then_some(Check::TokenNotMonotonic)).collect()
}

/// How long a waiter of a free lock may sleep, in nanoseconds; `None` if that has no bound, or is not all that he waits for.
fn wake_bound(cell: &ResolvedCell) -> Option<u64> {
    let strategy = &*cell.strategy;
    if scarce_connections(strategy, cell.clients).is_some() {
        return None;
    }
    let bound = strategy.wake_bound(cell.lock.policy())? + WAKE_SLACK;
    u64::try_from(bound.as_nanos()).ok()
}

/// How many connections the workers of an instance share by turns, if there are fewer than workers: then who is awake may still
/// queue for one, while the lock is free and knows nothing of him.
pub fn scarce_connections(strategy: &dyn Strategy, clients: Clients) -> Option<u64> {
    let pooled = strategy.options()["connections"]["pool"].as_u64()?;
    (pooled < u64::from(clients.workers)).then_some(pooled)
}

/// The kinds that count as violations of `cell`: what it is checked for, less what the guard excuses and what nobody claims.
pub(crate) fn counted(cell: &ResolvedCell) -> Vec<ViolationKind> {
    let guarded = cell.guard != Guard::None.name();
    let best_effort = cell.strategy.queue_positions_expire();
    checks(cell)
        .iter()
        .map(kind)
        .filter(|kind| match kind.promise() {
            _ if *kind == ViolationKind::FifoInversion && best_effort => false,
            Promise::Safety => !guarded || kind.is_damage(),
            Promise::Liveness | Promise::Hygiene => claimed(*kind, cell.entry),
        })
        .collect()
}

fn claimed(kind: ViolationKind, entry: &Entry) -> bool {
    let Claims { no_leak, no_starvation, wake_up, fifo, .. } = entry.claims;
    // A control has one answer to give: whether there is exclusion.
    let lock = !matches!(entry.role, Role::Control { .. });
    lock && match kind {
        ViolationKind::Leak => no_leak,
        ViolationKind::Starvation => no_starvation,
        ViolationKind::LostWakeUp => wake_up,
        ViolationKind::FifoInversion => fifo,
        ViolationKind::PhantomHold | ViolationKind::FalseRelease => true,
        _ => false,
    }
}

/// The kind of violation that `check` looks for.
pub const fn kind(check: &Check) -> ViolationKind {
    match check {
        Check::MutualExclusion => ViolationKind::MutualExclusion,
        Check::ReaderWriterOverlap => ViolationKind::ReaderWriterOverlap,
        Check::PermitOverIssue { .. } => ViolationKind::PermitOverIssue,
        Check::StaleWriteAccepted => ViolationKind::StaleWriteAccepted,
        Check::NonOwnerRelease => ViolationKind::NonOwnerRelease,
        Check::GrantBornDead => ViolationKind::GrantBornDead,
        Check::TokenNotMonotonic => ViolationKind::TokenNotMonotonic,
        Check::LostWakeUp { .. } => ViolationKind::LostWakeUp,
        Check::Starvation => ViolationKind::Starvation,
        Check::Leak => ViolationKind::Leak,
        Check::PhantomHold(_) => ViolationKind::PhantomHold,
        Check::FalseRelease(_) => ViolationKind::FalseRelease,
        Check::FifoInversion => ViolationKind::FifoInversion,
        Check::LossUnnoticed => ViolationKind::LossUnnoticed,
        Check::SplitGrant => ViolationKind::SplitGrant,
        Check::Oversell => ViolationKind::Oversell,
        Check::DoubleRun => ViolationKind::DoubleRun,
        Check::LostUpdate
        | Check::SerialNumber
        | Check::StaleTransition
        | Check::Balance
        | Check::Revisions => ViolationKind::LostUpdate,
        Check::OverAdmission | Check::Overcrowding { .. } => ViolationKind::OverAdmission,
        Check::DuplicateRebuild => ViolationKind::DuplicateRebuild,
    }
}
