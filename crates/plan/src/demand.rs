//! Estimates the peak command rate that a cell sends to a server, for comparison with the server's
//! ceiling: the most load that its owner allows.

use std::fmt;
use std::time::Duration;

use strategies::retry::polling_pause;
use strategies::sql::dialect::Dialect;
use strategies::strategy::BackendKind;
use workloads::caller::Caller;
use workloads::register::guard::Guard;

use crate::pattern::Pattern;
use crate::resolved::ResolvedCell;
use crate::{Cell, Load};

/// Commands per operation for backends that declare no command names, such as ZooKeeper: enqueue,
/// list the queue, watch the predecessor, list again, release.
const DEFAULT_COMMANDS: usize = 5;

/// The statements of one purchase without a retry: the pre-check, the opening of a round, and a
/// transaction of five.
const PURCHASE_STATEMENTS: usize = 7;

/// The statements of a row lock in PostgreSQL: two that create the row, `BEGIN`, the `SELECT` with
/// four that set and reset its timeouts, and `COMMIT`.
const POSTGRES_ROW_LOCK_STATEMENTS: usize = 9;

/// The estimated commands per second to each server of one kind.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Demand {
    /// Operations per second, including retries and duplicate submissions.
    operations: f64,
    /// Commands per operation.
    commands: usize,
    /// Commands per second from clients that wait for the lock.
    waiting: f64,
}

impl Demand {
    /// The demand of `cell` on servers of `kind`; `None` for a closed-loop load without think time,
    /// whose rate is unbounded.
    pub fn of(cell: &Cell, kind: BackendKind) -> Option<Self> {
        Self::of_resolved(&cell.resolve().ok()?, kind)
    }

    pub fn of_resolved(cell: &ResolvedCell, kind: BackendKind) -> Option<Self> {
        let operations = rate(cell)? * operations_per_arrival(cell);

        let resource = match kind {
            BackendKind::Witness => cell.register_commands().len(),
            _ if kind == cell.store() => purchase_statements(cell),
            _ => 0,
        };
        let (lock, waiting) = if cell.application().is_some() {
            // The commands of an application are not known, and lockbench takes no lock.
            (1, 0.0)
        } else if cell.needs.contains(&kind) {
            (lock_commands(cell), waiting(cell, operations))
        } else {
            (0, 0.0)
        };

        Some(Self { operations, commands: resource + lock, waiting })
    }

    /// All commands per second.
    pub fn total(&self) -> f64 {
        self.operations * self.commands as f64 + self.waiting
    }
}

impl fmt::Display for Demand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { operations, commands, waiting } = self;
        let total = self.total();
        write!(
            f,
            "up to {total:.0} commands/s ({operations:.0} operations/s of up to {commands} each, plus {waiting:.0}/s from waiting clients)"
        )
    }
}

/// The peak operations per second. A closed-loop client starts at most one operation per think
/// time.
fn rate(cell: &Cell) -> Option<f64> {
    match cell.pattern() {
        Pattern::Basic(Load::Closed { think, .. }) if !think.is_zero() => {
            Some(f64::from(cell.clients.total()) / think.as_secs_f64())
        }
        pattern => pattern.highest_rate(),
    }
}

/// The most operations that one arrival can cause: the original, its retries and its duplicate
/// submission.
fn operations_per_arrival(cell: &Cell) -> f64 {
    let option = |name: &str| cell.head.options.workload[name].as_f64().unwrap_or_default();
    1.0 + option("retries") + option("duplicates")
}

/// The statements of one purchase, with those that its settings add.
fn purchase_statements(cell: &ResolvedCell) -> usize {
    // MySQL needs a statement for the isolation level; PostgreSQL takes it in `BEGIN`.
    let sets_isolation = cell.store() == Dialect::MySql.backend()
        && !cell.head.options.workload["isolation"].is_null();
    let stores_token = cell.guard == Guard::Fence.name();
    let reads_early = Caller::named(&cell.caller) == Some(Caller::SnapshotBeforeLock);
    let extras = [sets_isolation, stores_token, reads_early];
    PURCHASE_STATEMENTS + extras.into_iter().filter(|extra| *extra).count()
}

/// The number of distinct commands that the lock uses, including those in scripts. An operation
/// sends each about once.
fn lock_commands(cell: &ResolvedCell) -> usize {
    let on_postgres = cell.needs.contains(&Dialect::Postgres.backend());
    match cell.lock_commands().len() {
        0 if on_postgres && cell.strategy.is_transaction() => POSTGRES_ROW_LOCK_STATEMENTS,
        0 => DEFAULT_COMMANDS,
        named => named,
    }
}

/// Commands per second from waiters. A polling waiter retries after each pause; otherwise a release
/// wakes one client per instance.
fn waiting(cell: &ResolvedCell, operations: f64) -> f64 {
    if cell.lock.patience.is_zero() {
        return 0.0;
    }
    let Some(interval) = retry_interval(cell) else {
        return operations * f64::from(cell.clients.instances);
    };

    // An attempt that misses the quorum is also released on every node.
    let commands_per_attempt =
        if cell.needs.contains(&BackendKind::RedisQuorum) { 2.0 } else { 1.0 };
    commands_per_attempt * f64::from(cell.clients.total()) / interval.as_secs_f64()
}

/// The average retry interval of a spin lock, whose back-off grows from 1 ms.
const SPIN: Duration = Duration::from_millis(10);

/// The interval between attempts of a polling lock; `None` if it has none, as when waiters are
/// notified.
fn retry_interval(cell: &ResolvedCell) -> Option<Duration> {
    use BackendKind::{Redis, RedisCluster, RedisReplicated};
    let strategy = &cell.strategy;
    let native = strategy.driver().is_none();
    let on_redis = cell
        .needs
        .iter()
        .any(|kind| *kind == Redis || (native && matches!(kind, RedisReplicated | RedisCluster)));
    let spins = on_redis && strategy.channels("").is_empty();
    polling_pause(&**strategy).or(spins.then_some(SPIN))
}
