//! Locks on PostgreSQL: managed and external servers, and unusable addresses.

use std::io::{Read, Write};
use std::net::TcpListener;

use nix::sys::signal::Signal;
use serde_json::Value;
use test_servers::{PATIENCE, PostgresServer, RedisServer, eventually, free_port};

use crate::support::faulted::{measured, overlapped, proved};
use crate::support::lists::non_empty;
use crate::support::{Bench, Ended, alive, descendants, files, service_scenario, single};

/// Session-level and transaction-level advisory locks.
const LOCKS: &str = "postgres-advisory-lock, postgres-advisory-lock: { level: transaction }";

fn scenario(more: &str) -> String {
    service_scenario("postgres", LOCKS, more)
}

fn run(more: &str) -> (Bench, Ended) {
    let bench = Bench::new(&scenario(more));
    let ended = bench.run(&[]).ends();
    (bench, ended)
}

#[test]
fn managed_server_is_started_unprivileged_measured_and_stopped() {
    let (bench, ended) = run("");
    assert_eq!(ended.code, Some(0), "{ended:?}");
    let run = bench.run_json();
    let server = &run["environment"]["servers"]["postgres"];
    assert_eq!((&server["managed"], &server["product"]), (&true.into(), &"postgresql".into()));
    let settings = server["settings"].as_array().unwrap();
    assert!(settings.contains(&"fsync=on".into()), "{server}");
    let witness = &run["environment"]["servers"]["witness"];
    for server in [server, witness] {
        assert!(server["ready_ms"].is_u64(), "{server}");
    }
    for cell in bench.cells(2) {
        assert_eq!(cell["violations"]["mutual-exclusion"]["verdict"], "valid", "{cell:#}");
        assert_eq!(cell["violations"]["leak"]["verdict"], "valid", "{cell:#}");
        // One statement to acquire and one to release, plus two for a transaction-level lock. The last release may fall
        // outside the window.
        let commands = cell["cost"]["commands_per_grant"].as_f64().unwrap();
        assert!((1.9..4.5).contains(&commands), "{}", cell["cost"]);
        assert!(cell["cost"]["server_cpu_us_per_grant"].as_f64() > Some(0.0), "{}", cell["cost"]);
    }
    // Advisory locks write nothing, and the server is not configured to time its syncs.
    let cost = &bench.cells(2)[0]["cost"];
    assert!(cost["syncs_per_grant"].is_number() && cost["sync_us_per_grant"].is_null(), "{cost}");
    for (name, pid) in non_empty(run["environment"]["processes"].as_object().unwrap()) {
        let gone = !std::path::Path::new(&format!("/proc/{pid}")).exists();
        assert!(gone, "{name} still runs as {pid}");
    }
}

/// The cell of an advisory lock with these `lines`.
fn faulted(lines: &[&str]) -> Value {
    let bench = Bench::new(&single::scenario(
        &[lines, &["strategies: [postgres-advisory-lock]", "gates: []"]].concat(),
    ));
    let ended = bench.run(&[]).ends_within(5 * PATIENCE);
    assert_eq!(ended.code, Some(0), "{ended:?}");
    bench.cells(1).remove(0)
}

#[test]
fn a_restart_grants_a_held_advisory_lock_again() {
    let cell = faulted(&[
        "workloads: [lock-only: { keys: 1, hold: 9s }]",
        "lock: { lease: 1m }",
        "faults: [restart-server: { at: 500ms }]",
        "measure: 8s",
    ]);
    assert!(overlapped(&cell), "{cell}");
    assert_eq!(cell["impact"]["double_grants"]["injections"], 1, "{cell}");
}

#[test]
fn a_pause_stops_the_sessions_too() {
    let cell = faulted(&[
        "workloads: [lock-only: { pick: own, hold: 10ms }]",
        "faults: [pause-server: { at: 500ms, for: 1s }]",
        "measure: 3s",
    ]);
    assert_eq!(proved(&cell).0, 1, "{cell}");
    assert!(cell["response_us"]["granted"]["max"].as_f64() > Some(8e5), "{cell}");
}

#[test]
fn expired_session_causes_an_overlap() {
    let fault = "expire-session: { point: after-grant, at: 300ms, every: 700ms }";
    let text = crate::support::faulted::steady("postgres-advisory-lock", "50ms", fault);
    let (_bench, cell) = measured(&text.replace("5s", "{ renewed: 5s }"));
    assert!(overlapped(&cell), "{cell}");
}

/// Whether a System V shared memory segment created by `pid` exists. Such a segment can outlive its process.
fn left_memory(pid: u32) -> bool {
    let segments = std::fs::read_to_string("/proc/sysvipc/shm").unwrap();
    segments.lines().any(|line| line.split_whitespace().nth(4) == Some(&pid.to_string()))
}

#[test]
fn nothing_is_left_when_lockbench_is_killed() {
    let bench = Bench::new(&scenario("").replace("operations: 100", "measure: 1h"));
    let running = bench.run(&[]);
    let mut servers = Vec::new();
    eventually("PostgreSQL and an agent run", || {
        let all = running.children();
        let is = |words: &[String], word: &str| words.iter().any(|known| known.contains(word));
        servers =
            all.iter().filter(|(_, words)| is(words, "postgres")).map(|(pid, _)| *pid).collect();
        servers.len() > 5 && all.iter().any(|(_, words)| is(words, "agent"))
    });
    let first = *servers.iter().min().unwrap();
    assert!(left_memory(first), "it shares memory with its children");
    servers.extend(servers.clone().into_iter().flat_map(descendants).map(|(pid, _)| pid));
    running.signal(Signal::SIGKILL);
    eventually("all of its processes are gone", || !servers.iter().any(|pid| alive(*pid)));
    assert!(!left_memory(first), "its memory is given back");
}

#[test]
fn external_server_is_used_and_keeps_other_tables() {
    let server = PostgresServer::start();
    server.ask("postgres", "CREATE TABLE precious (id int)");
    let (bench, ended) = run(&format!("backends: {{ postgres: \"{}\" }}", server.url("postgres")));
    assert_eq!(ended.code, Some(0), "{ended:?}");
    for cell in bench.cells(2) {
        assert_eq!(cell["violations"]["mutual-exclusion"]["verdict"], "valid");
        assert!(cell["cost"]["commands_per_grant"].is_null(), "others use it too");
    }
    let tables = "SELECT tablename FROM pg_tables WHERE schemaname = 'public'";
    assert_eq!(server.ask("postgres", tables), ["precious"]);
}

/// Runs against `address`, and asserts exit code 3 with `words` in the error.
fn refused(address: &str, words: &str) {
    let (bench, ended) = run(&format!("backends: {{ postgres: \"{address}\" }}"));
    assert_eq!(ended.code, Some(3), "{address}: {ended:?}");
    assert!(ended.stderr.contains(words), "{address}: no `{words}` in {ended:?}");
    assert!(ended.stderr.contains("postgres at "), "the server is named: {ended:?}");
    assert!(!ended.stderr.contains("canary"), "no password is shown: {ended:?}");
    let files = files(bench.folder.path());
    assert!(!files.iter().any(|file| file.ends_with("trial.json")), "no load was started");
}

#[test]
fn address_without_postgres_is_rejected_before_any_load() {
    let at = |port: u16| format!("postgres://me@127.0.0.1:{port}/x");
    refused(&at(free_port()), "connection refused");
    let redis = RedisServer::start(&[]);
    // Redis waits for a line ending that never comes.
    refused(&at(redis.port()), "check that PostgreSQL is listening");
    let chatty = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = chatty.local_addr().unwrap().port();
    std::thread::spawn(move || {
        for mut stream in chatty.incoming().flatten() {
            let _ = stream.write_all(b"HTTP/1.1 400 Bad Request\r\n\r\n");
            let _ = stream.read(&mut [0; 1024]);
        }
    });
    refused(&at(port), "does not speak the PostgreSQL protocol");
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    refused(&at(silent.local_addr().unwrap().port()), "no answer within 5 s");
}

#[test]
fn login_errors_are_explained() {
    let server = PostgresServer::start_with_password("canary");
    refused(&server.url("postgres"), "password required");
    let with = |password: &str, database: &str| {
        server.url(database).replace("lockbench@", &format!("lockbench:{password}@"))
    };
    refused(&with("canary-wrong", "postgres"), "wrong user or password");
    refused(&with("canary", "nowhere"), "the name of an existing database");
    let (_, ended) = run(&format!("backends: {{ postgres: \"{}\" }}", with("canary", "postgres")));
    assert_eq!(ended.code, Some(0), "{ended:?}");
}

#[test]
fn a_standby_is_refused() {
    let primary = PostgresServer::start();
    let standby = PostgresServer::standby_of(&primary);
    refused(&standby.url("postgres"), "use the address of the primary");
}

#[test]
fn fencing_does_not_apply_without_tokens() {
    let bench = Bench::new(
        &scenario("guards: [none, fence]")
            .replace("lock-only: { keys: 1, pick: uniform, hold: 1ms }", "seckill"),
    );
    let ended = bench.command(&["plan", "scenario.yaml"]).ends();
    assert!(ended.stderr.contains("fence"), "{ended:?}");
}
