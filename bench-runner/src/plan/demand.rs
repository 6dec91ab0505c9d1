//! How many commands per second the callers of a cell may send to a server: what its owner has to allow.

use std::fmt;
use std::time::Duration;

use serde_json::from_value;
use strategies::retry::Retry;
use strategies::strategy::BackendKind;

use crate::plan::resolved::ResolvedCell;
use crate::plan::{Cell, Load};

/// What is sent for one operation to servers whose commands have no names, such as `ZooKeeper`: ask, look who is first, watch
/// him, look again, give back.
const WITHOUT_NAMES: usize = 5;

/// Commands per second to each server of one kind, as far as they can be foreseen.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Demand {
    /// Operations per second, with callers who come back or submit twice.
    operations: f64,
    /// Commands of each.
    commands: usize,
    /// Commands per second of callers who wait.
    waiting: f64,
}

impl Demand {
    /// That of the callers of `cell`; `None` if they never think: then there is no upper rate.
    pub fn of(cell: &Cell, kind: BackendKind) -> Option<Self> {
        Self::of_resolved(&cell.resolve().ok()?, kind)
    }

    pub(crate) fn of_resolved(cell: &ResolvedCell, kind: BackendKind) -> Option<Self> {
        let operations = rate(cell)? * tries(cell);
        let registered =
            if kind == BackendKind::Witness { cell.register_commands().len() } else { 0 };
        let (asked, waiting) = if cell.needs.contains(&kind) {
            (lock_commands(cell), waiting(cell, operations))
        } else {
            (0, 0.0)
        };
        Some(Self { operations, commands: registered + asked, waiting })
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

/// Operations per second that are due at most; callers who think cannot begin more than one each time.
fn rate(cell: &Cell) -> Option<f64> {
    match &cell.load {
        Load::Closed { think, .. } if !think.is_zero() => {
            Some(f64::from(cell.clients.total()) / think.as_secs_f64())
        }
        load => load.highest_rate(),
    }
}

/// How many operations one arrival may become: itself, one for each time that its caller comes back, one that is submitted
/// twice.
fn tries(cell: &Cell) -> f64 {
    let option = |name: &str| cell.head.options["workload"][name].as_f64().unwrap_or_default();
    1.0 + option("retries") + option("duplicates")
}

/// Every command that the lock of `cell` knows, those in its scripts included: it needs each about once.
fn lock_commands(cell: &ResolvedCell) -> usize {
    let named = cell.lock_commands().len();
    if named == 0 { WITHOUT_NAMES } else { named }
}

/// Who waits asks again after each pause; if its lock has none, a release wakes one caller of each instance.
fn waiting(cell: &ResolvedCell, operations: f64) -> f64 {
    if cell.lock.patience.is_zero() {
        return 0.0;
    }
    let Some(pause) = pause(cell) else { return operations * f64::from(cell.clients.instances) };
    // A try that found no majority is taken back on every node.
    let each = if cell.needs.contains(&BackendKind::RedisQuorum) { 2.0 } else { 1.0 };
    each * f64::from(cell.clients.total()) / pause.as_secs_f64()
}

/// How often a waiter of a spin lock asks, on average: after pauses that grow from a millisecond.
const SPIN: Duration = Duration::from_millis(10);

/// The pause between two tries of a lock whose waiters nobody wakes.
fn pause(cell: &ResolvedCell) -> Option<Duration> {
    use BackendKind::{Redis, RedisCluster, RedisReplicated};
    let strategy = &cell.strategy;
    let options = strategy.options();
    let Some(retry) = options.get("retry") else {
        let native = strategy.driver().is_none();
        let on_redis = cell
            .needs
            .iter()
            .any(|kind| *kind == Redis || native && matches!(kind, RedisReplicated | RedisCluster));
        let spins = on_redis && strategy.channels("").is_empty();
        return strategy.poll_interval().or(spins.then_some(SPIN));
    };
    let retry: Retry = from_value(retry.clone()).ok()?;
    Some(retry.shortest()).filter(|pause| !pause.is_zero())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::Plan;
    use crate::scenario::Scenario;

    /// What 16 callers send to the Redis under test at 100 operations per second.
    fn demand(strategy: &str, workload: &str, patience: &str) -> String {
        let more = format!("workloads: [{workload}]\nlock: {{ patience: {patience} }}");
        under("constant: { rate: 100/s }", strategy, &more).expect("there is a schedule")
    }

    fn under(load: &str, strategy: &str, more: &str) -> Option<String> {
        let text = format!("name: x\nstrategies: [{strategy}]\nload: [{load}]\n{more}\n");
        let plan = Plan::from_scenario(&Scenario::parse("s.yaml", &text, &|_| None));
        let demand = Demand::of(&plan.expect("a plan").cells[0], BackendKind::Redis);
        demand.map(|demand| demand.to_string())
    }

    #[test]
    fn callers_who_think_have_an_upper_rate() {
        let of = |load: &str| under(load, "redis-lua", "workloads: [lock-only]");
        let thinking = of("closed: { think: 160ms }").expect("16 callers, each 160 ms");
        assert!(thinking.contains("(100 operations/s"), "{thinking}");
        assert_eq!(of("closed"), None);
    }

    #[test]
    fn whoever_asks_again_is_counted() {
        let lock = "redis-set-nx: { retry: { fixed: 5ms } }";
        for (workload, patience, total) in [
            ("lock-only", "0ms", "up to 200 commands/s"),
            ("lock-only", "500ms", "up to 3400 commands/s"),
            ("seckill: { retries: 3, duplicates: 0.5 }", "0ms", "up to 900 commands/s"),
        ] {
            let told = demand(lock, workload, patience);
            assert!(told.starts_with(total), "{workload}, {patience}: {told}");
        }
        let rarely = demand("redis-set-nx: { retry: { fixed: 50ms } }", "lock-only", "500ms");
        assert!(rarely.starts_with("up to 520 commands/s"), "{rarely}");
    }

    #[test]
    fn whoever_is_woken_asks_once_more() {
        let told = demand("redisson-lock", "lock-only", "500ms");
        assert!(told.contains("plus 200/s from waiting clients"), "{told}");
        let spinning = demand("redisson-spin-lock", "lock-only", "500ms");
        assert!(spinning.contains("plus 1600/s from waiting clients"), "{spinning}");
    }
}
