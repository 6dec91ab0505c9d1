//! Long runs: no false violation, and no missed mistake.

use super::mistakes::{EARLY, REPEATABLE, SNAPSHOT};
use super::{bench, run};
use crate::support::faulted::proved;
use crate::support::{json, promised};

/// Sells on `store` with each correct protection, in trials that kill two of their four agents,
/// until each has sold 100,000 units.
fn sell_with_killed_clients(store: &str, locks: &[&str]) {
    let workload =
        format!("workloads: [seckill: {{ store: {store}, items: 8, stock: 50, work: 0ms }}]");
    let free = ["cas", "atomic"].map(|it| ("no-lock", it));
    let locks = locks.iter().map(|it| (*it, "none")).chain([("redis-lua-fenced", "fence")]);
    for (lock, guard) in locks.chain(free) {
        let mut sold = 0;
        while sold < 100_000 {
            let (cells, _) = run(
                1,
                &[
                    &workload,
                    &format!("strategies: [{lock}]"),
                    &format!("guards: [{guard}]"),
                    "clients: { instances: 4, workers: 6 }",
                    "lock: { lease: 3s, acquire-timeout: 1s }",
                    "faults: [kill-client: { at: 4s, every: 8s, point: before-release }]",
                    "measure: 20s",
                ],
            );
            let cell = &cells[0];
            assert_eq!(proved(cell).0, 2, "{cell}");
            assert_ne!(cell["verdict"], "violated", "{cell:#}");
            for kind in ["oversell", "lost-update"] {
                assert_eq!(cell["violations"][kind]["count"], 0, "{cell:#}");
            }
            sold += cell["sale"]["sold"].as_u64().filter(|it| *it > 0).unwrap();
        }
    }
}

#[test]
fn correct_combinations_sell_100_000_units_on_mysql() {
    let locks = ["mysql-row-lock", "mysql-get-lock", "mysql-lease-table", "redisson-lock"];
    sell_with_killed_clients("mysql", &locks);
}

#[test]
fn correct_combinations_sell_100_000_units_on_postgres() {
    sell_with_killed_clients("postgres", &["postgres-row-lock", "postgres-advisory-lock"]);
}

#[test]
fn each_mistake_is_detected_in_ten_of_ten_trials() {
    let stores = "workloads: [seckill, seckill: { store: mysql }, seckill: { store: postgres }]";
    let run =
        |count, lines: &[&str]| run(count, &[lines, &["trials: 10", "measure: 1s"]].concat()).0;
    let redisson = "strategies: [redisson-lock]";
    let mut cells = run(3, &[stores, EARLY, redisson]);
    cells.extend(run(3, &[stores, "strategies: [local-mutex]"]));
    let snapshots = bench(&[REPEATABLE, SNAPSHOT, redisson, "trials: 10", "measure: 1s"]);
    assert_eq!(snapshots.run(&[]).ends_within(promised(900)).code, Some(0));
    let [mysql, postgres] = snapshots.cells(2).try_into().unwrap();
    cells.push(mysql);
    for trial in 1..=10 {
        let path = format!("cells/{}/{trial}/result.json", postgres["id"].as_str().unwrap());
        let errors = &json(&snapshots.latest().join(path))["figures"]["errors"];
        assert!(errors["transaction-rejected"].as_u64() > Some(0), "trial {trial}: {errors}");
    }
    for cell in &cells {
        assert_eq!(cell["broken_trials"]["seen"], 10, "{}", cell["id"]);
    }
    let transfers = "workloads: [transfer: { lock-order: as-given }]";
    for cell in run(
        2,
        &[
            transfers,
            "strategies: [mysql-row-lock, redisson-lock]",
            "lock: { acquire-timeout: 200ms }",
        ],
    ) {
        let shares = cell["per_trial"]["deadlocks.share"].as_array().unwrap();
        assert_eq!(shares.iter().filter(|it| it.as_f64() > Some(0.0)).count(), 10, "{shares:?}");
    }
}
