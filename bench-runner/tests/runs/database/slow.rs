//! Long runs: no false violation, and no missed mistake.

use serde_json::Value;
use test_servers::PATIENCE;

use super::mistakes::{EARLY, REPEATABLE, SNAPSHOT};
use super::{bench, run};
use crate::support::faulted::proved;
use crate::support::json;

/// One trial of a sale on `store` that kills two of its four agents before a release.
fn sale_with_killed_clients(store: &str, protection: [&str; 2]) -> Value {
    let workloads =
        format!("workloads: [seckill: {{ store: {store}, items: 8, stock: 50, work: 0ms }}]");
    let trial = [
        &workloads,
        "clients: { instances: 4, workers: 6 }",
        "lock: { lease: 3s, acquire-timeout: 1s }",
        "faults: [kill-client: { at: 4s, every: 8s, point: before-release }]",
        "measure: 20s",
    ];

    let cell = run(1, &[&trial[..], &protection].concat()).0.remove(0);
    assert_eq!(proved(&cell).0, 2, "{cell}");
    cell
}

/// Sells 10,000 units. Every trial has the same faults, so more would only repeat them.
fn sell_with_killed_clients(store: &str, lock: &str, guard: &str) {
    let strategies = format!("strategies: [{lock}]");
    let guards = format!("guards: [{guard}]");

    let mut sold = 0;
    while sold < 10_000 {
        let cell = sale_with_killed_clients(store, [&strategies, &guards]);
        assert_ne!(cell["verdict"], "violated", "{cell:#}");
        for kind in ["oversell", "lost-update"] {
            assert_eq!(cell["violations"][kind]["count"], 0, "{cell:#}");
        }
        sold += cell["sale"]["sold"].as_u64().filter(|it| *it > 0).unwrap();
    }
}

#[test]
fn sale_on_either_store_shows_a_mistake_in_one_trial() {
    for store in ["mysql", "postgres"] {
        let cell = sale_with_killed_clients(store, ["strategies: [redisson-lock]", EARLY]);
        assert!(cell["violations"]["lost-update"]["count"].as_u64() > Some(0), "{cell:#}");
    }
}

/// A test for each correct protection, so that they run side by side.
macro_rules! sales {
    ($($name:ident: $store:literal, $lock:literal, $guard:literal;)*) => {$(
        #[test]
        fn $name() {
            sell_with_killed_clients($store, $lock, $guard);
        }
    )*};
}

sales! {
    sale_on_mysql_with_a_row_lock: "mysql", "mysql-row-lock", "none";
    sale_on_mysql_with_get_lock: "mysql", "mysql-get-lock", "none";
    sale_on_mysql_with_a_lease_table: "mysql", "mysql-lease-table", "none";
    sale_on_mysql_with_a_redis_lock: "mysql", "redisson-lock", "none";
    sale_on_mysql_with_fencing: "mysql", "redis-lua-fenced", "fence";
    sale_on_mysql_with_cas: "mysql", "no-lock", "cas";
    sale_on_mysql_with_an_atomic_update: "mysql", "no-lock", "atomic";
    sale_on_postgres_with_a_row_lock: "postgres", "postgres-row-lock", "none";
    sale_on_postgres_with_an_advisory_lock: "postgres", "postgres-advisory-lock", "none";
    sale_on_postgres_with_fencing: "postgres", "redis-lua-fenced", "fence";
    sale_on_postgres_with_cas: "postgres", "no-lock", "cas";
    sale_on_postgres_with_an_atomic_update: "postgres", "no-lock", "atomic";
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
    assert_eq!(snapshots.run(&[]).ends_within(30 * PATIENCE).code, Some(0));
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

    // With two accounts, any two opposite transfers can deadlock, however few a slow host completes.
    let transfers = "workloads: [transfer: { accounts: 2, lock-order: as-given }]";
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
