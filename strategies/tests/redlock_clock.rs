//! What becomes of Redlock when somebody sets the clock of its client while it asks the nodes.
//!
//! The client is a process of its own, before whose clock stands a small library; nobody else's clock is touched.

#![allow(clippy::print_stdout, reason = "one test tells another")]

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::rc::Rc;

use nix::sys::signal::Signal;
use serde_json::json;
use strategies::lock::Acquisition;
use strategies::probe::Silent;
use strategies::strategy::{Endpoints, ServerAddress};
use tempfile::TempDir;
use test_servers::{RedisServer, eventually};

use crate::support;
use crate::support::{block_on, entry, open, request};

/// Adds the seconds that stand in a file to the time of day, and leaves every other clock as it is.
const SETTABLE_CLOCK: &str = r#"
#define _GNU_SOURCE
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t clock, struct timespec *time) {
    int failed = syscall(SYS_clock_gettime, clock, time);
    if (failed || clock != CLOCK_REALTIME) return failed;
    long seconds = 0;
    FILE *file = fopen(getenv("CLOCK_IS_SET_BY"), "r");
    if (file) {
        if (fscanf(file, "%ld", &seconds) != 1) seconds = 0;
        fclose(file);
    }
    time->tv_sec += seconds;
    return 0;
}
"#;

fn settable_clock(folder: &Path) -> PathBuf {
    let (source, library) = (folder.join("clock.c"), folder.join("clock.so"));
    std::fs::write(&source, SETTABLE_CLOCK).unwrap();
    let mut compiler = Command::new("cc");
    compiler.args(["-shared", "-fPIC", "-o"]).arg(&library).arg(&source);
    assert!(compiler.status().expect("cc is missing: apt-get install gcc").success());
    library
}

const LEASE: u64 = 60_000;
const HOUR: i64 = 3600;

/// Acquires by `strategy` in a process whose clock is set by `seconds` while the nodes are asked. Tells for how many
/// milliseconds the lease was good, as its holder believes; `None` if it was denied.
fn acquired_meanwhile(strategy: &str, seconds: i64) -> Option<i64> {
    let folder: TempDir = tempfile::tempdir().unwrap();
    let is_set_by = folder.path().join("seconds");
    std::fs::write(&is_set_by, "0").unwrap();
    let nodes = RedisServer::start_several(3);
    let urls: Vec<String> = nodes.iter().map(RedisServer::url).collect();
    let client = Command::new(std::env::current_exe().unwrap())
        .args([
            "--exact",
            "redlock_clock::while_nobody_sets_the_clock_either_will_do",
            "--nocapture",
        ])
        .env("LD_PRELOAD", settable_clock(folder.path()))
        .env("CLOCK_IS_SET_BY", &is_set_by)
        .envs([("STRATEGY", strategy), ("NODES", &urls.join(" "))])
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    // It has greeted all nodes. The last one is stopped before it is asked for the lock.
    eventually("the client is connected", || nodes.iter().all(|node| node.exists("ready")));
    nodes[2].signal(Signal::SIGSTOP);
    nodes[0].ask::<()>(&["SET", "go", "1"]);
    eventually("two nodes have been asked", || {
        nodes[..2].iter().all(|node| node.calls_of("set") > 1)
    });
    std::fs::write(&is_set_by, seconds.to_string()).unwrap();
    let output = client.wait_with_output().unwrap();
    nodes[2].signal(Signal::SIGCONT);
    assert!(output.status.success(), "{output:?}");
    let words = String::from_utf8(output.stdout).unwrap();
    let answer = words.lines().find_map(|line| line.split_once("good for: ")).unwrap().1.trim();
    (answer != "nothing").then(|| answer.parse().unwrap())
}

/// What the process of its own does: acquires, and prints for how many milliseconds the lease is good.
fn acquire_in_this_process(strategy: &str) {
    let nodes: Vec<ServerAddress> =
        std::env::var("NODES").unwrap().split(' ').map(ServerAddress::new).collect();
    let ask = |node: &ServerAddress, words: &[&str]| {
        test_servers::ask::<Option<String>>(node.reveal(), words)
    };
    block_on(async {
        let endpoints = Endpoints { redis_quorum: nodes.clone(), ..Endpoints::default() };
        let options = json!({ "node-timeout": "3s" });
        let opened = open(entry(strategy), &options, endpoints, "i", Rc::new(Silent)).await;
        let mut client = opened.unwrap().client(0).await.unwrap();
        for node in &nodes {
            ask(node, &["SET", "ready", "1"]);
        }
        support::until("it may go", || ask(&nodes[0], &["GET", "go"]).is_some()).await;
        match client.acquire(&request("k", 0, LEASE)).await.unwrap() {
            Acquisition::Granted(lease) => {
                let good_for = lease.valid_until.since(lease.request_sent);
                println!("good for: {}", good_for.as_millis());
            }
            Acquisition::Denied => println!("good for: nothing"),
        }
    });
}

#[test]
fn a_clock_that_is_set_back_deceives_only_who_looks_at_it() {
    let lease = i64::try_from(LEASE).unwrap();
    let by_wall_clock = acquired_meanwhile("redlock-wall-clock", -HOUR).unwrap();
    assert!(
        by_wall_clock > lease + 3000 * 1000,
        "the nodes forget it an hour before its holder does: {by_wall_clock} ms"
    );
    let as_it_should = acquired_meanwhile("redlock", -HOUR).unwrap();
    assert!(as_it_should < lease, "{as_it_should} ms");
}

#[test]
fn a_clock_that_is_set_forward_deceives_only_who_looks_at_it() {
    assert_eq!(acquired_meanwhile("redlock-wall-clock", HOUR), None);
    assert!(acquired_meanwhile("redlock", HOUR).is_some());
}

#[test]
fn while_nobody_sets_the_clock_either_will_do() {
    // The process that the tests start is this program again.
    if let Ok(strategy) = std::env::var("STRATEGY") {
        return acquire_in_this_process(&strategy);
    }
    let lease = i64::try_from(LEASE).unwrap();
    for strategy in ["redlock", "redlock-wall-clock"] {
        let good_for = acquired_meanwhile(strategy, 0).unwrap();
        assert!(good_for < lease && good_for > lease - 20_000, "{strategy}: {good_for} ms");
    }
}
