//! Locks in other processes: real libraries, users' own drivers, and drivers that fail.

mod acl;
pub(super) mod ceilings;
mod custom;
mod failures;
mod faults;
mod leftovers;
mod libraries;
mod options;
mod project;
mod readiness;
mod redisson_config;
mod secrets;
mod stuck;
mod traces;
mod tutorial;
mod worktree;

use std::fs;
use std::path::Path;
use std::time::Duration;

use serde_json::Value;

use crate::support::lists::non_empty;
use crate::support::{Bench, Ended, single};

/// Only a hang takes longer than the first builds of all drivers, with their downloads.
const BUILDS: Duration = Duration::from_mins(28);

/// A bench that shares built drivers with the other tests.
pub(super) fn cached(scenario: &str) -> Bench {
    let cache = Path::new(env!("CARGO_TARGET_TMPDIR")).join("driver-cache");
    fs::create_dir_all(&cache).unwrap();
    if scenario.contains("java") {
        test_servers::reserve_jvm_slot();
    }
    let bench = Bench::new(scenario);
    std::os::unix::fs::symlink(cache, bench.folder.path().join("cache")).unwrap();
    bench
}

/// Runs a command that may build a driver, and asserts its exit code.
fn exits(bench: &Bench, code: i32, command: &str) -> Ended {
    let ended = bench.command(&command.split(' ').collect::<Vec<_>>()).ends_within(BUILDS);
    assert_eq!(ended.code, Some(code), "{}{}", ended.stdout, ended.stderr);
    ended
}

/// Runs the scenario, and returns its applicable cells, of which there must be some.
fn cells(bench: &Bench, code: i32) -> Vec<Value> {
    exits(bench, code, "run scenario.yaml --allow-exec");
    let all = bench.run_json()["cells"].as_array().unwrap().clone();
    non_empty(all.into_iter().filter(|cell| cell["applicable"] == true))
}

/// The keys that a clean-up has missed. An interrupted release of Redisson leaves its unlock latch,
/// whose random name no clean-up can know. A latch is missed only if it does not expire.
fn missed_keys(url: &str) -> Vec<String> {
    let mut redis = redis::Client::open(url).unwrap().get_connection().unwrap();
    let mut keys: Vec<String> = redis::cmd("KEYS").arg("*").query(&mut redis).unwrap();
    keys.retain(|key| {
        let ttl: i64 = redis::cmd("PTTL").arg(key).query(&mut redis).unwrap();
        !key.starts_with("redisson_unlock_latch:") || ttl == -1
    });
    keys
}

fn write(bench: &Bench, lines: &[&str]) {
    fs::write(bench.folder.path().join("scenario.yaml"), single::scenario(lines)).unwrap();
}

fn edit(file: &Path, old: &str, new: &str) {
    let text = fs::read_to_string(file).unwrap();
    assert!(text.contains(old), "{text}");
    fs::write(file, text.replace(old, new)).unwrap();
}
