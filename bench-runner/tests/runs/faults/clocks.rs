//! Clock faults under load, on the server and on a client.

use serde_json::Value;
use test_servers::RedisServer;

use crate::support::faulted::{
    assert_harmless, count, counted, injections, measured, overlapped, overlaps_within_lease,
    proved, scenario, steady,
};
use crate::support::{Bench, descendants};

/// Whether the injection's proof shows the requested jump of one minute, within 10 % for a busy machine.
fn by_a_minute(injection: &Value) -> bool {
    let words = injection["proof"].as_str().and_then(|it| it.strip_prefix("the clock jumped by "));
    let seconds = words.and_then(|it| it.strip_suffix(" s")?.parse::<f64>().ok());
    seconds.is_some_and(|seconds| (54.0..=66.0).contains(&seconds))
}

#[test]
fn forward_server_clock_jump_expires_leases_early() {
    let fault = "clock-jump: { at: 500ms, every: 300ms }";
    let (bench, cell) = measured(&scenario("redis-lua", "200ms", fault));
    assert!(overlapped(&cell), "{cell}");
    let recorded = &injections(&bench, &cell)[0];
    assert!(by_a_minute(recorded), "{recorded}");
    assert_eq!(cell["options"]["clocks"], "own", "{cell}");
}

#[test]
fn f10b_backward_server_clock_jump_causes_no_overlap() {
    let fault = "clock-jump: { at: 500ms, way: backward, by: 10s, every: 300ms }";
    let hit = |cell: &Value| proved(cell).1 >= 1;
    let (_bench, cell) = measured(&steady("redis-lua", "100ms", fault));
    assert!(hit(&cell), "{}", cell["injections"]);
    assert_eq!(count(&cell, "mutual-exclusion"), 0, "{cell}");
}

#[test]
fn f11_client_clock_jump_does_not_affect_a_lock_without_wall_time() {
    let fault = "clock-jump: { of: client, at: 300ms, every: 80ms }";
    // With many keys and more workers than keys, whichever agent the fault picks holds a contended lock.
    let text = steady("redis-lua", "20ms", fault)
        .replace("keys: 1,", "keys: 8,")
        .replace("workers: 2", "workers: 10");
    let (bench, cell) = measured(&text);
    assert!(proved(&cell).1 >= 1, "{}", cell["injections"]);
    assert_harmless(&cell);
    let recorded = injections(&bench, &cell);
    let mut confirmed = recorded.iter().filter(|it| it["proof"].is_string());
    assert!(confirmed.all(|it| it["target"].as_str().unwrap().starts_with("clock of agent")));
}

/// Two clients that hold the lock for three leases. They share an agent, so that every jump sets
/// both back, and an acquire spans ten jumps.
fn overrunning(strategy: &str) -> Value {
    let fault = "clock-jump: { of: client, way: backward, at: 0ms, every: 25ms }";
    let text = scenario(&format!("{strategy}: {{ node-timeout: 1500ms }}"), "6s", fault)
        .replace("agents: 2", "agents: 1")
        .replace("workers: 2", "workers: 1")
        .replace("lease: 400ms, patience: 3s", "lease: 2s, patience: 1m, allow-short-lease: true")
        .replace("measure: 2500ms", "measure: 10s\nnetwork: { rtt: 250ms }");
    measured(&text).1
}

#[test]
fn wall_clock_client_trusts_expired_leases() {
    let [wall, monotonic] = ["redlock-wall-clock", "redlock"].map(overrunning);
    assert!(overlapped(&wall) && overlaps_within_lease(&wall) > 0, "{wall}");
    assert!(overlapped(&monotonic), "{monotonic}");
    assert_eq!(overlaps_within_lease(&monotonic), 0, "{monotonic}");
}

#[test]
fn clock_is_reset_between_trials() {
    let text = scenario("redis-lua", "50ms", "clock-jump: { at: 0ms }");
    let (bench, cell) = counted(1, &text.replace("trials: 1", "trials: 3"));
    assert_eq!(proved(&cell).0, 3, "{}", cell["injections"]);
    let id = cell["id"].as_str().unwrap();
    for trial in ["1", "2", "3"] {
        let facts = bench.latest().join("cells").join(id).join(trial).join("trial.json");
        let recorded = &crate::support::json(&facts)["injections"][0];
        assert!(by_a_minute(recorded), "{recorded}");
    }
}

#[test]
fn clocks_are_untouched_without_a_clock_fault() {
    let bench = Bench::new(&scenario("redis-lua", "50ms", "none"));
    let running = bench.run(&[]);
    test_servers::within(test_servers::PATIENCE, "an agent runs", || !running.agents().is_empty());
    for (pid, _) in descendants(running.child.id()) {
        let environment = std::fs::read(format!("/proc/{pid}/environ")).unwrap_or_default();
        let environment = String::from_utf8_lossy(&environment).into_owned();
        assert!(!environment.contains("LOCKBENCH_CLOCK"), "{environment}");
    }
    assert_eq!(running.ends().code, Some(0));
}

#[test]
fn clock_jump_rejects_an_external_server() {
    let server = RedisServer::start(&[]);
    let address =
        format!("backends: {{ redis: {{ address: \"{}\", disposable: true }} }}", server.url());
    let bench = Bench::new(&format!("{}{address}\n", scenario("redis-lua", "5ms", "clock-jump")));
    let ended = bench.run(&[]).ends();
    assert_eq!(ended.code, Some(2), "{ended:?}");
    assert!(ended.stderr.contains("clock-jump needs a managed server"), "{ended:?}");
}
