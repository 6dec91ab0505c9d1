//! Locks on a ZooKeeper ensemble when its servers fail and its sessions expire.

use nix::sys::signal::Signal;
use serde_json::Value;
use test_servers::{PATIENCE, within};

use crate::support::Bench;
use crate::support::faulted::{
    assert_harmless, count, counted, injections, measured, overlapped, proved,
};

/// Two agents compete for one key under `fault`; `hold` is how long they keep it.
fn scenario(hold: &str, fault: &str) -> String {
    let text = crate::support::faulted::scenario("zookeeper-mutex", hold, fault);
    // Long enough that a session expires only by injection, even on a busy machine.
    text.replace("lease: 400ms", "lease: { renewed: 8s }")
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
    let (bench, cell) = counted(2, &scenario("300ms", fault));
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
    // With `operations`, it also waits for the first acquisition of the cold servers.
    let text = scenario("300ms", fault).replace("2500ms", "15s") + "operations: 1";
    let (bench, cell) = measured(&text);
    assert!(cell["availability"]["before"]["grants"].as_u64() > Some(0), "{cell}");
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
    let faults = "kill-server: { at: 300ms, for: 3s }\n  - pause-server: { at: 300ms, for: 1s }";
    let (bench, _) = counted(10, &scenario("5ms", faults));
    for (cell, phase) in bench.cells(2).iter().zip(["during", "after"]) {
        let grants = cell["availability"][phase]["grants"].as_u64();
        assert!(proved(cell).0 == 1 && grants > Some(4), "{cell}");
        assert!(proof(&bench, cell).contains("zookeeper-"), "{cell}");
        assert_harmless(cell);
    }
}

#[test]
fn f1f_expired_session_causes_an_overlap_and_fencing_rejects_its_writes() {
    // The stale holder still has its work to do, so the next one reaches the resource first.
    let fault = "expire-session: { point: after-grant, at: 300ms }";
    let text = scenario("5ms", fault)
        .replace("lock-only: { keys: 1, hold: 5ms }", "seckill: { stock: 50, work: 2s }");
    let (bench, open) = counted(1, &(text + "guards: [none, fence]"));
    assert!(overlapped(&open) && open["loss_notice_us"]["count"].as_u64() > Some(0), "{open}");
    assert!(proof(&bench, &open).contains("no longer exist on any server"));
    let fenced = bench.cells(2).remove(1);
    assert!(
        proved(&fenced).1 >= 1 && fenced["stale_writes"]["rejected"].as_u64() > Some(0),
        "{fenced}"
    );
    assert_eq!(count(&fenced, "stale-write-accepted"), 0, "{fenced}");
    assert_eq!(fenced["damage"], 0, "{fenced}");
}

#[test]
fn killing_lockbench_during_a_quorum_loss_leaves_nothing_behind() {
    let text = scenario("5ms", "lose-quorum: { at: 200ms, for: 15s }");
    let bench = Bench::new(&text.replace("measure: 2500ms", "measure: 20s"));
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
