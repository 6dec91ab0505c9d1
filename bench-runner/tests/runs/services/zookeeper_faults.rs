//! Locks on a ZooKeeper ensemble when its servers fail and its sessions expire.

use nix::sys::signal::Signal;
use serde_json::Value;
use test_servers::{PATIENCE, within};

use crate::support::Bench;
use crate::support::faulted::{assert_harmless, count, injections, measured, overlapped, proved};

/// Two agents compete for one key under `fault`; `hold` is how long they keep it.
fn scenario(hold: &str, fault: &str) -> String {
    let text = crate::support::faulted::scenario("zookeeper-mutex", hold, fault);
    // Long enough that a session expires only by injection, even on a busy machine.
    let text = text.replace("lease: 400ms", "lease: { renewed: 8s }");
    // The first acquisition on cold servers can take over a second.
    text.replace("warmup: 0ms", "warmup: 2s").replace("measure: 2500ms", "measure: 4s")
}

/// The proof of the first injection. Asserts that it was undone.
fn proof(bench: &Bench, cell: &Value) -> String {
    let injection = &injections(bench, cell)[0];
    assert!(injection["ended"].as_u64().is_some(), "it was undone: {injection}");
    injection["proof"].as_str().unwrap_or_else(|| panic!("{injection}")).to_owned()
}

#[test]
fn lock_survives_a_leader_kill_right_after_the_acquisition() {
    let fault = "kill-leader: { point: after-grant, at: 500ms, for: 500ms }";
    let (bench, cell) = measured(&scenario("300ms", fault));
    assert_eq!(proved(&cell), (1, 1), "{cell}");
    let proof = proof(&bench, &cell);
    assert!(proof.contains("was the leader and was killed"), "{proof}");
    assert_harmless(&cell);
}

#[test]
fn lost_quorum_grants_nothing_and_loses_no_lock() {
    // The fault lasts until the window ends. Otherwise the first servers to return would grant
    // locks before the recovery is confirmed.
    let fault = "lose-quorum: { point: after-grant, at: 1s, for: rest }";
    let (bench, cell) = measured(&scenario("300ms", fault));
    // The hit shows that the ensemble granted the lock before the fault.
    assert_eq!(proved(&cell), (1, 1), "{cell}");
    let proof = proof(&bench, &cell);
    assert!(proof.contains("the ensemble stopped serving"), "{proof}");
    // The client that reaches the point keeps working until a majority of the servers is dead.
    let availability = &cell["availability"];
    assert!(availability["during"]["grants"].as_u64().unwrap() <= 4, "{availability}");
    assert_harmless(&cell);
}

#[test]
fn lock_survives_one_killed_or_paused_server_of_three() {
    // A client of the paused server blocks, and may block all others, so check the phase after the pause.
    for (fault, phase) in [
        ("kill-server: { at: 300ms, for: 3s }", "during"),
        ("pause-server: { at: 300ms, for: 1s }", "after"),
    ] {
        let going_on = |cell: &Value| {
            let grants = cell["availability"][phase]["grants"].as_u64();
            proved(cell).0 == 1 && grants > Some(4)
        };
        let (bench, cell) = measured(&scenario("5ms", fault));
        assert!(going_on(&cell), "{cell}");
        assert!(proof(&bench, &cell).contains("zookeeper-"), "{fault}");
        assert_harmless(&cell);
    }
}

#[test]
fn f1f_expired_session_causes_an_overlap_and_fencing_rejects_its_writes() {
    let fault = "expire-session: { point: before-write, at: 300ms, every: 700ms }";
    let with = |guard: &str, seen: &dyn Fn(&Value) -> bool| {
        let text = scenario("5ms", fault)
            .replace("lock-only: { keys: 1, hold: 5ms }", "seckill: { stock: 50, work: 50ms }")
            .replace("gates: []", &format!("guards: [{guard}]\ngates: []"));
        let (bench, cell) = measured(&text);
        assert!(seen(&cell), "{guard}: {cell}");
        (bench, cell)
    };
    let (bench, open) = with("none", &|cell| {
        let notices = cell["loss_notice_us"]["count"].as_u64();
        overlapped(cell) && notices > Some(0)
    });
    assert!(proof(&bench, &open).contains("no longer exist on any server"));
    let (_bench, fenced) = with("fence", &|cell| {
        proved(cell).1 >= 1 && cell["stale_writes"]["rejected"].as_u64() > Some(0)
    });
    assert_eq!(count(&fenced, "stale-write-accepted"), 0, "{fenced}");
    assert_eq!(fenced["damage"], 0, "{fenced}");
}

#[test]
fn killing_lockbench_during_a_quorum_loss_leaves_nothing_behind() {
    let text = scenario("5ms", "lose-quorum: { at: 200ms, for: 15s }");
    let bench = Bench::new(&text.replace("measure: 4s", "measure: 20s"));
    let running = bench.run(&[]);
    let mut all = Vec::new();
    within(PATIENCE, "a majority is dead", || {
        let now = running.children();
        let servers =
            now.iter().filter(|(_, words)| words.last().is_some_and(|it| it == "zoo.cfg"));
        let servers = servers.filter(|(pid, _)| crate::support::alive(*pid)).count();
        all.extend(now.iter().map(|(pid, _)| *pid));
        !running.agents().is_empty() && servers == 1
    });
    running.signal(Signal::SIGKILL);
    within(crate::support::soon(), "every process is gone", || {
        all.iter().all(|pid| !crate::support::alive(*pid))
    });
}
