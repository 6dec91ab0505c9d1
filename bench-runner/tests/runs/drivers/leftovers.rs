//! Builds and warm-ups that are interrupted, and users without a writable home.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;
use std::time::Duration;

use nix::sys::signal::Signal;
use test_servers::{RedisServer, eventually, within};

use super::{cached, exits, missed_keys};
use crate::support::lists::non_empty;
use crate::support::single::scenario;
use crate::support::{Bench, Running, alive, files, lockbench};

const BUILD: Duration = Duration::from_mins(10);

#[test]
fn the_keys_of_a_warm_up_are_deleted_by_an_interrupt_or_by_clean() {
    let redis = RedisServer::start(&[]);
    let bench = cached(&scenario(&[
        "strategies: [java-redisson: { kind: fenced }]",
        "clients: { instances: 1, workers: 3 }",
        &format!("backends: {{ redis: '{}' }}", redis.url()),
    ]));
    for signal in [Signal::SIGINT, Signal::SIGKILL] {
        // The warm-up has no agents. A run becomes the latest once it is past its preflight.
        let latest = || fs::read_link(bench.folder.path().join("runs/latest")).ok();
        let earlier = latest();
        let running = bench.run(&["--server-warmup", "10m"]);
        within(BUILD, "the preflight has ended", || latest() != earlier);
        within(BUILD, "tokens appear", || redis.keys().iter().any(|it| it.contains("token")));
        running.signal(signal);
        running.ends();
        eventually("the driver is gone", || redis.connections() <= 1);
        if signal == Signal::SIGKILL {
            assert!(!exits(&bench, 0, "clean runs/latest").stdout.contains(": 0 locks"));
        }
        assert_eq!(missed_keys(&redis.url()), [""; 0], "{signal}");
    }
}

#[test]
fn an_interrupt_while_a_driver_rehearses_leaves_no_key() {
    let redis = RedisServer::start(&[]);
    let bench = cached(&scenario(&[
        "strategies: [java-redisson: { kind: fenced }]",
        "clients: { instances: 1, workers: 3 }",
        "measure: 10m",
        &format!("backends: {{ redis: {{ address: '{}', disposable: true }} }}", redis.url()),
    ]));
    // Only some interrupts meet a call in progress.
    for _ in 0..3 {
        let running = bench.run(&["--server-warmup", "0s"]);
        within(BUILD, "tokens appear", || redis.keys().iter().any(|it| it.contains("token")));
        running.signal(Signal::SIGINT);
        running.ends();
        eventually("the driver is gone", || redis.connections() <= 1);
        assert_eq!(missed_keys(&redis.url()), [""; 0]);
    }
}

/// Sends `signal` once a process with this `word` in its command line runs below `running`, and waits until all are gone.
fn ends_with_everything(running: Running, word: &str, signal: Signal) {
    let mut children = Vec::new();
    within(BUILD, word, || {
        children = running.children();
        children.iter().any(|(_, words)| words.iter().any(|it| it == word))
    });
    // Stop the process, so that it cannot pass this test by finishing on its own.
    let (pid, _) = children.iter().find(|(_, words)| words.iter().any(|it| it == word)).unwrap();
    let _ = nix::sys::signal::kill(nix::unistd::Pid::from_raw(pid.cast_signed()), Signal::SIGSTOP);
    running.signal(signal);
    running.ends();
    eventually("no process is left", || !children.iter().any(|(pid, _)| alive(*pid)));
}

#[test]
fn an_interrupted_build_leaves_no_process() {
    let bench = Bench::new(&scenario(&["strategies: [python-redis]"]));
    for signal in [Signal::SIGINT, Signal::SIGTERM, Signal::SIGKILL] {
        // `venv` starts `ensurepip` as a separate process.
        ends_with_everything(bench.run(&[]), "ensurepip", signal);
    }
}

#[test]
fn interrupted_driver_check_leaves_no_child_process() {
    let bench = Bench::new("");
    let check = ["driver", "check", "--", "sh", "-c", "sleep 3599; true"];
    let temporary = tempfile::tempdir().unwrap();
    for signal in [Signal::SIGINT, Signal::SIGKILL] {
        let running = bench.spawn(lockbench().args(check).env("TMPDIR", temporary.path()));
        let mut children = Vec::new();
        eventually("the script has a child", || {
            children = running.children();
            children.iter().any(|(_, words)| words == &["sleep", "3599"])
        });
        running.signal(signal);
        running.ends();
        eventually("no process is left", || !children.iter().any(|(pid, _)| alive(*pid)));
        assert!(signal == Signal::SIGKILL || files(temporary.path()).is_empty());
    }
}

/// Runs `strategies` as a user without privileges, whose home is empty and read-only.
fn run_with_a_read_only_home(strategies: &str) {
    let bench =
        Bench::new(&scenario(&[strategies, "clients: { instances: 1, workers: 2 }", "gates: []"]));
    let [home, temporary] = ["home", "tmp"].map(|it| bench.folder.path().join(it));
    for (folder, mode) in [(&home, 0o555), (&temporary, 0o755)] {
        fs::create_dir(folder).unwrap();
        fs::set_permissions(folder, Permissions::from_mode(mode)).unwrap();
    }
    let mut command = Command::new("unshare");
    command.args(["--map-user=54321", "--map-group=54321", "env"]);
    command.args(
        ["XDG_CACHE_HOME", "GOCACHE", "GOPATH", "GOMODCACHE"].map(|it| format!("--unset={it}")),
    );
    command.arg(env!("CARGO_BIN_EXE_lockbench")).env("HOME", &home).env("TMPDIR", &temporary);
    let ended = bench.start(&mut command, &[]).ends_within(BUILD);
    assert_eq!(ended.code, Some(0), "{ended:?}");
    for cell in non_empty(bench.run_json()["cells"].as_array().unwrap()) {
        assert!(cell["outcomes"]["granted"].as_u64() > Some(0), "{cell}");
    }
    assert!(files(&home).is_empty() && temporary.join("lockbench-cache-54321/drivers").is_dir());
}

#[test]
fn a_user_with_a_read_only_home_builds_a_driver() {
    run_with_a_read_only_home("strategies: [python-redis]");
}

mod slow {
    use super::*;

    #[test]
    fn every_toolchain_works_with_a_read_only_home() {
        run_with_a_read_only_home("strategies: [java-redisson, go-redsync]");
    }
}
