//! Which points of the matrix make sense, what is looked for in them, and what counts.

use std::time::Duration;

use results::gate::rule::Field;
use results::history::trial::{Check, Handoff};
use results::history::verdict::{Promise, ViolationKind};
use strategies::lock::Mode;
use strategies::strategy::{BackendKind, Claims, Entry, Role, Strategy};
use workloads::caller::Caller;
use workloads::register::guard::Guard;
use workloads::workload::{Demand, Workload};

use crate::plan::{Cell, Clients, Lock};
use crate::planning::fit::Misfit;

/// How much longer than its own longest sleep a waiter may take to wake on a busy machine.
const WAKE_SLACK: Duration = Duration::from_millis(250);

/// The fault after which two servers decide at the same time who has a lock.
const SPLIT_BRAIN: &str = "split-brain";

/// Why a point of the matrix makes no sense, if it does not.
pub fn nonsense(
    entry: &Entry,
    workload: &dyn Workload,
    (caller, guard): (Caller, Guard),
    lock: Lock,
    clients: Clients,
) -> Option<Misfit> {
    let misfit = |blamed, reason| Some(Misfit::of(blamed, reason));
    let unguarded = || workload.supports(guard).err().and_then(|why| misfit(Field::Guard, why));
    if entry.role == Role::NoLock {
        return match guard {
            Guard::None => misfit(Field::Strategy, "this is what control-none runs"),
            Guard::Fence => misfit(Field::Guard, "there is no lock to give fencing tokens"),
            _ if caller != Caller::Naive => misfit(Field::Caller, "there is no lease to check"),
            Guard::Cas | Guard::Atomic => unguarded(),
        };
    }
    if guard == Guard::Fence && !entry.claims.tokens {
        return misfit(Field::Guard, "this lock has no fencing tokens");
    }
    if guard == Guard::Atomic {
        return misfit(Field::Guard, "an atomic step needs no lock around it");
    }
    // Only who renews learns of a loss; a control's lease has no end to learn of.
    if caller == Caller::LostSignal && !(lock.renewed && entry.renews && entry.role == Role::Lock) {
        return misfit(Field::Caller, "its client never learns of a loss");
    }
    if lock.renewed && !entry.renews {
        return misfit(Field::Strategy, "its client does not renew leases");
    }
    if entry.one_process && clients.agents > 1 {
        let reason = "it works within one process only, and there are several agents";
        return misfit(Field::Strategy, reason);
    }
    unguarded()
}

/// Why `workload` cannot let the leases of `strategy` run out, if it means to and they do not.
pub fn endless(strategy: &dyn Strategy, workload: &dyn Workload) -> Option<Misfit> {
    let reason = "its grants do not end by themselves, and nobody would give them back";
    let endless = workload.lapses() && !strategy.lapses();
    endless.then_some(Misfit::of(Field::Workload, reason))
}

/// Why the locks of `strategy` cannot be had in the way that `workload` wants them, if they cannot.
pub fn modeless(strategy: &dyn Strategy, workload: &dyn Workload) -> Option<Misfit> {
    let lack = strategy.modes().lack(match workload.demand() {
        // Where a lock has no readers, who reads has it alone.
        Demand::Alone | Demand::ReadWrite => Mode::Exclusive,
        Demand::Permits(of) => Mode::Permit { of },
    });
    lack.map(|reason| Misfit::of(Field::Workload, reason))
}

/// Everything that is looked for in the histories of `cell`.
///
/// Empty for names that no catalogue has, which a plan never holds.
pub fn checks(cell: &Cell) -> Vec<Check> {
    let Some(entry) = strategies::catalog::roster::find(&cell.strategy.name) else {
        return Vec::new();
    };
    let Some(workload) = workloads::catalog::find(&cell.workload.name) else { return Vec::new() };
    let Ok(workload) = (workload.build)(&cell.workload.options) else { return Vec::new() };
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
        checks.extend(wake_bound(cell, entry).map(|bound_ns| Check::LostWakeUp { bound_ns }));
    }
    if entry.role == Role::Lock && !workload.lapses() {
        checks.extend(hygiene(cell, entry, permits).unwrap_or_default());
    }
    if cell.faults.iter().any(|fault| fault.name == SPLIT_BRAIN) {
        // A holder may remove its own grant on one server while another has given the lock away.
        checks.retain(|check| *check != Check::NonOwnerRelease);
    }
    if !permits {
        checks.extend(guarded(cell, entry, &*workload));
    }
    checks.extend(workload.checks());
    checks
}

/// The checks of whether clients and server agree on who holds the lock, and who is next.
fn hygiene(cell: &Cell, entry: &Entry, permits: bool) -> Option<Vec<Check>> {
    let strategy = (entry.build)(&cell.strategy.options).ok()?;
    let nanos = |duration: Duration| u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX);
    let sleep = strategy.wake_bound(cell.lock.policy());
    let fifo = entry.claims.fifo && !permits;
    let in_order = fifo && scarce_connections(&*strategy, cell.clients).is_none();
    let handoff = Handoff {
        expiry_ns: nanos(cell.lock.lease.max(sleep.unwrap_or_default()) + WAKE_SLACK),
        rejects_only_if_held: !entry.claims.fifo
            && !entry.needs.contains(&BackendKind::RedisQuorum),
        fifo_timeout_ns: in_order.then(|| nanos(cell.lock.patience)),
    };
    let mut checks = vec![Check::PhantomHold(handoff)];
    if !permits {
        checks.extend([Check::FalseRelease(handoff), Check::LossUnnoticed]);
    }
    checks.extend(fifo.then_some(Check::FifoInversion));
    Some(checks)
}

/// What is looked for between the lock and the register. With `cas` a holder who came after a later one writes only what
/// nobody else has changed: that the register takes it does no harm.
fn guarded(cell: &Cell, entry: &Entry, workload: &dyn Workload) -> Vec<Check> {
    let by_holder = [Guard::None, Guard::Fence].map(Guard::name).contains(&cell.guard.as_str());
    let writes = entry.claims.mutual_exclusion && workload.register() && by_holder;
    let stale = writes.then_some(Check::StaleWriteAccepted);
    stale.into_iter().chain(entry.claims.tokens.then_some(Check::TokenNotMonotonic)).collect()
}

/// How long a waiter of a free lock may sleep, in nanoseconds; `None` if that has no bound, or is not all that he waits for.
fn wake_bound(cell: &Cell, entry: &Entry) -> Option<u64> {
    let strategy = (entry.build)(&cell.strategy.options).ok()?;
    if scarce_connections(&*strategy, cell.clients).is_some() {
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
pub fn counted(cell: &Cell) -> Vec<ViolationKind> {
    let Some(entry) = strategies::catalog::roster::find(&cell.strategy.name) else {
        return Vec::new();
    };
    let guarded = cell.guard != Guard::None.name();
    let best_effort =
        (entry.build)(&cell.strategy.options).is_ok_and(|it| it.queue_positions_expire());
    checks(cell)
        .iter()
        .map(kind)
        .filter(|kind| match kind.promise() {
            _ if *kind == ViolationKind::FifoInversion && best_effort => false,
            Promise::Safety => !guarded || kind.is_damage(),
            Promise::Liveness | Promise::Hygiene => claimed(*kind, entry),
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

#[cfg(test)]
mod tests {
    use results::history::verdict::ViolationKind;

    use crate::plan::Plan;
    use crate::scenario::Scenario;

    #[test]
    fn who_queues_for_a_connection_of_his_own_client_was_not_left_asleep_by_the_lock() {
        let text = "name: x\nworkloads: [lock-only]\nclients: { instances: 2, workers: 8 }\n\
                    strategies: [redis-lua: { connections: { pool: 8 } }, redis-lua: { connections: { pool: 7 } }, \
                    redisson-lock: { connections: { pool: 1 } }, redis-lua: { connections: { shared: 1 } }]\n";
        let plan =
            Plan::from_scenario(&Scenario::parse("s.yaml", text, &|_| None)).expect("a plan");
        let counted =
            plan.cells.iter().map(|cell| cell.counted.contains(&ViolationKind::LostWakeUp));
        assert_eq!(counted.collect::<Vec<_>>(), [true, false, false, true]);
        let told = |words: &str| plan.warnings.iter().any(|warning| warning.starts_with(words));
        assert!(
            told("redis-lua: 8 workers of an instance share a pool of 7"),
            "{:?}",
            plan.warnings
        );
        assert!(
            told("redisson-lock: 8 workers of an instance share a pool of 1"),
            "{:?}",
            plan.warnings
        );
    }

    #[test]
    fn whose_grant_a_release_removed_is_certain_only_where_one_server_decides() {
        let text = "name: x\nstrategies: [redis-lua: { backend: redis-replicated }]\n\
                    workloads: [lock-only]\nfaults: [none, failover, split-brain]\n\
                    backends: { redis-replicated: { managed: { sentinels: 3 } } }\n";
        let scenario = Scenario::parse("s.yaml", text, &|_| None);
        let plan = Plan::from_scenario(&scenario).expect("a plan");
        let counted =
            plan.cells.iter().map(|cell| cell.counted.contains(&ViolationKind::NonOwnerRelease));
        assert_eq!(counted.collect::<Vec<_>>(), [true, true, false]);
    }
}
