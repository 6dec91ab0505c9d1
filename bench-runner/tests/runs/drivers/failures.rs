//! Drivers that crash, hang or break the protocol, and runs that are killed.

use std::fs;

use nix::sys::signal::Signal;
use test_servers::within;

use super::{cells, exits, write};
use crate::support::lists::{exactly, non_empty};
use crate::support::single::{assert_reported, scenario};
use crate::support::{Bench, alive, promised, soon};

const ONE_AGENT: &str = "clients: { agents: 1, instances: 1, workers: 3 }";

fn faulty(command: &str, more: &[&str]) -> Bench {
    let strategies = format!("strategies: [external: {{ command: [{command}] }}]");
    let bench = Bench::new(&scenario(
        &[&[&strategies, "lock: { lease: 5s, acquire-timeout: 500ms }"], more].concat(),
    ));
    fs::write(bench.folder.path().join("faulty.py"), include_str!("faulty.py")).unwrap();
    fs::write(
        bench.folder.path().join("driver.py"),
        include_str!("../../../../drivers/python/driver.py"),
    )
    .unwrap();
    bench
}

#[test]
fn failed_driver_gives_an_unknown_verdict_and_shows_its_log() {
    assert_eq!(cells(&faulty("python3, faulty.py, none", &[ONE_AGENT]), 0)[0]["verdict"], "valid");
    for (how, reason) in
        [("crash", "exited with code 7"), ("hang", "hung"), ("garbage", "invalid reply")]
    {
        let bench = faulty(
            &format!("python3, faulty.py, {how}"),
            &[ONE_AGENT, "measure: 2s", "gates: [violations == 0, throughput > 0/s]"],
        );
        let cell = &cells(&bench, 4)[0];
        assert_eq!(cell["verdict"], "unknown", "{cell}");
        for gate in exactly(2, bench.run_json()["gates"].as_array().unwrap()) {
            assert_eq!(gate["outcome"], "no-data", "{gate}");
        }
        let (failure, log) =
            cell["driver"]["failure"].as_str().unwrap().split_once("; see ").unwrap();
        assert!(failure.contains(reason), "{failure}");
        assert!(
            fs::read_to_string(bench.folder.path().join(log)).unwrap().contains("tenth acquire")
        );
        assert_reported(&bench, "markdown", "driver-1.log");
    }
}

#[test]
fn permits_that_expire_while_they_are_counted_are_no_surplus() {
    let bench = faulty("", &[]);
    write(
        &bench,
        &[
            "strategies: [external: { command: [python3, faulty.py, permits], kind: semaphore }]",
            "workloads: [concurrency-limit: { limit: 2, work: 1ms }]",
            "clients: { agents: 1, instances: 1, workers: 1 }",
            "lock: { lease: 200ms, acquire-timeout: 1s }",
            "gates: []",
        ],
    );
    let cell = &cells(&bench, 0)[0];
    assert_eq!(cell["violations"]["permit-over-issue"]["count"], 0, "{cell}");
}

#[test]
fn a_driver_that_does_not_start_is_an_error() {
    for (command, reason) in [
        ("./missing", "check its path"),
        ("python3, missing.py", "exited with code 2 before it listened"),
    ] {
        let ended = exits(&faulty(command, &[]), 3, "run scenario.yaml --allow-exec");
        assert!(ended.stderr.contains(reason), "{ended:?}");
    }
}

#[test]
fn a_paused_driver_behind_a_wrapper_ends_with_a_killed_run() {
    let bench = faulty(
        "sh, -c, 'python3 faulty.py none; exit'",
        &[
            "clients: { agents: 2, instances: 2 }",
            "measure: 60s",
            "gates: []",
            "faults: [pause-client: { at: 0ms, for: 50s }]",
        ],
    );
    let running = bench.run(&["--allow-exec"]);
    let stopped = |pid: &u32| {
        fs::read_to_string(format!("/proc/{pid}/stat")).is_ok_and(|it| it.contains(") T "))
    };
    within(promised(10), "the driver is paused", || {
        running
            .children()
            .iter()
            .any(|(pid, words)| words.contains(&"faulty.py".to_owned()) && stopped(pid))
    });
    let processes = non_empty(running.children());
    running.signal(Signal::SIGKILL);
    within(soon(), "every process ends", || processes.iter().all(|(pid, _)| !alive(*pid)));
}
