//! The flash sale in SQL, with correct protection.

use std::fs;
use std::path::PathBuf;

use serde_json::Value;
use strategies::sql::session::{RESPONSE_TIMEOUT, SqlSession};
use strategies::strategy::ServerAddress;
use test_servers::{MySqlServer, PostgresServer, eventually};

use super::{ON_MYSQL, ON_POSTGRES, assert_verdict, bench, run};
use crate::support::faulted::{count, proved};
use crate::support::files;

fn every_protection_is_valid(workload: &str, row_lock: &str) {
    let workload = workload.replace("stock: 5", "stock: 5, duplicates: 0.3");
    let strategies = format!("strategies: [{row_lock}, redis-lua-fenced]");
    let variants = "variants: { locks: { guards: [none, fence] }, \
        free: { strategies: [no-lock], guards: [cas, atomic] } }";
    let (cells, report) =
        run(5, &[&workload, &strategies, variants, "controls: true", "operations: 60"]);
    for cell in &cells {
        assert_verdict(cell, "valid");
        assert_eq!(cell["violations"]["oversell"]["verdict"], "valid", "{}", cell["id"]);
        assert_eq!(cell["errors"], serde_json::json!({}), "{}", cell["request_errors"]);
        assert!(
            cell["sale"]["doubles"].as_u64() > Some(0) && cell["sale"]["duplicates"] == 0,
            "{}",
            cell["sale"]
        );
    }
    assert!(report.contains("orders/s") && report.contains("no-lock + atomic"), "{report}");
}

#[test]
fn every_protection_is_valid_on_mysql() {
    every_protection_is_valid(ON_MYSQL, "mysql-row-lock");
}

#[test]
fn every_protection_is_valid_on_postgres() {
    every_protection_is_valid(ON_POSTGRES, "postgres-row-lock");
}

#[test]
fn a_sale_is_valid_on_a_pool_that_its_requests_wait_for() {
    let sales = [(ON_MYSQL, "mysql-row-lock"), (ON_POSTGRES, "postgres-row-lock")];
    for (workload, row_lock) in sales {
        let strategies = format!("strategies: [{row_lock}: {{ connections: {{ pool: 1 }} }}]");
        let (cells, _) = run(1, &[workload, &strategies, "clients: { instances: 2, workers: 4 }"]);
        assert_verdict(&cells[0], "valid");
        assert_eq!(cells[0]["errors"], serde_json::json!({}), "{}", cells[0]["request_errors"]);

        // The check of the stock needs a connection too.
        let requests = &cells[0]["time_account"]["requests"];
        let before_lock = requests["pool_before_lock_us"].as_f64();
        assert!(
            before_lock > Some(0.0) && requests["pool_us"].as_f64() > before_lock,
            "{requests}"
        );
    }
}

#[test]
fn a_token_column_rejects_a_paused_holder() {
    let (cells, _) = run(
        2,
        &[
            "workloads: [seckill: { store: postgres, stock: 100000 }]",
            "strategies: [redis-lua-fenced]",
            "guards: [none, fence]",
            "lock: { lease: 300ms }",
            "faults: [pause-client: { point: before-write, at: 200ms, for: 1500ms }]",
            "operations: 20",
        ],
    );
    assert!(count(&cells[0], "lost-update") > 0, "{}", cells[0]);
    assert_eq!(count(&cells[1], "lost-update"), 0);
    assert!(cells[1]["per_trial"]["fenced-off"][0].as_f64() > Some(0.0), "{}", cells[1]);
}

#[test]
fn a_commit_without_a_reply_is_unknown_and_no_violation() {
    let (cells, _) = run(
        1,
        &[
            // Only an operation that writes has an unknown effect, so the stock must last.
            "workloads: [seckill: { store: postgres, stock: 100000 }]",
            "strategies: [postgres-row-lock: { response-timeout: 500ms }]",
            "faults: [lost-reply: { link: resource, point: before-release, at: 200ms, for: 300ms }]",
            "lock: { acquire-timeout: 1s }",
            "operations: 20",
        ],
    );
    assert_eq!(proved(&cells[0]).0, 1);
    assert!(cells[0]["outcomes"]["unknown"].as_u64() > Some(0), "{}", cells[0]["outcomes"]);
    assert_eq!(count(&cells[0], "lost-update"), 0);
    assert_ne!(cells[0]["verdict"], "violated");
}

#[test]
fn a_local_mutex_is_valid_with_one_instance_only() {
    let variants = "variants: { one: { clients: { instances: 1, workers: 4 } }, two: {} }";
    let (cells, report) = run(2, &[ON_POSTGRES, "strategies: [local-mutex]", variants]);
    assert_verdict(&cells[0], "valid");
    for cost_of_lock in ["round_trips_per_grant", "commands_per_waiting_second"] {
        assert_eq!(cells[0].get(cost_of_lock), Some(&Value::Null), "{cost_of_lock}");
    }
    assert!(count(&cells[1], "mutual-exclusion") > 0 && count(&cells[1], "oversell") > 0);
    assert!(report.contains("each instance has its own mutex"), "{report}");
}

/// Runs an unprotected sale on the database at `url`, and compares the reported totals with what
/// `ask` finds in its tables.
fn totals_match_the_tables(store: &str, url: &str, ask: impl Fn(&str) -> Vec<String>) {
    let bench = bench(&[
        &format!("workloads: [seckill: {{ store: {store}, stock: 5, items: 3 }}]"),
        &format!("backends: {{ {store}: '{url}' }}"),
        "strategies: [control-none]",
        "measure: 3s",
    ]);

    let running = bench.run(&[]).past_preflight();
    let mut orders = Vec::new();
    eventually("the tables exist", || {
        orders = ask(
            "SELECT table_name FROM information_schema.tables WHERE table_name LIKE 'lockbench%orders'",
        );
        !orders.is_empty()
    });
    let orders = &orders[0];
    let stock = orders.replace("orders", "stock");

    // A transaction that has read the tables delays their removal.
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let reader = SqlSession::new(&ServerAddress::new(url), RESPONSE_TIMEOUT).unwrap();
    runtime
        .block_on(reader.query(&format!("BEGIN; SELECT 1 FROM {stock}, {orders} LIMIT 1")))
        .unwrap();

    let has_pools = |path: &PathBuf| {
        path.ends_with("aftermath.json")
            && fs::read_to_string(path).is_ok_and(|it| it.contains("takings"))
    };
    eventually("lockbench has read the tables", || files(&bench.latest()).iter().any(has_pools));

    // Other sessions would queue behind the removal.
    let totals = format!(
        "SELECT sum(sold), sum(greatest(sold - 5, 0)), sum(sold - (5 - stock)), count(*) FROM \
         (SELECT stock, (SELECT count(*) FROM {orders} o WHERE o.item = s.item AND o.round = s.round) AS sold \
         FROM {stock} s) pools"
    );
    let totals = runtime.block_on(reader.query(&totals)).unwrap().values::<u64, 4>().unwrap()[0];
    runtime.block_on(reader.query("COMMIT")).unwrap();
    assert_eq!(running.ends().code, Some(0));

    let cell: &Value = &bench.cells(1)[0];
    let sale = |name: &str| cell["sale"][name].as_u64().unwrap();
    assert_eq!(
        [sale("sold"), count(cell, "oversell"), count(cell, "lost-update"), sale("rounds")],
        totals
    );
    assert!(totals[1] > 0, "{totals:?}");
}

#[test]
fn totals_match_the_tables_in_mysql() {
    // The reader must see the rows that are committed after its first statement.
    let server = MySqlServer::start(&["transaction_isolation=READ-COMMITTED"]);
    totals_match_the_tables("mysql", &server.url(), |it| server.ask(it));
}

#[test]
fn totals_match_the_tables_in_postgres() {
    let server = PostgresServer::start();
    totals_match_the_tables("postgres", &server.url("postgres"), |it| server.ask("postgres", it));
}
