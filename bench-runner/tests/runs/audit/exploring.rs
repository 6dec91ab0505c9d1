//! `lockbench audit --explore` finds and reduces defects, and finds none in a correct lock.

use std::fs;

use nix::sys::signal::Signal;
use serde_json::Value;
use test_servers::{PATIENCE, RedisServer, eventually};

use crate::support::lists::{exactly, non_empty};
use crate::support::{Bench, Running, files, most_lanes};

fn start(bench: &Bench, seconds: u64, seed: u64) -> Running {
    let time = format!("{seconds}s");
    let seed = seed.to_string();
    let only = ["audit", "scenario.yaml", "--only", "explore.faults"];
    bench.command(&[&only[..], &["--explore", &time, "--seed", &seed]].concat())
}

/// Explores the locks that `keys` describe, and expects the exit `code`.
fn explore(keys: &str, seconds: u64, seed: u64, code: i32) -> Bench {
    let bench = Bench::new(&format!("name: explored\n{keys}\n"));
    let ended = start(&bench, seconds, seed).ends_within(30 * PATIENCE);
    assert_eq!(ended.code, Some(code), "{ended:?} {}", bench.run_json()["audit"]);
    bench
}

fn findings(bench: &Bench, count: usize) -> Vec<Value> {
    exactly(count, bench.run_json()["audit"].as_array().unwrap().clone())
}

#[test]
fn a_defect_is_reduced_to_a_scenario_that_fails() {
    let server = RedisServer::start(&["--requirepass", "canary"]);
    let address = server.url_as(":canary");
    let keys =
        format!("strategies: [redis-set-nx]\nbackends: {{ redis: {{ address: '{address}' }} }}");
    // A pause can miss its moment, so one schedule is too few. A reduction uses up this time anyway.
    let bench = explore(&keys, 20, 12, 1);
    let finding = &findings(&bench, 1)[0];
    assert_eq!(finding["result"], "defect");
    assert!(finding["detail"].as_str().unwrap().contains(" of 5 runs"), "{finding}");
    assert_eq!(test_servers::ask::<u64>(&address, &["DBSIZE"]), 0);
    assert_eq!(files(&bench.latest().join("cells")), [] as [std::path::PathBuf; 0]);
    for file in non_empty(files(&bench.latest())) {
        assert!(!String::from_utf8_lossy(&fs::read(&file).unwrap()).contains("canary"), "{file:?}");
    }

    let command = finding["command"].as_str().unwrap();
    let file = bench.folder.path().join(command.strip_prefix("lockbench run ").unwrap());
    let text = fs::read_to_string(&file).unwrap();
    assert!(text.starts_with("# Shows ") && text.matches("at: ").count() < 4, "{text}");
    fs::write(file, text.replace("***", ":canary").replace("trials: 5", "trials: 2")).unwrap();
    let ended = bench.paste(command);
    assert_eq!(ended.code, Some(1), "{ended:?}");
    assert_eq!(bench.run_json()["gates"][0]["outcome"], "fail", "{ended:?}");
}

#[test]
fn schedules_run_in_lanes_and_leave_no_trial() {
    let bench = Bench::new("name: explored\nstrategies: [redis-lua]\n");
    let flags =
        ["audit", "scenario.yaml", "--only", "explore.faults", "--explore", "1s", "--seed", "1"];
    let ended = bench.in_lanes(3, &flags).ends_within(5 * PATIENCE);
    assert_eq!((ended.code, most_lanes(&ended)), (Some(0), 3), "{ended:?}");

    let finding = &findings(&bench, 1)[0];
    assert!(finding["detail"].as_str().unwrap().contains("(schedules: 3"), "{finding}");
    assert_eq!(files(&bench.latest().join("cells")), [] as [std::path::PathBuf; 0]);
}

#[test]
fn an_interrupt_keeps_the_finding_so_far() {
    let bench = Bench::new("name: explored\nstrategies: [redis-lua]\n");
    let running = start(&bench, 600, 1);
    let runs = bench.folder.path().join("runs");
    let is_second = |it: &std::path::PathBuf| it.parent().unwrap().ends_with("1002");
    eventually("the second schedule runs", || files(&runs).iter().any(is_second));
    running.signal(Signal::SIGINT);
    let ended = running.ends();
    assert_eq!(ended.code, Some(130), "{ended:?}");
    assert_eq!(bench.run_json()["partial"], true);
    let finding = &findings(&bench, 1)[0];
    assert_eq!(finding["result"], "pass", "{finding}");
    assert!(finding["detail"].as_str().unwrap().starts_with("Explored with seed 1 (schedules: "));
    let command = "lockbench audit scenario.yaml --only explore.faults --explore 600s --seed 1";
    assert_eq!(finding["command"], command);
}

#[test]
fn contradictory_or_invalid_flags_are_usage_errors() {
    let bench = Bench::new("");
    for (flags, expected) in [
        ("--seed 1", "--explore <DURATION>"),
        ("--explore 10", "from 1s to 24h with its unit"),
        ("--explore 0s", "from 1s to 24h with its unit"),
        ("--only 'explore.*'", "add `--explore 10m`"),
        ("--only exclusion.load --explore 1m", "remove --only or --explore"),
    ] {
        let ended = bench.paste(&format!("lockbench audit redis-lua {flags}"));
        assert!(ended.code == Some(2) && ended.stderr.contains(expected), "{flags}: {ended:?}");
    }
}

mod slow {
    use super::{explore, findings};

    #[test]
    fn known_defects_are_found_and_reduced_to_one_injection() {
        for (lock, metric) in [
            ("redis-set-nx", "non-owner-release"),
            ("redis-setnx-expire", "leak"),
            ("redis-owner-check", "double-grants"),
        ] {
            let bench = explore(&format!("strategies: [{lock}]"), 120, 1, 1);
            let finding = &findings(&bench, 1)[0];
            let expected = format!("showed {metric}, and was reduced to 1 of");
            assert!(finding["detail"].as_str().unwrap().contains(&expected), "{finding}");
        }
    }

    #[test]
    fn stalled_replicas_create_permits_in_redissons_semaphore() {
        let keys = "strategies: [java-redisson: { kind: semaphore, backend: redis-replicated }]";
        let finding = &findings(&explore(keys, 120, 1, 1), 1)[0];
        assert!(finding["detail"].as_str().unwrap().contains("partition-servers"), "{finding}");
    }

    #[test]
    fn correct_locks_pass() {
        let bench = explore("strategies: [redis-lua, redlock, zookeeper-mutex]", 360, 1, 0);
        for finding in findings(&bench, 3) {
            assert_eq!(finding["result"], "pass", "{finding}");
        }
    }
}
