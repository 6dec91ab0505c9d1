//! Network faults on real servers: each has a confirmed effect, is undone, and tests the lock.

use serde_json::Value;
use test_servers::PATIENCE;

use crate::support::Bench;
use crate::support::faulted::{
    assert_harmless, count, counted, injections, measured, proved, scenario, steady,
};

const LOCK_ONLY: &str = "lock-only: { keys: 1, hold: 5ms }";

/// Asserts that late writes of `caller` are accepted without a guard and rejected with fencing. Two clients, one per
/// agent, write to the resource under a lock with tokens.
fn assert_only_fencing_rejects(fault: &str, caller: &str) {
    let under = |guard: &str, seen: &dyn Fn(&Value) -> bool| {
        let text = scenario("redis-lua-fenced", "5ms", fault)
            .replace(LOCK_ONLY, "seckill: { stock: 100000, work: 30ms }")
            .replace("workers: 2", "workers: 1")
            .replace("lease: 400ms", "lease: 100ms")
            .replace("measure: 2500ms", "measure: 5s")
            .replace("gates: []", &format!("callers: [{caller}]\nguards: [{guard}]\ngates: []"));
        let (_bench, cell) = measured(&text);
        assert!(proved(&cell).1 >= 1 && seen(&cell), "{guard}: {cell}");
        cell
    };
    under("none", &|cell| count(cell, "stale-write-accepted") > 0);
    let fenced = under("fence", &|cell| cell["stale_writes"]["rejected"].as_u64() > Some(0));
    assert_eq!(count(&fenced, "stale-write-accepted"), 0, "{fenced}");
}

/// The proof of the first injection.
fn proof(injections: &[Value]) -> &str {
    injections[0]["proof"].as_str().unwrap_or_else(|| panic!("{injections:?}"))
}

#[test]
fn partitioned_client_recovers_without_violations() {
    let fault = "partition: { at: 200ms, for: 120ms, every: 220ms }";
    // With many keys and more workers than keys, whichever agent the fault picks holds a contended lock.
    let text = steady("redis-lua", "30ms", fault)
        .replace("keys: 1,", "keys: 8,")
        .replace("workers: 2", "workers: 10");
    let (bench, cell) = measured(&text);
    assert!(proved(&cell).1 >= 1, "{cell}");
    assert_harmless(&cell);
    let injections = injections(&bench, &cell);
    for injection in injections.iter().filter(|it| it["missed"].is_null()) {
        let proof = injection["proof"].as_str().unwrap();
        assert!(proof.contains("blocked") && proof.contains("had no reply for"), "{injection}");
        let time = |name: &str| injection[name].as_u64().unwrap();
        assert!(time("ended") - time("begun") >= 120_000_000, "{injection}");
    }
    let run = bench.run_json();
    assert!(run["warnings"].to_string().contains("use proxies"), "{}", run["warnings"]);
    let own = &run["environment"]["networks"][0]["links"]["redis"]["own_cost_us"];
    assert!(own.is_number(), "the cost of the proxy is printed: {run}");
}

#[test]
fn reset_connections_are_reopened_without_violations() {
    let fault = "partition: { at: 300ms, for: 200ms,  how: reset, agents: all }";
    let (bench, cell) = counted(20, &steady("redis-lua", "5ms", fault));
    assert!(proved(&cell).0 >= 1, "{cell}");
    assert_harmless(&cell);
    let injections = injections(&bench, &cell);
    assert!(proof(&injections).contains(" initially; a PING"), "{injections:?}");
    assert!(proof(&injections).ends_with("failed"), "{injections:?}");
    assert!(cell["errors"]["lost"].as_u64() > Some(0), "callers noticed: {cell}");
}

#[test]
fn run_ends_on_time_under_a_permanent_partition() {
    let fault = "partition: { at: 500ms, for: rest, agents: all }";
    let text = scenario("redis-lua", "5ms", fault).replace("measure: 2500ms", "measure: 4s");
    let bench = Bench::new(&text);
    // The window is four seconds; the rest is slack for a busy machine.
    let ended = bench.run(&[]).ends_within(PATIENCE);
    assert_eq!(ended.code, Some(0), "{ended:?}");
    let cell = &bench.run_json()["cells"][0];
    assert_eq!(proved(cell).0, 1, "{cell}");
    let last = cell["series"][0]["granted"].as_array().unwrap().last().unwrap().as_u64();
    assert_eq!(last, Some(0), "{cell}");
}

#[test]
fn reply_delayed_beyond_the_lease_grants_an_expired_lock() {
    let fault = "partition: { at: 300ms, for: 1.2x lease, every: 700ms, way: back }";
    let text = scenario("redis-lua", "5ms", fault)
        .replace(LOCK_ONLY, "lock-only: { keys: 64, hold: 0ms }")
        .replace("workers: 2", "workers: 8");
    let (_bench, cell) = measured(&text);
    assert!(proved(&cell).0 >= 1, "{cell}");
    assert!(count(&cell, "grant-born-dead") > 0, "{cell}");
}

#[test]
fn only_fencing_rejects_a_write_held_up_by_a_partition() {
    let fault = "partition: { link: register, at: 200ms, for: 3x lease, every: 500ms, way: out }";
    assert_only_fencing_rejects(fault, "naive");
}

#[test]
fn only_fencing_rejects_a_delayed_write_despite_a_deadline_check() {
    let fault = "delay: { link: register, by: 3x lease, at: 200ms, for: 1x lease, every: 500ms }";
    assert_only_fencing_rejects(fault, "deadline");
}

#[test]
fn f15_round_trip_longer_than_the_lease_grants_expired_leases() {
    let fault = "delay: { by: 1.2x lease, way: both, agents: all, at: 300ms, for: 1s }";
    let text = scenario("redis-lua", "5ms", fault)
        .replace(LOCK_ONLY, "lock-only: { keys: 64, hold: 0ms }");
    let (bench, cell) = counted(20, &text);
    assert_eq!(proved(&cell).0, 1, "{:?}", injections(&bench, &cell));
    let injections = injections(&bench, &cell);
    assert!(proof(&injections).contains("buffered initially; a PING"), "{injections:?}");
    assert!(count(&cell, "grant-born-dead") > 0, "{cell}");
}

#[test]
fn delay_longer_than_the_probe_timeout_is_confirmed() {
    let fault = "delay: { by: 8s, at: 200ms, for: 6s }";
    let text = steady("redis-lua", "5ms", fault);
    let (bench, cell) = counted(1, &text);
    let injections = injections(&bench, &cell);
    assert!(proof(&injections).contains("was still pending"), "{injections:?}");
}

#[test]
fn lost_acquire_reply_blocks_the_lock_until_its_lease_expires() {
    let fault = "lost-reply: { command: SET, at: 300ms, for: 200ms, every: 700ms }";
    let (bench, cell) = measured(&steady("redis-lua", "5ms", fault));
    assert!(proved(&cell).0 >= 1, "{cell}");
    assert!(cell["outcomes"]["unknown"].as_u64() > Some(0), "{cell}");
    assert!(cell["errors"]["lost"].as_u64() > Some(0), "{cell}");
    assert_harmless(&cell);
    let injections = injections(&bench, &cell);
    assert!(proof(&injections).contains(" were dropped in total"), "{injections:?}");
}

#[test]
fn lost_setnx_reply_leaks_the_lock() {
    let fault = "lost-reply: { command: SETNX, at: 300ms, for: 2s }";
    let blocked = |cell: &Value| (proved(cell).0, count(cell, "leak")) == (1, 1);
    let (_bench, cell) = measured(&steady("redis-setnx-expire", "5ms", fault));
    assert!(blocked(&cell) && cell["verdict"] == "violated", "{cell}");
}

#[test]
fn concurrent_faults_are_all_confirmed_and_undone() {
    let fault = "[evict: { at: 300ms, every: 500ms }, delay: { by: 20ms, at: 400ms, for: 1s }, \
        pause-client: { at: 500ms, for: 100ms }]";
    let (bench, cell) = measured(&scenario("redis-lua", "100ms", fault));
    assert_eq!(cell["fault"], "evict+delay+pause-client", "{cell}");
    let injections = injections(&bench, &cell);
    for name in ["evict", "delay", "pause-client"] {
        let own: Vec<_> = injections.iter().filter(|it| it["fault"] == name).collect();
        assert!(own.iter().any(|it| it["proof"].is_string()), "{name}: {injections:?}");
        assert!(own.iter().all(|it| it["begun"].is_null() || it["ended"].is_u64()), "{own:?}");
    }
}

#[test]
fn a_network_fault_waits_for_a_slow_server() {
    // The controller's probe connection takes longer to open than the two seconds allowed for the effect.
    let with_pause = |fault| format!("[pause-server: {{ at: 0ms, for: 3s }}, {fault}]");
    for fault in [
        "partition: { at: 400ms, for: 200ms }",
        "delay: { at: 400ms, for: 200ms, by: 100ms }",
        "lost-reply: { at: 400ms, for: 200ms }",
    ] {
        let text = steady("redis-lua", "5ms", &with_pause(fault));
        let (bench, cell) = counted(5, &text);
        assert_eq!(proved(&cell).0, 2, "{:?}", injections(&bench, &cell));
    }
}

#[test]
fn a_fault_that_does_nothing_leaves_the_verdict_unknown() {
    // No lock sends such a command, so no reply to it is lost.
    assert_no_effect("lost-reply: { command: BITOP, at: 100ms, for: 100ms }");
}

/// Asserts that `fault` has no effect, and that the verdict is therefore unknown.
fn assert_no_effect(fault: &str) {
    let text = steady("redis-lua", "50ms", fault).replace("measure: 2500ms", "measure: 4s");
    let (bench, cell) = measured(&text);
    assert_eq!(proved(&cell).0, 0, "{cell}");
    assert_eq!(cell["violations"]["mutual-exclusion"]["verdict"], "unknown", "{cell}");
    let reason = &injections(&bench, &cell)[0]["unproved"];
    assert!(reason.as_str().unwrap().contains("no effect was seen"), "{reason}");
}

/// One client holds the lock for two seconds and then has a long think time; the other waits for the release message.
fn pub_sub_waiter_scenario(fault: &str) -> Value {
    let text = scenario("redisson-lock", "2s", fault)
        .replace("workers: 2", "workers: 1")
        .replace("lease: 400ms, patience: 3s", "lease: 8s, patience: 20s")
        .replace("measure: 2500ms", "measure: 10s")
        .replace("gates: []", "load: [closed: { think: 30s }]\ngates: []");
    measured(&text).1
}

#[test]
fn waiter_that_missed_the_release_sleeps_until_the_lease_expires() {
    let slowest = |cell: &Value| cell["hand_over_us"]["max"].as_f64().unwrap();
    let deaf = pub_sub_waiter_scenario("drop-subscriptions: { agents: all, at: 1s, for: 1s }");
    assert_eq!(proved(&deaf).0, 1, "{}", deaf["injections"]);
    assert!(slowest(&deaf) > 3_000_000.0, "{}", deaf["hand_over_us"]);
    assert_eq!(count(&deaf, "mutual-exclusion"), 0, "{deaf}");
    let hearing = pub_sub_waiter_scenario("none");
    assert!(slowest(&hearing) < 3_000_000.0, "{}", hearing["hand_over_us"]);
}

#[test]
fn dropping_subscriptions_has_no_effect_without_subscribers() {
    assert_no_effect("drop-subscriptions: { at: 100ms }");
}
