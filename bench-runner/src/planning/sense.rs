//! Decides which cells are applicable, which checks run on them, and which violations count.

use history::verdict::ViolationKind;
pub(crate) use plan::checks::scarce_connections;
use plan::resolved::shares_transaction;
use plan::{Cell, Clients, Lock, checks};
use results::gate::rule::Field;
use strategies::lock::Mode;
use strategies::strategy::{Entry, Role, Strategy};
use workloads::caller::Caller;
use workloads::register::guard::Guard;
use workloads::workload::{Demand, Workload};

use crate::planning::fit::{self, Misfit};
use crate::planning::matrix::pairs::Pair;

/// Why this combination of strategy, workload and settings is inapplicable; `None` if it applies.
pub(crate) fn nonsense(
    entry: &Entry,
    workload: &dyn Workload,
    (caller, guard): (Caller, Guard),
    lock: Lock,
    clients: Clients,
) -> Option<Misfit> {
    let misfit = |blamed, reason| Some(Misfit::of(blamed, reason));
    let unsupported_guard =
        || workload.supports(guard).err().and_then(|why| misfit(Field::Guard, why));

    if entry.role == Role::NoLock {
        return match guard {
            _ if !workload.register() => misfit(Field::Strategy, fit::NO_DATA),
            Guard::None => misfit(Field::Strategy, fit::COVERED_BY_CONTROL),
            Guard::Fence => misfit(Field::Guard, fit::NO_TOKEN_ISSUER),
            _ if caller.checks_lease() => misfit(Field::Caller, "there is no lease to check"),
            Guard::Cas | Guard::Atomic => unsupported_guard(),
        };
    }

    if guard == Guard::Fence && !entry.claims.tokens {
        return misfit(Field::Guard, fit::NO_TOKENS);
    }
    if guard == Guard::Atomic {
        return misfit(Field::Guard, fit::NEEDS_NO_LOCK);
    }

    // `LostSignal` needs a client that can detect a lost lock, which it does only while renewing. A
    // control (a lock with a known verdict) never loses its lease.
    if caller == Caller::LostSignal && !(lock.renewed && entry.renews && entry.role == Role::Lock) {
        return misfit(Field::Caller, fit::NO_LOSS_SIGNAL);
    }
    if lock.renewed && !entry.renews {
        return misfit(Field::Strategy, fit::NO_RENEWAL);
    }
    if entry.one_process && clients.agents > 1 {
        return misfit(Field::Strategy, fit::ONE_PROCESS);
    }

    unsupported_guard()
}

/// Why the clients of `pair` cannot make the mistake of `caller`; `None` if they can.
pub(crate) fn impossible(caller: Caller, pair: &Pair) -> Option<Misfit> {
    let workload = &*pair.workload;
    let reason = match caller {
        _ if !caller.makes_mistake() => return None,
        _ if !pair.strategy_entry.claims.mutual_exclusion => "there is no lock to misuse",
        Caller::SnapshotBeforeLock if workload.database().is_none() => fit::NO_SNAPSHOTS,
        _ if !workload.writes_under_lock() => "its workload writes nothing before a release",
        Caller::ReleaseBeforeCommit
            if shares_transaction(&*pair.strategy, &pair.needs, workload) =>
        {
            "a row lock is released by the commit itself"
        }
        _ => return None,
    };
    Some(Misfit::of(Field::Caller, reason))
}

/// Why the cell is inapplicable, if `workload` relies on lease expiry and the locks of `strategy`
/// do not expire.
pub(crate) fn endless(strategy: &dyn Strategy, workload: &dyn Workload) -> Option<Misfit> {
    let reason = "its locks do not expire, and the workload never releases them";
    let endless = workload.lapses() && !strategy.lapses();
    endless.then_some(Misfit::of(Field::Workload, reason))
}

/// Why the cell is inapplicable, if `strategy` does not support the lock mode that `workload`
/// needs.
pub(crate) fn modeless(strategy: &dyn Strategy, workload: &dyn Workload) -> Option<Misfit> {
    let lack = strategy.modes().lack(match workload.demand() {
        // Without a shared mode, readers take the lock exclusively.
        Demand::Alone | Demand::ReadWrite => Mode::Exclusive,
        Demand::Permits(of) => Mode::Permit { of },
    });
    lack.map(|reason| Misfit::of(Field::Workload, reason))
}

/// The violation kinds that count against `cell`: those that are checked, except any that its guard
/// (resource-side protection) tolerates or that its lock does not guarantee against.
pub(crate) fn counted(cell: &Cell) -> Vec<ViolationKind> {
    cell.resolve().map_or_default(|cell| checks::counted(&cell))
}

#[cfg(test)]
mod tests {
    use history::verdict::ViolationKind;

    use crate::planning;
    use crate::scenario::Scenario;

    #[test]
    fn lost_wake_ups_do_not_count_with_an_undersized_pool() {
        let text = "name: x\nworkloads: [lock-only]\nclients: { instances: 2, workers: 8 }\n\
                    strategies: [redis-lua: { connections: { pool: 8 } }, redis-lua: { connections: { pool: 7 } }, \
                    redisson-lock: { connections: { pool: 1 } }, redis-lua: { connections: { shared: 1 } }]\n";
        let plan = planning::plan(&Scenario::parse("s.yaml", text, &|_| None)).expect("a plan");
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
    fn non_owner_release_does_not_count_under_split_brain() {
        let text = "name: x\nstrategies: [redis-lua: { backend: redis-replicated }]\n\
                    workloads: [lock-only]\nfaults: [none, failover, split-brain]\n\
                    backends: { redis-replicated: { managed: { sentinels: 3 } } }\n";
        let scenario = Scenario::parse("s.yaml", text, &|_| None);
        let plan = planning::plan(&scenario).expect("a plan");
        let counted =
            plan.cells.iter().map(|cell| cell.counted.contains(&ViolationKind::NonOwnerRelease));
        assert_eq!(counted.collect::<Vec<_>>(), [true, true, false]);
    }
}
