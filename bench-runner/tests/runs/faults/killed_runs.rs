//! Killing `lockbench` during any fault of the catalogue leaves no process or folder behind.

use nix::sys::signal::Signal;
use strategies::catalog::STRATEGIES;
use test_servers::{PATIENCE, within};
use trials::faults::fault::Entry;

use crate::support::metrics::{announced, get, value};
use crate::support::{Bench, Running, alive, all_faults, folders};

/// The preferred lock. It subscribes and renews, so it has everything that a Redis fault can affect.
const FIRST: &str = "redisson-lock";

/// The lock for faults that apply only to a Cluster.
const IN_CLUSTER: &str = "redisson-lock: { backend: redis-cluster }";

/// A scenario of `strategy` with only this fault, from the start of the window.
fn scenario(entry: &Entry, strategy: &str) -> String {
    // A lasting fault continues to the end. An instantaneous one repeats, except `kill-client`, whose target stays
    // dead.
    let times = match entry.lasts {
        Some(_) => ", for: rest",
        None if entry.name == "kill-client" => "",
        None => ", every: 5ms",
    };
    format!(
        "name: killed
strategies: [{strategy}]
workloads: [lock-only: {{ keys: 1, hold: 5ms }}]
clients: {{ agents: 3, instances: 3, workers: 2 }}
lock: {{ lease: 500ms, patience: 1s }}
faults: [{}: {{ at: 0ms{times} }}]
warmup: 0ms
measure: 60s
trials: 1
controls: false
gates: []
",
        entry.name
    )
}

/// A scenario that this fault fits.
fn fitting(entry: &Entry) -> Bench {
    let others = STRATEGIES.iter().map(|strategy| strategy.name);
    let mut benches = [FIRST]
        .into_iter()
        .chain(others)
        .chain([IN_CLUSTER])
        .map(|strategy| Bench::new(&scenario(entry, strategy)));
    let plans = |bench: &Bench| bench.command(&["plan", "scenario.yaml"]).ends().code == Some(0);
    benches.find(plans).unwrap_or_else(|| panic!("{} fits no lock", entry.name))
}

/// Waits until the fault is active.
fn wait_for_fault(entry: &Entry, bench: &Bench, running: &Running) {
    let address = announced(bench);
    let killed = format!("{} is at work", entry.name);
    within(PATIENCE, &killed, || {
        let page = get(address, "/metrics").1;
        let named = page.contains(&format!("_fault_info{{fault=\"{} ", entry.name));
        let under_load = value(&page, "lockbench_progress_grants_total") > Some(0.0);
        match entry.lasts {
            Some(_) => named,
            None if entry.name == "kill-client" => under_load && running.agents().len() == 2,
            None => under_load,
        }
    });
}

fn killed_in_the_middle_of(entry: &Entry, bench: &Bench) {
    let running = bench.run(&["--metrics-address", "127.0.0.1:0"]);
    let mut all = Vec::new();
    within(PATIENCE, "agents are there", || {
        all.extend(running.children());
        running.agents().len() == 3
    });
    wait_for_fault(entry, bench, &running);
    all.extend(running.children());
    assert_eq!(folders(&all), 1, "{}: the supervisor has one", entry.name);
    running.signal(Signal::SIGKILL);
    let gone = format!("{}: every process and its folder are gone", entry.name);
    within(crate::support::soon(), &gone, || {
        folders(&all) == 0 && all.iter().all(|(pid, _)| !alive(*pid))
    });
}

#[test]
fn killing_lockbench_during_any_fault_leaves_nothing_behind() {
    for entry in all_faults() {
        killed_in_the_middle_of(entry, &fitting(entry));
    }
}

#[test]
fn nothing_is_left_of_any_backend_whose_leader_was_isolated_or_killed() {
    for entry in all_faults().filter(|entry| entry.name.ends_with("-leader")) {
        for strategy in ["redis-lua-wait", "redlock", "zookeeper-mutex", "etcd-mutex"] {
            killed_in_the_middle_of(entry, &Bench::new(&scenario(entry, strategy)));
        }
    }
}
