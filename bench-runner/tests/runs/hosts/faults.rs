//! Faults and drivers on remote hosts.

use std::fs;

use itertools::Itertools;

use super::rig::{Rig, exits};
use crate::support::faulted::{count, injections, overlapped, overlaps_within_lease, proved};
use crate::support::lists::exactly;

const PAUSE: &str = "faults: [pause-client: { at: 100ms, for: 1500ms, point: before-write }]";
const SHORT_LEASE: &str = "lock: { lease: 500ms, acquire-timeout: 3s }";

#[test]
fn a_paused_holder_is_detected_and_fencing_protects_the_resource() {
    let rig = Rig::private(3);
    let cells = rig.cells(&[
        "strategies: [redisson-fenced-lock]",
        "guards: [none, fence]",
        PAUSE,
        SHORT_LEASE,
        "clients: { instances: 3, workers: 1 }",
        "operations: 20",
        "gates: []",
    ]);
    for (cell, damaged) in cells.iter().zip_eq([true, false]) {
        assert!(overlapped(cell) && overlaps_within_lease(cell) == 0, "{}", cell["violations"]);
        assert_eq!(count(cell, "stale-write-accepted") > 0, damaged);
        assert_eq!(cell["impact"]["overruns"]["count"], count(cell, "mutual-exclusion"));
        let injection = &injections(&rig.bench, cell)[0];
        assert_eq!(
            injection["target"],
            format!("agent {0} on host h{0}", injection["workers"][0][0])
        );
    }
}

#[test]
fn client_and_network_faults_are_injected_once_and_confirmed() {
    let rig = Rig::private(3);
    let faults = "faults:
  - kill-client: { at: 200ms, every: 1s }
  - slow-client: { at: 200ms, for: 500ms }
  - clock-jump: { at: 200ms, of: client }
  - partition: { at: 200ms, for: 500ms }
  - delay: { at: 200ms, for: 500ms, by: 20ms, agents: all }
  - flush-scripts: { at: 200ms }";
    let lines = [faults, "measure: 2s", "lock: { lease: 2s, acquire-timeout: 500ms }", "gates: []"];
    for cell in exactly(6, rig.cells(&lines)) {
        let all = injections(&rig.bench, &cell);
        let due = if cell["fault"] == "kill-client" { 2 } else { 1 };
        assert_eq!((all.len() as u64, proved(&cell).0), (due, due), "{all:?}");
        assert_eq!(overlaps_within_lease(&cell), 0);
    }
}

#[test]
fn a_violation_is_attributed_to_its_fault_of_a_sequence() {
    let rig = Rig::loopback(2);
    let cell = &rig.cells(&[
        "faults: [[delay: { at: 300ms, for: 300ms, by: 5ms }, flush-all: { at: 3s }]]",
        "workloads: [lock-only: { keys: 1, hold: 6s }]",
        "lock: { lease: 60s, acquire-timeout: 10s }",
        "clients: { instances: 2, workers: 1 }",
        "measure: 5s",
        "gates: []",
    ])[0];
    let violated = |fault: &str| &cell["per_trial"][format!("violated-injections.{fault}")][0];
    assert_eq!([violated("delay"), violated("flush-all")], [0.0, 1.0], "{cell}");
}

#[test]
fn a_library_driver_runs_where_it_is_allowed() {
    let mut rig = Rig::loopback(0);
    (0..2).for_each(|_| rig.add_host("--allow-driver python-redis"));
    let cell = &rig.cells(&[
        "strategies: [python-redis]",
        PAUSE,
        SHORT_LEASE,
        "operations: 20",
        "gates: []",
    ])[0];
    assert!(overlapped(cell) && cell["driver"]["library"] == "redis-py", "{cell}");
    let digests =
        &rig.bench.run_json()["environment"]["driver_digests"][cell["id"].as_str().unwrap()];
    assert_eq!(exactly(1, digests.as_array().unwrap())[0].as_str().map(str::len), Some(64));
    let jump = "faults: [clock-jump: { at: 200ms, of: client }]";
    let cell = &rig.cells(&["strategies: [python-redis]", jump, "operations: 20", "gates: []"])[0];
    assert_eq!(proved(cell).0, 1, "{cell}");
    rig.add_host("--allow-driver go-redsync");
    assert!(exits(rig.start(""), 3, "with --allow-driver python-redis").contains("host h2"));
}

#[test]
fn a_host_runs_only_its_own_commands_and_returns_their_logs() {
    let mut rig = Rig::loopback(0);
    rig.add_host(
        "--allow-exec 'python3 faulty.py crash' --allow-exec 'touch other' --allow-exec 'echo \
         hush-nats hush-redis'",
    );
    let home = rig.hosts[0].home.folder.path();
    fs::write(home.join("faulty.py"), include_str!("../drivers/faulty.py")).unwrap();
    fs::write(home.join("driver.py"), include_str!("../../../../drivers/python/driver.py"))
        .unwrap();
    let run = |command: &str, code, expected| {
        rig.scenario(&[
            &format!("strategies: [external: {{ command: [{command}] }}]"),
            "clients: { instances: 1, workers: 3 }",
        ]);
        exits(rig.start("--allow-exec"), code, expected);
    };
    run("touch, marker", 3, "--allow-exec 'touch marker'");
    assert!(!home.join("marker").exists());
    let log = "logs/hosts/h0/0-driver-1.log";
    for (command, code, logged) in [
        ("python3, faulty.py, crash", 4, "tenth acquire"),
        ("echo, hush-nats, hush-redis", 3, "*** ***"),
    ] {
        run(command, code, log);
        assert!(fs::read_to_string(rig.bench.latest().join(log)).unwrap().contains(logged));
    }
}

mod slow {
    use super::*;

    #[test]
    fn a_remote_jvm_is_warmed_before_its_trial() {
        test_servers::reserve_jvm_slot();
        let mut rig = Rig::loopback(0);
        rig.add_host("--allow-driver java-redisson");
        rig.scenario(&[
            "strategies: [java-redisson]",
            "clients: { instances: 1, workers: 2 }",
            "load: [constant: { rate: 20/s, arrivals: uniform }]",
        ]);
        exits(rig.start("--server-warmup 5m"), 0, "warming up java-redisson");
        let cell = &rig.bench.run_json()["cells"][0];
        assert!(
            cell["driver"]["warm"] == true && cell["hosts"]["h0"]["operations"] == 20,
            "{cell}"
        );
    }
}
