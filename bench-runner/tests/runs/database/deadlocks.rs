//! Transfers that take their two locks in opposite orders.

use super::{assert_verdict, run};
use crate::support::faulted::count;

#[test]
fn the_report_says_how_each_lock_ends_a_deadlock() {
    // Most timeouts lead to the next deadlock, so the window needs many for one transfer to succeed.
    let (cells, report) = run(
        4,
        &[
            "strategies: [mysql-row-lock, mysql-get-lock, redis-lua: { acquire-timeout: 50ms }, \
         redis-set-nx: { lease: 300ms }]",
            "workloads: [transfer: { accounts: 2, lock-order: as-given }]",
            "clients: { instances: 2, workers: 4 }",
            "measure: 3s",
        ],
    );
    let ends = ["detected", "timed-out", "expired"];
    for (cell, expected) in cells.iter().zip(["detected", "detected", "timed-out", "expired"]) {
        let value =
            |name: &str| cell["per_trial"][format!("deadlocks.{name}")][0].as_f64().unwrap();
        assert_eq!(
            ends.map(|it| value(it) > 0.0),
            ends.map(|it| it == expected),
            "{}",
            cell["per_trial"]
        );
        assert!(value("median-us") > 0.0 && (0.0..=1.0).contains(&value("share")));
    }
    // InnoDB frees the first lock of its victim, which is not an overlap.
    cells[..3].iter().for_each(|cell| assert_verdict(cell, "valid"));
    assert!(count(&cells[3], "mutual-exclusion") > 0);
    for end in ["the server's detection", "an acquire timeout", "an expired lease"] {
        assert!(report.contains(end), "{report}");
    }
}

#[test]
fn locks_in_ascending_order_never_deadlock() {
    let (cells, _) =
        run(2, &["strategies: [mysql-row-lock, postgres-row-lock]", "workloads: [transfer]"]);
    for cell in &cells {
        assert_verdict(cell, "valid");
        assert_eq!(cell["outcomes"]["error"], 0, "{}", cell["request_errors"]);
    }
}
