//! A host, the broker or the controller is lost, or a rule stops the load.

use std::fs;

use nix::sys::signal::Signal;
use test_servers::eventually;

use super::rig::{Rig, exits};
use crate::support::lists::non_empty;
use crate::support::{Running, alive};

const BROKER: &str = "--jetstream --user bench --pass hush-nats";

fn under_load(rig: &Rig) -> Running {
    rig.scenario(&["measure: 4s", "load: [closed: { think: 10ms }]"]);
    let running = rig.start("");
    rig.until_loaded();
    running
}

fn assert_partial(rig: &Rig) {
    let run = rig.bench.run_json();
    assert!(
        run["partial"] == true && run["cells"][0]["verdict"] == "unknown",
        "{}",
        run["cells"][0]["violations"]
    );
}

fn assert_resumes(rig: &Rig) {
    exits(rig.start("--resume runs/latest"), 0, "");
    let run = rig.bench.run_json();
    assert!(run["partial"] == false && run["cells"][0]["verdict"] == "valid");
}

#[test]
fn a_killed_host_can_be_replaced() {
    let mut rig = Rig::loopback(3);
    let running = under_load(&rig);
    let processes = non_empty(rig.hosts[1].running.children());
    rig.hosts[1].signal_host(Signal::SIGKILL);
    exits(running, 4, "host h1 was lost");
    assert!(processes.iter().all(|(pid, _)| !alive(*pid)));
    exits(rig.lockbench("judge runs/latest --details"), 4, "host h1: lost");
    assert_partial(&rig);
    exits(rig.lockbench("run scenario.yaml --resume runs/latest"), 2, "started with --hosts 3");
    rig.add_host("");
    assert_resumes(&rig);
}

#[test]
fn a_disconnected_host_stops_and_rejoins() {
    let rig = Rig::private(3);
    let running = under_load(&rig);
    rig.shell("ip link set h2 down");
    let report = exits(running, 4, "host h2 was lost");
    assert_partial(&rig);
    eventually("its load has stopped", || {
        rig.hosts[2].output().contains("the controller was lost")
    });
    rig.shell("ip link set h2 up");
    // The printed command has every flag but the URL, which contains a password.
    let resume = report.lines().find_map(|line| line.strip_prefix("Resume:")).unwrap();
    rig.shell(&format!("LOCKBENCH_NATS={} {resume}", rig.nats().rsplit(' ').next().unwrap()));
    let run = rig.bench.run_json();
    assert!(run["partial"] == false && run["cells"][0]["verdict"] == "valid");
}

#[test]
fn a_lost_broker_ends_the_run_and_a_quick_restart_does_not() {
    let mut rig = Rig::loopback(3);
    let running = under_load(&rig);
    rig.broker = None;
    exits(running, 4, "no connection to NATS");
    assert_partial(&rig);
    rig.start_broker(BROKER);
    assert_resumes(&rig);

    let running = under_load(&rig);
    rig.start_broker(BROKER);
    exits(running, 0, "");
}

#[test]
fn histories_that_jetstream_rejects_make_the_run_partial() {
    let mut rig = Rig::loopback(2);
    fs::write(rig.path("small.conf"), "jetstream { max_file: 4096 }").unwrap();
    rig.start_broker(&format!("{BROKER} --config $RIG/small.conf"));
    rig.scenario(&[]);
    exits(rig.start(""), 4, "storage limits of JetStream");
    assert_partial(&rig);
}

#[test]
fn an_interrupt_collects_what_was_measured() {
    let rig = Rig::loopback(2);
    rig.scenario(&["measure: 1h"]);
    let running = rig.start("");
    rig.until_loaded();
    running.signal(Signal::SIGINT);
    exits(running, 130, "interrupted");
    assert_partial(&rig);
    assert!(rig.bench.run_json()["cells"][0]["outcomes"]["granted"].as_u64() > Some(0));
}

#[test]
fn host_undoes_its_faults_and_stops_after_losing_the_controller() {
    let mut rig = Rig::loopback(0);
    (0..2).for_each(|_| rig.add_host("--once"));
    rig.scenario(&[
        "measure: 1h",
        "lock: { lease: 1h, acquire-timeout: 200ms }",
        "faults: [pause-client: { at: 0ms, for: 50m, point: after-grant }]",
        "gates: []",
    ]);
    let running = rig.start("");
    let agents = || rig.hosts.iter().flat_map(|host| host.running.agents());
    eventually("a holder is paused", || {
        agents().any(|pid| {
            fs::read_to_string(format!("/proc/{pid}/stat")).is_ok_and(|it| it.contains(") T "))
        })
    });
    let locks = format!("redis-cli -p {} -a $PW dbsize", rig.ports[1]);
    assert_eq!(rig.shell(&locks).trim(), "1");
    let agents: Vec<_> = agents().collect();
    drop(running);
    for host in std::mem::take(&mut rig.hosts) {
        exits(host.running, 4, "the controller was lost");
    }
    assert!(!agents.into_iter().any(alive));
    assert_eq!(rig.shell(&locks).trim(), "0", "the holder resumed and released its lock");
    exits(rig.lockbench("report runs/latest"), 0, "PARTIAL");
    exits(rig.lockbench("clean runs/latest"), 0, "aborted: 1 trial");
    assert_eq!(rig.resource_keys().trim(), "");
}

#[test]
fn a_rule_of_stop_on_ends_the_load_of_every_host_and_heals_their_faults() {
    let rig = Rig::loopback(2);
    // Every request takes longer than the limit, and neither the load nor the fault would end soon.
    rig.scenario(&[
        "workloads: [serial-number: { series: 1, work: 20ms }]",
        "faults: [delay: { at: 0s, for: 1h, by: 5ms, agents: all }]",
        "measure: 2h",
        "gates: []",
        "stop-on: p50 > 1ms for 2s",
    ]);
    exits(rig.start(""), 1, "STOPPED: the rule `p50 > 1ms for 2s`");

    let cell = rig.bench.cells(1).remove(0);
    assert!(cell["trials"] == 1 && cell["throughput"].is_object(), "{cell}");
    assert_eq!(rig.resource_keys().trim(), "");
}
