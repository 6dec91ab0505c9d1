//! MySQL as the server of a lock.

use std::os::unix::fs::PermissionsExt;

use nix::sys::signal::Signal;
use strategies::sql::connection::Cause;
use strategies::sql::session::{RESPONSE_TIMEOUT, SqlSession};
use strategies::strategy::ServerAddress;
use tempfile::Builder;
use test_servers::{MySqlServer, eventually, mysql_database};

use super::{ON_MYSQL, assert_verdict, bench, run};
use crate::support::faulted::{count, overlapped, proved};
use crate::support::{alive, json, lockbench};

#[test]
fn managed_server_is_started_warmed_measured_and_stopped() {
    let bench =
        bench(&["strategies: [mysql-get-lock, mysql-row-lock, mysql-lease-table, control-flock]"]);
    assert_eq!(bench.run(&["--server-warmup", "1m"]).ends().code, Some(0));
    let run = bench.run_json();
    let cells = bench.cells(4);
    let environment = &run["environment"];
    assert_eq!(environment["servers"]["mysql-1"]["managed"], true);
    assert_eq!(environment["server_warmup"]["mysql"]["rounds"].as_array().unwrap().len(), 3);
    assert_eq!(json(&bench.latest().join("plan.json"))["backends"]["mysql"]["managed"]["nodes"], 1);
    assert!(!run.to_string().contains("\"folder"), "the kind that MySQL borrows is never shown");
    for (cell, statements) in cells.iter().zip([1.9..2.3, 2.9..3.5, 1.9..100.0]) {
        assert_verdict(cell, "valid");
        assert_eq!(cell["violations"]["leak"]["verdict"], "valid");
        let cost = &cell["cost"];
        assert!(statements.contains(&cost["commands_per_grant"].as_f64().unwrap()), "{cost}");
        assert!(cost["server_cpu_us_per_grant"].as_f64() > Some(0.0), "{cost}");
    }
    assert!(cells[2]["cost"]["syncs_per_grant"].as_f64() > Some(0.5), "{}", cells[2]["cost"]);
    assert!(!alive(environment["processes"]["mysql-1"].as_u64().unwrap().try_into().unwrap()));
}

#[test]
fn an_expired_session_loses_a_named_lock_but_rolls_back_a_row_lock() {
    let (cells, _) = run(
        2,
        &[
            "strategies: [mysql-get-lock, mysql-row-lock]",
            "workloads: [seckill: { store: mysql, stock: 5, work: 100ms }]",
            "faults: [expire-session: { point: after-grant, at: 300ms, every: 700ms }]",
            "measure: 4s",
        ],
    );
    assert!(overlapped(&cells[0]) && overlapped(&cells[1]), "{cells:#?}");
    assert_verdict(&cells[0], "violated");
    assert_verdict(&cells[1], "valid");
    assert_eq!(count(&cells[1], "lost-update"), 0);
}

#[test]
fn only_a_lease_survives_a_restart() {
    let (cells, _) = run(
        2,
        &[
            "strategies: [mysql-get-lock, mysql-lease-table]",
            "workloads: [lock-only: { keys: 1, hold: 9s }]",
            "faults: [restart-server: { at: 500ms }]",
            "measure: 8s",
        ],
    );
    assert!(overlapped(&cells[0]), "{}", cells[0]);
    assert_eq!(cells[0]["impact"]["double_grants"]["injections"], 1, "{}", cells[0]);
    assert_eq!((proved(&cells[1]), count(&cells[1], "mutual-exclusion")), ((1, 1), 0));
}

#[test]
fn a_lease_has_no_session_to_expire() {
    let lines = ["strategies: [mysql-lease-table]", "faults: [expire-session: { at: 300ms }]"];
    let ended = bench(&lines).command(&["plan", "scenario.yaml"]).ends();
    assert!(ended.code == Some(2) && ended.stderr.contains("session"), "{ended:?}");
}

#[test]
fn clean_drops_the_tables_of_a_killed_run() {
    let server = MySqlServer::start(&[]);
    server.ask("CREATE TABLE precious (id INT)");
    let backend = format!("backends: {{ mysql: '{}' }}", server.url());
    let bench = bench(&["strategies: [mysql-lease-table]", ON_MYSQL, &backend, "measure: 60s"]);
    let running = bench.run(&[]).past_preflight();
    let is_leased = || server.ask("SHOW TABLES").iter().any(|it| it.ends_with("_leases"));
    eventually("a lease is taken", is_leased);
    let agents = running.agents();
    running.signal(Signal::SIGKILL);
    running.ends();
    eventually("the agents are gone", || !agents.iter().any(|it| alive(*it)));
    assert_eq!(server.ask("SHOW TABLES").len(), 4);
    let cleaned = bench.command(&["clean", "runs/latest"]).ends();
    assert_eq!(cleaned.code, Some(0), "{cleaned:?}");
    assert_eq!(server.ask("SHOW TABLES"), ["precious"]);
}

#[test]
fn a_row_that_stays_locked_is_found() {
    let server = mysql_database();
    server.ask("CREATE TABLE seats (id INT PRIMARY KEY); INSERT INTO seats VALUES (1), (2)");
    let address = ServerAddress::new(server.url());
    let [holder, checker] = [(); 2].map(|()| SqlSession::new(&address, RESPONSE_TIMEOUT).unwrap());
    let check = checker.dialect().lock_all_rows("seats");
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(async {
        checker.query(&check).await.unwrap();
        holder.query("BEGIN; SELECT 1 FROM seats WHERE id = 2 FOR UPDATE").await.unwrap();
        assert_eq!(checker.query(&check).await.unwrap_err().cause, Cause::Timeout);
    });
}

#[test]
fn a_managed_server_leaves_the_temporary_tables_of_others_alone() {
    let shared = Builder::new().permissions(PermissionsExt::from_mode(0o777)).tempdir().unwrap();
    let table = shared.path().join("#sql-other.MAI");
    std::fs::write(&table, "").unwrap();
    let bench = bench(&["strategies: [mysql-get-lock]"]);
    let ended = bench.start(lockbench().env("TMPDIR", shared.path()), &[]).ends();
    assert!(ended.code == Some(0) && table.exists(), "{ended:?}");
}

#[test]
fn the_audit_knows_what_each_lock_is_held_by() {
    let results = |lock: &str, only: &str| {
        let bench = bench(&[]);
        bench.command(&["audit", lock, "--only", only]).ends();
        let findings = bench.run_json()["audit"].as_array().unwrap().clone();
        assert_eq!(findings.len(), 1, "{findings:?}");
        (findings[0]["result"].as_str().unwrap().to_owned(), findings[0]["timeline"].to_string())
    };
    assert_eq!(results("mysql-row-lock", "exclusion.keys").0, "pass");
    assert_eq!(results("local-mutex", "exclusion.processes").0, "defect");
    assert_eq!(results("mysql-lease-table", "lease.ends").0, "pass");
    let (result, timeline) = results("mysql-get-lock", "servers.data-loss");
    assert!(result == "inherent" && timeline.contains("SELECT GET_LOCK("), "{result}: {timeline}");
}
