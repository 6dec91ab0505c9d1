//! A history has the late replies that `lost-wake-up` must allow for.

use serde_json::Value;

use crate::support::single::run;

#[test]
fn locks_record_a_rejection_that_arrives_late() {
    let (bench, _) = run(
        0,
        &[
            "strategies: [redis-lua, redisson-spin-lock, redis-pubsub-lock, mysql-lease-table, \
             mysql-get-lock, mysql-row-lock, postgres-advisory-lock]",
            "workloads: [lock-only: { keys: 1, hold: 400ms }]",
            "clients: { instances: 2, workers: 1 }",
            "lock: { lease: 30s, acquire-timeout: 0s }",
            "network: { rtt: 80ms }",
            "operations: 3",
            "server-warmup: 0s",
            "gates: []",
        ],
    );

    for cell in bench.cells(7) {
        let id = cell["id"].as_str().unwrap();
        let history = bench.command(&["history", "runs/latest", id]).ends().stdout;
        let mut events = history.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
        assert!(events.any(|event| event["kind"] == "point" && event["arg"] == 254), "{id}");
    }
}
