//! Holds of different lengths, and work outside the lock.

use crate::support::single::{assert_reported, run};

#[test]
fn holds_that_outlast_their_lease_are_violations_with_an_explanation() {
    let (bench, cell) = run(
        1,
        &[
            "workloads: [lock-only: { hold: { p50: 5ms, p90: 60ms, max: 150ms } }]",
            "lock: { lease: 60ms }",
            "operations: 100",
            "measure: 1h",
        ],
    );
    assert_eq!(cell["verdict"], "violated", "{cell}");
    assert_reported(&bench, "markdown", "% of the holds in lock-only work for longer than");
}

#[test]
fn work_outside_the_lock_lengthens_the_responses_of_every_workload_and_no_hold() {
    let workloads = "workloads: [lock-only: { outside: 200ms }, seckill: { outside: 200ms }, \
        rate-limit: { limit: 1000, outside: 200ms }, cache-rebuild: { outside: 200ms }]";
    let lock = "lock: { lease: 1h, acquire-timeout: 1m }";
    let (bench, _) = run(0, &[workloads, lock, "operations: 24", "measure: 1h", "gates: []"]);

    for cell in bench.cells(4) {
        assert_ne!(cell["verdict"], "violated", "{cell}");
        let requests = &cell["time_account"]["requests"];
        let micros = |part: &str| requests[part].as_f64().unwrap();
        assert!(micros("outside_work_us") >= 200_000.0, "{requests}");
        let response = &cell["response_us"]["granted"];
        assert!(response["max"].as_f64() >= Some(200_000.0), "{response}");
        assert!(micros("other_us") >= micros("outside_work_us"), "{requests}");
    }
}
