//! Faults under load on real servers: each has a confirmed effect, is undone, and tests the lock.

use nix::sys::signal::Signal;
use serde_json::Value;
use test_servers::{PATIENCE, within};

use crate::support::faulted::{
    assert_harmless, count, counted, final_acquisitions, injections, measured, overlapped, proved,
    scenario, steady,
};
use crate::support::{Bench, json};

const LOCK_ONLY: &str = "lock-only: { keys: 1, hold: 5ms }";

#[test]
fn pause_longer_than_the_lease_causes_an_overlap() {
    let fault = "pause-client: { at: 500ms, for: 3x lease, point: after-grant }";
    let violated = |cell: &Value| cell["verdict"] == "violated";
    let (bench, cell) = counted(20, &scenario("redis-lua", "5ms", fault));
    assert_eq!(proved(&cell), (1, 1));
    assert!(violated(&cell), "{cell}");
    let finding = &cell["violations"]["mutual-exclusion"];
    assert!(finding["past_lease"].as_u64() > Some(0), "{finding}");
    assert_eq!(finding["exposures"], 1, "one fault that struck is one chance");
    let injection = &injections(&bench, &cell)[0];
    assert!(injection["proof"].as_str().unwrap().contains("paused"), "{injection}");
    let time = |name: &str| injection[name].as_u64().unwrap();
    assert!(time("ended") - time("begun") >= 1_200_000_000, "{injection}");
}

#[test]
fn f2_a_pause_that_is_shorter_than_the_lease_does_no_harm() {
    let fault = "pause-client: { at: 300ms, for: 80ms,  point: after-grant }";
    let (_bench, cell) = counted(20, &steady("redis-lua", "5ms", fault));
    let (proved, hit) = proved(&cell);
    assert!(proved >= 1 && hit == proved, "{}", cell["injections"]);
    assert_harmless(&cell);
}

#[test]
fn f4_lock_of_a_killed_holder_is_freed_by_its_lease() {
    let fault = "kill-client: { at: 500ms, point: after-grant }";
    let text = scenario("redis-lua", "5ms", fault).replace("lease: 400ms", "lease: 5s");
    let (bench, cell) = counted(20, &text);
    assert_eq!(proved(&cell), (1, 1), "{cell}");
    assert_harmless(&cell);
    assert_eq!(bench.run_json()["partial"], false);
    let recovery = cell["recovery_us"]["max"].as_f64().unwrap();
    // Recovery waits for the lease, which started some time before the kill was observed.
    assert!(recovery > 1_000_000.0, "{recovery} µs");
    let injection = &injections(&bench, &cell)[0];
    assert!(injection["proof"].as_str().unwrap().contains("SIGKILL"), "{injection}");
}

#[test]
fn kill_between_setnx_and_expire_leaks_the_lock() {
    let fault = "kill-client: { at: 500ms, point: after-setnx }";
    let (_bench, cell) = measured(&steady("redis-setnx-expire", "5ms", fault));
    assert_eq!(proved(&cell).0, 1);
    assert_eq!((cell["verdict"].as_str(), count(&cell, "leak")), (Some("violated"), 1), "{cell}");
    assert_eq!(cell["recovery_us"], Value::Null, "nobody was granted that lock again");
}

#[test]
fn restart_grants_twice_only_without_persistence() {
    let fault = "restart-server: { at: 500ms, every: 1200ms }";
    // The hold is long enough that the holder is still working when the server is back.
    let forgetful = steady("redis-lua", "1s", fault).replace("measure: 2500ms", "measure: 4s");
    let (bench, cell) = measured(&forgetful);
    assert!(overlapped(&cell), "{cell}");
    let injections = injections(&bench, &cell);
    assert!(injections.iter().all(|it| it["begun"].is_null() || it["ended"].is_u64()));
    let kept = "backends: { redis: { managed: { persistence: aof-always } } }";
    let (_bench, cell) = measured(&format!("{forgetful}{kept}\n"));
    assert!(proved(&cell).1 >= 1, "{}", cell["injections"]);
    assert_eq!(count(&cell, "mutual-exclusion"), 0, "{cell}");
}

#[test]
fn f12_server_pause_longer_than_the_lease_loses_the_lock() {
    // An overlap needs a hold that outlasts the pause, and only a renewed lease lasts that long.
    let text = scenario("redisson-lock", "3s", "pause-server: { at: 500ms, for: 2x lease }")
        .replace("lease: 400ms, patience: 3s", "lease: { renewed: 1s }, patience: 10s")
        .replace("measure: 2500ms", "measure: 6s");
    let (_bench, cell) = measured(&text);
    assert!(overlapped(&cell), "{cell}");
}

/// Holders pause for five leases just before they write.
fn late_writers(guard: &str) -> String {
    let fault = "pause-client: { at: 300ms, for: 5x lease,  point: before-write }";
    scenario("redis-lua-fenced", "5ms", fault)
        .replace(LOCK_ONLY, "seckill: { stock: 50, work: 5ms }")
        .replace("lease: 400ms", "lease: 200ms")
        .replace("gates: []", &format!("guards: [{guard}]\ngates: []"))
}

#[test]
fn f1f_fencing_rejects_every_stale_write() {
    let taken = |cell: &Value| count(cell, "stale-write-accepted") > 0;
    let (_bench, open) = counted(20, &late_writers("none"));
    assert!(taken(&open) && proved(&open).1 >= 1, "{open}");
    assert_eq!(open["stale_writes"]["rejected"], Value::Null, "without a fence nobody refuses");
    let refused = |cell: &Value| {
        // The lock is as broken as without the fence.
        overlapped(cell) && cell["stale_writes"]["rejected"].as_u64() > Some(0)
    };
    let (_bench, fenced) = counted(20, &late_writers("fence"));
    assert!(refused(&fenced), "{fenced}");
    assert_eq!((count(&fenced, "stale-write-accepted"), &fenced["damage"]), (0, &0.into()));
}

#[test]
fn token_counter_reset_is_detected() {
    let fault = "flush-all: { at: 500ms }";
    let seen = |cell: &Value| count(cell, "token-not-monotonic") > 0;
    let (_bench, cell) = counted(20, &scenario("redis-lua-fenced", "20ms", fault));
    assert!(seen(&cell), "{cell}");
    let (_bench, cell) = counted(20, &steady("redis-lua-fenced", "20ms", "none"));
    let finding = &cell["violations"]["token-not-monotonic"];
    assert_eq!((&finding["count"], &finding["verdict"]), (&0.into(), &"valid".into()), "{cell}");
    assert_eq!(count(&cell, "leak"), 0, "its counter stays by design");
}

#[test]
fn f20_flushed_locks_are_granted_again() {
    let fault = "flush-all: { at: 300ms, every: 300ms }";
    let (_bench, cell) = measured(&scenario("redis-lua", "100ms", fault));
    assert!(overlapped(&cell), "{cell}");
}

#[test]
fn f22_script_flush_is_harmless() {
    let fault = "flush-scripts: { at: 300ms }";
    let (_bench, cell) = counted(20, &steady("redis-lua", "5ms", fault));
    assert!(proved(&cell).0 >= 1, "{cell}");
    assert_harmless(&cell);
}

#[test]
fn availability_is_reported_before_during_and_after_a_fault() {
    let fault = "pause-server: { at: 100ms, for: 1s }";
    let text = scenario("redis-lua", "5ms", fault);
    let (bench, cell) = counted(20, &text);
    let grants = |phase: &str| cell["availability"][phase]["grants"].as_u64().unwrap();
    let length = |phase: &str| cell["availability"][phase]["ns"].as_u64().unwrap();
    assert!(grants("before") > 0 && grants("after") > 0, "{}", cell["availability"]);
    // Each worker may have had one reply in flight when the server was paused.
    assert!(grants("during") <= 4, "{}", cell["availability"]);
    assert!(length("during") >= 1_000_000_000, "{}", cell["availability"]);
    let window = length("before") + length("during") + length("after");
    let trial = bench.latest().join("cells").join(cell["id"].as_str().unwrap()).join("1");
    assert_eq!(window, json(&trial.join("result.json"))["figures"]["window_ns"]);
    let report = bench.command(&["report", "runs/latest", "--details"]).ends();
    assert!(report.stdout.contains(" during ("), "{}", report.stdout);
    let (_bench, cell) = counted(20, &scenario("redis-lua", "5ms", "none"));
    assert!(cell["availability"].is_null() && cell["loss_notice_us"].is_null(), "{cell}");
}

#[test]
fn f20_watchdog_notifies_the_holder_of_a_deleted_lock() {
    let fault = "flush-all: { at: 300ms, every: 900ms }";
    for caller in ["lost-signal", "naive"] {
        let text = scenario("redisson-lock", "700ms", fault)
            .replace("lease: 400ms", "lease: { renewed: 450ms }")
            .replace("gates: []", &format!("callers: [{caller}]\ngates: []"));
        let notified = |cell: &Value| cell["loss_notice_us"]["count"].as_u64() >= Some(1);
        let (_bench, cell) = measured(&text);
        assert!(notified(&cell), "{caller}: {cell}");
        // The watchdog runs every third of the lease.
        assert!(cell["loss_notice_us"]["max"].as_f64() > Some(0.0), "{caller}: {cell}");
    }
}

#[test]
fn delayed_injections_do_not_start_after_the_window() {
    // Each injection waits for a client to reach the point. None does while the previous holder works, so later
    // injections fall behind.
    let fault = "pause-client: { point: after-grant, at: 0ms, for: 80ms, every: 81ms }";
    let (bench, cell) = measured(&steady("redis-lua", "50ms", fault));
    let recorded = injections(&bench, &cell);
    assert!(recorded.iter().all(|it| it["unproved"].is_null()), "{recorded:#?}");
    let missed = |it: &&Value| {
        it["missed"].as_str().is_some_and(|why| why.contains("ended before the injection"))
    };
    assert!(recorded.iter().filter(missed).count() > 0, "{recorded:#?}");
    assert_harmless(&cell);
}

#[test]
fn fault_that_affects_no_client_leaves_the_verdict_unknown() {
    // No client reaches the injection point, because the first release comes after the trial ends.
    let fault = "pause-client: { at: 500ms, for: 80ms, point: before-release }";
    let (bench, cell) = measured(&steady("redis-lua", "3s", fault));
    assert_eq!(cell["injections"]["proved"], 0);
    let finding = &cell["violations"]["mutual-exclusion"];
    assert_eq!(finding["verdict"], "unknown", "{cell}");
    let reason = finding["reason"].as_str().unwrap();
    assert!(reason.contains("no client reached before-release"), "{reason}");
    assert!(injections(&bench, &cell)[0]["proof"].is_null());
}

/// Waits until a process with `word` in its command line is stopped, and returns its id.
fn stopped(running: &crate::support::Running, word: &str) -> u32 {
    let mut found = None;
    within(PATIENCE, "a process stands still", || {
        found = running.children().into_iter().find_map(|(pid, words)| {
            let meant = words.iter().any(|it| it.contains(word));
            (meant && state(pid) == Some('T')).then_some(pid)
        });
        found.is_some()
    });
    found.unwrap()
}

fn state(pid: u32) -> Option<char> {
    let line = std::fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    line.rsplit_once(") ")?.1.chars().next()
}

#[test]
fn killed_server_grants_nothing_and_is_restarted_for_the_next_trial() {
    let text = scenario("redis-lua", "5ms", "kill-server: { at: 1s }")
        .replace("measure: 2500ms", "measure: 5s");
    let (bench, cell) = measured(&text.replace("trials: 1", "trials: 2"));
    assert_eq!((cell["trials"].as_u64(), proved(&cell).0), (Some(2), 2), "{cell}");
    assert_eq!(bench.run_json()["partial"], false);
    let per_second = cell["series"][1]["granted"].as_array().unwrap();
    assert!(per_second[0].as_u64() > Some(0), "it was there at first: {cell}");
    assert_eq!(per_second[4].as_u64(), Some(0), "{cell}");
    // Clients back off after an error instead of retrying in a busy loop.
    let failed = cell["outcomes"]["error"].as_u64().unwrap();
    assert!((1..2_000).contains(&failed), "{cell}");
    assert!(cell["errors"]["unreachable"].as_u64() > Some(0), "{cell}");
}

#[test]
fn slow_client_causes_no_violation() {
    let fault = "slow-client: { at: 300ms, for: 1500ms, still: 40ms, runs: 10ms }";
    let (bench, cell) = counted(20, &steady("redis-lua", "5ms", fault));
    let injections = injections(&bench, &cell);
    assert_eq!(proved(&cell).0, 1, "{injections:?}");
    assert_harmless(&cell);
    let proof = injections[0]["proof"].as_str().unwrap();
    assert!(proof.contains("paused for"), "{proof}");
}

#[test]
fn eviction_grants_twice_and_only_volatile_policies_keep_tokens() {
    let by = |policy: &str, seen: fn(&Value) -> bool| {
        let fault = format!("evict: {{ at: 300ms, every: 300ms, policy: {policy} }}");
        let (_bench, cell) = measured(&scenario("redis-lua-fenced", "100ms", &fault));
        assert!(seen(&cell), "{policy}: {cell}");
        cell
    };
    // This policy also evicts the token counter.
    by("allkeys-lru", |cell| overlapped(cell) && count(cell, "token-not-monotonic") > 0);
    let expiring = by("volatile-ttl", overlapped);
    assert_eq!(count(&expiring, "token-not-monotonic"), 0, "{expiring}");
}

#[test]
fn f21_out_of_memory_server_rejects_requests_and_loses_no_lock() {
    let fault = "out-of-memory: { at: 500ms, for: 1s }";
    let text = steady("redis-lua", "50ms", fault);
    let (bench, cell) = counted(20, &text);
    let injections = injections(&bench, &cell);
    assert_eq!(proved(&cell).0, 1, "{injections:?}");
    assert_harmless(&cell);
    assert!(cell["errors"]["refused"].as_u64() > Some(0), "{cell}");
    assert!(final_acquisitions(&cell) > 0, "it takes locks again: {cell}");
}

#[test]
fn interrupt_is_not_delayed_by_a_paused_client() {
    let fault = "pause-client: { at: 300ms, for: rest }";
    let text = scenario("redis-lua", "5ms", fault).replace("measure: 2500ms", "measure: 90s");
    let bench = Bench::new(&text);
    let running = bench.run(&[]);
    stopped(&running, "agent");
    running.signal(Signal::SIGINT);
    let ended = running.ends_within(PATIENCE);
    assert_eq!(ended.code, Some(130), "{ended:?}");
    let cell = bench.run_json()["cells"][0].clone();
    let recorded = &injections(&bench, &cell)[0];
    assert!(recorded["ended"].as_u64().is_some(), "it was undone: {recorded}");
}

#[test]
fn unresponsive_server_counters_do_not_delay_the_injection() {
    let text = steady("redis-lua", "5ms", "pause-client: { at: 0ms, for: 100ms }");
    let bench = Bench::new(&text.replace("warmup: 0ms", "warmup: 3s").replace("2500ms", "4s"));
    let running = bench.run(&[]);
    let trial = |name: &str| {
        let saved = crate::support::files(&bench.folder.path().join("runs"));
        saved.iter().any(|file| file.ends_with(name))
    };
    within(PATIENCE, "the load starts", || !running.agents().is_empty() && trial("trial.json"));
    let witness = bench.run_json()["environment"]["processes"]["witness"].as_i64().unwrap();
    let witness = nix::unistd::Pid::from_raw(witness.try_into().unwrap());
    nix::sys::signal::kill(witness, Signal::SIGSTOP).unwrap();
    within(PATIENCE, "the load ends", || running.agents().is_empty());
    nix::sys::signal::kill(witness, Signal::SIGCONT).unwrap();
    let ended = running.ends();
    assert_eq!(proved(&bench.run_json()["cells"][0]).0, 1, "{ended:?}");
}
