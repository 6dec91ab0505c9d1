//! Traces of locks in drivers, whose histories do not record when a lease ends.

use super::{cached, cells};
use crate::runs::output::traces::first;
use crate::support::single::scenario;

#[test]
fn a_fixed_lease_is_shown() {
    let bench = cached(&scenario(&[
        "strategies: [python-redis]",
        "workloads: [lock-only: { hold: 400ms }]",
        "lock: { lease: 100ms, allow-short-lease: true }",
    ]));
    cells(&bench, 1);
    for trace in first(&bench, "mutual-exclusion") {
        assert!(trace.contains("with a 100ms lease") && !trace.contains("no expiry"), "{trace}");
        assert!(!trace.contains("double grant"), "{trace}");
    }
}

/// Its strategy never lapses, because of its lock in the process, but its key does expire.
#[test]
fn a_lock_that_the_server_lost_is_a_double_grant() {
    let bench = cached(&scenario(&[
        "strategies: [java-spring]",
        "workloads: [lock-only: { keys: 1, hold: 2s }]",
        "clients: { agents: 1, instances: 2, workers: 1 }",
        "lock: { lease: 60s, acquire-timeout: 10s }",
        "faults: [flush-all: { at: 500ms, every: 1300ms }]",
        "measure: 6s",
        "gates: []",
    ]));
    cells(&bench, 0);
    for trace in first(&bench, "mutual-exclusion") {
        assert!(trace.contains("with a 60s lease") && trace.contains("a double grant"), "{trace}");
    }
}

mod slow {
    use super::*;

    /// Whether a client acquires a lock during the delay is random, so the scenario has many clients
    /// and items.
    #[test]
    fn redisson_returns_an_expired_lock_after_a_delayed_reply() {
        let bench = cached(
            "name: late grant
seed: 7
warmup: 300ms
server-warmup: 0s
trials: 1
controls: false
gates: []
clients: { agents: 2, instances: 2, workers: 32 }
strategies: [java-redisson]
workloads: [seckill: { items: 32, stock: 100000, work: 100ms }]
lock: { lease: { renewed: 1s }, acquire-timeout: 2s }
measure: 4s
faults: [delay: { at: 500ms, way: back, by: 1200ms, for: 2s }]",
        );
        cells(&bench, 0);
        for trace in first(&bench, "mutual-exclusion") {
            for words in ["The fault delay hit", "late reply", "with a renewed 1s lease"] {
                assert!(trace.contains(words) && !trace.contains("no expiry"), "{words}: {trace}");
            }
        }
    }
}
