//! Holds of different lengths.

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
