//! Wall clocks that are set under load: of the server, and of a client.

use serde_json::Value;
use test_servers::RedisServer;

use crate::support::faulted::{
    by_the_lock, count, harmless, injections, measured, overlapped, proved, scenario, steady,
};
use crate::support::{Bench, descendants};

/// Whether this proves a jump of the minute that was asked for, give or take what the machine did meanwhile.
fn by_a_minute(injection: &Value) -> bool {
    let words = injection["proof"].as_str().and_then(|it| it.strip_prefix("the clock jumped by "));
    let seconds = words.and_then(|it| it.strip_suffix(" s")?.parse::<f64>().ok());
    seconds.is_some_and(|seconds| (54.0..=66.0).contains(&seconds))
}

#[test]
fn r9_leases_end_at_once_when_the_clock_of_their_server_jumps_forward() {
    let fault = "clock-jump: { at: 500ms, every: 300ms }";
    let (bench, cell) = measured(&scenario("redis-lua", "200ms", fault));
    assert!(overlapped(&cell), "{cell}");
    let told = &injections(&bench, &cell)[0];
    assert!(by_a_minute(told), "{told}");
    assert_eq!(cell["options"]["clocks"], "own", "{cell}");
}

#[test]
fn f10b_a_clock_that_is_set_back_lets_nobody_in_beside_a_holder() {
    let fault = "clock-jump: { at: 500ms, way: backward, by: 10s, every: 300ms }";
    let hit = |cell: &Value| proved(cell).1 >= 1;
    let (_bench, cell) = measured(&steady("redis-lua", "100ms", fault));
    assert!(hit(&cell), "{}", cell["injections"]);
    assert_eq!(count(&cell, "mutual-exclusion"), 0, "{cell}");
}

#[test]
fn f11_a_lock_that_looks_at_no_wall_clock_does_not_notice_that_of_its_client() {
    let fault = "clock-jump: { of: client, at: 300ms, every: 80ms }";
    // With many keys and more workers than keys, whichever agent the fault picks holds a contended lock.
    let text = steady("redis-lua", "20ms", fault)
        .replace("keys: 1,", "keys: 8,")
        .replace("workers: 2", "workers: 10");
    let (bench, cell) = measured(&text);
    assert!(proved(&cell).1 >= 1, "{}", cell["injections"]);
    harmless(&cell);
    let told = injections(&bench, &cell);
    let mut struck = told.iter().filter(|it| it["proof"].is_string());
    assert!(struck.all(|it| it["target"].as_str().unwrap().starts_with("clock of agent")));
}

/// Two clients a round trip away, whose clocks are set back all the time, and who stand still for two leases now and then.
fn redlock(strategy: &str, lease: &str) -> String {
    let fault = "- clock-jump: { of: client, way: backward, at: 100ms, every: 25ms }
    - pause-client: { point: after-grant, at: 400ms, for: 2x lease, every: 2.5x lease }";
    scenario(strategy, "5ms", fault)
        .replace("lock-only: { keys: 1, hold: 5ms }", "seckill: { stock: 100000, work: 50ms }")
        .replace("workers: 2", "workers: 1")
        .replace("lease: 400ms", &format!("lease: {lease}"))
        .replace("measure: 2500ms", "measure: 6s")
        .replace("gates: []", "network: { rtt: 40ms }\ncallers: [deadline]\ngates: []")
}

#[test]
fn r10_a_client_that_times_itself_by_the_wall_clock_believes_in_leases_that_are_over() {
    let (_bench, wall) = measured(&redlock("redlock-wall-clock", "300ms"));
    assert!(overlapped(&wall), "{wall}");
    let (_bench, monotonic) = measured(&redlock("redlock", "2s"));
    assert!(proved(&monotonic).1 > 0, "{}", monotonic["injections"]);
    assert_eq!(by_the_lock(&monotonic), 0, "{monotonic}");
}

#[test]
fn the_next_trial_begins_with_the_right_time() {
    let text = scenario("redis-lua", "50ms", "clock-jump: { at: 500ms }");
    let (bench, cell) = measured(&text.replace("trials: 1", "trials: 3"));
    assert_eq!(proved(&cell).0, 3, "{}", cell["injections"]);
    let id = cell["id"].as_str().unwrap();
    for trial in ["1", "2", "3"] {
        let facts = bench.latest().join("cells").join(id).join(trial).join("trial.json");
        let told = &crate::support::json(&facts)["injections"][0];
        assert!(by_a_minute(told), "{told}");
    }
}

#[test]
fn clocks_of_others_are_left_alone() {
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
fn the_clock_of_somebodys_server_cannot_be_set() {
    let server = RedisServer::start(&[]);
    let address =
        format!("backends: {{ redis: {{ address: \"{}\", disposable: true }} }}", server.url());
    let bench = Bench::new(&format!("{}{address}\n", scenario("redis-lua", "5ms", "clock-jump")));
    let ended = bench.run(&[]).ends();
    assert_eq!(ended.code, Some(2), "{ended:?}");
    assert!(ended.stderr.contains("clock-jump needs a managed server"), "{ended:?}");
}
