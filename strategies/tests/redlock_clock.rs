//! Tests Redlock when the client's wall clock jumps during an acquire.
//!
//! The client runs in its own process with a preloaded library, so no other clock is affected.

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

/// Adds the seconds in a file to the wall clock, and leaves other clocks unchanged.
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
    let source = folder.join("clock.c");
    let library = folder.join("clock.so");
    std::fs::write(&source, SETTABLE_CLOCK).unwrap();
    let mut compiler = Command::new("cc");
    compiler.args(["-shared", "-fPIC", "-o"]).arg(&library).arg(&source);
    assert!(compiler.status().expect("cc is missing: apt-get install gcc").success());
    library
}

const LEASE: u64 = 60_000;
const HOUR: i64 = 3600;

/// Acquires with `strategy` in a process whose clock jumps by `seconds` during the acquire. Returns
/// the validity that the holder assumes in milliseconds, or `None` if it was denied.
fn validity_after_jump(strategy: &str, seconds: i64) -> Option<i64> {
    let folder: TempDir = tempfile::tempdir().unwrap();
    let is_set_by = folder.path().join("seconds");
    std::fs::write(&is_set_by, "0").unwrap();
    let nodes = RedisServer::start_several(3);
    let urls: Vec<String> = nodes.iter().map(RedisServer::url).collect();
    let client = Command::new(std::env::current_exe().unwrap())
        .args(["--exact", "redlock_clock::both_variants_agree_without_a_clock_jump", "--nocapture"])
        .env("LD_PRELOAD", settable_clock(folder.path()))
        .env("CLOCK_IS_SET_BY", &is_set_by)
        .envs([("STRATEGY", strategy), ("NODES", &urls.join(" "))])
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    // Once the client is connected to all nodes, pause the last one before the acquire reaches it.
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

/// Runs in the child process: acquires, and prints the lease's validity in milliseconds.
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
fn backward_jump_affects_only_the_wall_clock_variant() {
    let lease = i64::try_from(LEASE).unwrap();
    let by_wall_clock = validity_after_jump("redlock-wall-clock", -HOUR).unwrap();
    assert!(
        by_wall_clock > lease + 3000 * 1000,
        "the nodes forget it an hour before its holder does: {by_wall_clock} ms"
    );
    let as_it_should = validity_after_jump("redlock", -HOUR).unwrap();
    assert!(as_it_should < lease, "{as_it_should} ms");
}

#[test]
fn forward_jump_affects_only_the_wall_clock_variant() {
    assert_eq!(validity_after_jump("redlock-wall-clock", HOUR), None);
    assert!(validity_after_jump("redlock", HOUR).is_some());
}

#[test]
fn both_variants_agree_without_a_clock_jump() {
    // The tests run this binary again as the child process.
    if let Ok(strategy) = std::env::var("STRATEGY") {
        return acquire_in_this_process(&strategy);
    }
    let lease = i64::try_from(LEASE).unwrap();
    for strategy in ["redlock", "redlock-wall-clock"] {
        let good_for = validity_after_jump(strategy, 0).unwrap();
        assert!(good_for < lease && good_for > lease - 20_000, "{strategy}: {good_for} ms");
    }
}
