//! The targets of an audit, its run directory, and what it leaves on an external server.

use std::fs;

use nix::sys::signal::Signal;
use serde_json::json;
use test_servers::{RedisServer, eventually};

use super::{LOCKS, audit, bench, finding, findings, with_result};
use crate::support::{Bench, alive, files};

#[test]
fn defect_in_a_directory_shows_the_wire_and_its_command_repeats_it() {
    let bench = Bench::new("");
    let directory = bench.folder.path().join("my lock");
    fs::create_dir(&directory).unwrap();
    fs::write(directory.join("start.sh"), format!("exec python3 '{LOCKS}' get-then-del")).unwrap();
    let scenario = "name: mine\nstrategies: [external: { command: [sh, start.sh], lease: 1ms }]\n\
                    workloads: [seckill]\nfaults: [flush-all]\n";
    fs::write(directory.join("scenario.yaml"), scenario).unwrap();
    let ended = bench.command(&["audit", "my lock", "--only", "release.*", "--allow-exec"]).ends();
    assert_eq!(ended.code, Some(1), "{ended:?}");
    assert_eq!(with_result(&bench, "defect"), ["release.delayed"]);
    for shown in ["GET lockbench:", "DEL lockbench:", "the proxy holds back this request", "(TTL "]
    {
        assert!(ended.stdout.contains(shown), "{shown}: {}", ended.stdout);
    }

    let before = findings(&bench);
    assert_eq!(bench.command(&["judge", "runs/latest"]).ends().code, Some(1));
    assert_eq!(findings(&bench), before);

    let command = finding(&bench, "release.delayed")["command"].as_str().unwrap().to_owned();
    assert!(ended.stdout.contains(&command), "{}", ended.stdout);
    assert_eq!(bench.paste(&command).code, Some(1));
    assert_eq!((findings(&bench).len(), with_result(&bench, "defect").len()), (1, 1));
}

#[test]
fn external_server_keeps_its_data_and_its_password_is_not_saved() {
    let server = RedisServer::start(&[]);
    server.ask::<()>(&["ACL", "SETUSER", "app", "on", ">s3cret-word", "~*", "&*", "+@all"]);
    server.ask::<()>(&["SET", "theirs", "1"]);
    server.forget_calls();
    let bench = bench("no-owner-check", &json!({ "redis": server.url_as("app:s3cret-word") }));
    let ended = audit(&bench, "*");
    assert_eq!(ended.code, Some(1), "{ended:?}");
    assert_eq!(with_result(&bench, "defect"), ["release.delayed", "release.late"]);
    assert!(
        ended.stdout.contains("1 defect found") && ended.stdout.lines().count() <= 60,
        "{ended:?}"
    );
    for property in ["servers.script-flush", "servers.restart", "servers.failover"] {
        assert_eq!(finding(&bench, property)["result"], "not-applicable");
    }
    for command in ["keys", "scan", "flushall", "script|flush"] {
        assert_eq!(server.calls_of(command), 0, "{command}");
    }
    assert_eq!(server.keys(), ["theirs"]);
    let saved = files(&bench.latest()).into_iter().flat_map(|it| fs::read(it).unwrap());
    let all = String::from_utf8_lossy(&saved.collect::<Vec<_>>()).into_owned() + &ended.stdout;
    assert!(all.contains("NX PX") && !all.contains("s3cret-word"));
}

#[test]
fn interrupt_leaves_no_key_and_clean_deletes_those_of_a_kill() {
    for signal in [Signal::SIGINT, Signal::SIGKILL] {
        let server = RedisServer::start(&[]);
        let bench = bench("never-expires", &json!({ "redis": server.url() }));
        let running = bench
            .command(&["audit", "scenario.yaml", "--allow-exec", "--only", "lease.crash"])
            .past_preflight();
        eventually("a client is denied the key of a crashed one", || server.calls_of("set") > 50);
        let children = running.children();
        running.signal(signal);
        let ended = running.ends();
        eventually("its processes end", || children.iter().all(|(pid, _)| !alive(*pid)));
        if signal == Signal::SIGKILL {
            assert_ne!(server.keys(), [""; 0]);
            assert_eq!(bench.command(&["clean", "runs/latest"]).ends().code, Some(0));
        } else {
            assert_eq!((ended.code, &bench.run_json()["partial"]), (Some(130), &json!(true)));
        }
        assert_eq!(server.keys(), [""; 0], "{signal}");
    }
}

#[test]
fn bad_input_is_rejected_with_a_remedy() {
    let limited = "name: x\nstrategies: [redis-lua]\nbackends:\n  redis: { address: \
        'redis://127.0.0.1:1', ceiling: { operations: 100/s, connections: 9 } }";
    let accepting = |what| format!("name: x\nstrategies: [redis-lua]\naccept: {what}");
    for (scenario, arguments, remedy) in [
        ("", &["redis-luaa"][..], "did you mean `redis-lua`?"),
        ("", &["control-none"], "not a distributed lock"),
        ("", &["redis-lua", "--only", "leases.*"], "lease.crash"),
        ("", &["redis-lua", "--only", "lease.*", "--only", "leases.*"], "matches `leases.*`"),
        ("", &["redis-lua", "--fail-on", "severe"], "unsafe, blocked, contract"),
        ("", &["redis-lua", "--baseline", "nowhere"], "--baseline: "),
        (&accepting("[lease.ends]"), &["scenario.yaml"], "needs a reason"),
        (&accepting("{ lease.end: known }"), &["scenario.yaml"], "did you mean `lease.ends`?"),
        (&accepting("{ race.commit: known }"), &["scenario.yaml"], "no such property"),
        (
            &accepting("{ property: lease.ends, reason: a, strategy: b }"),
            &["scenario.yaml"],
            "`redis-lua`",
        ),
        ("name: x\nstrategies: [redis-lua]\nbackend: {}", &["scenario.yaml"], "scenario.yaml:3:1"),
        ("name: x\nstrategies: [external: { command: [./run] }]", &["."], "--allow-exec"),
        (limited, &["scenario.yaml"], "remove the address"),
    ] {
        let bench = Bench::new(scenario);
        let ended = bench.command(&[&["audit"], arguments].concat()).ends();
        assert_eq!(ended.code, Some(2), "{ended:?}");
        assert!(ended.stderr.contains(remedy), "{ended:?}");
        assert!(!bench.folder.path().join("runs").exists());
    }
}

#[test]
fn variants_and_sweeps_of_the_lock_are_named_as_not_audited() {
    let bench = Bench::new(
        "name: upgrade
strategies: [redis-lua]
sweep: { strategies.redis-lua.nodelay: [true, false], clients.workers: [1, 2] }
variants:
  base: {}
  paused: { faults: [pause-client] }
  candidate: { strategies: [redis-owner-check] }
",
    );
    let ended = audit(&bench, "exclusion.threads");
    let warning = "not audited: variants.candidate, sweep.strategies.redis-lua.nodelay;";
    assert!(ended.code == Some(0) && ended.stdout.contains(warning), "{ended:?}");
}
