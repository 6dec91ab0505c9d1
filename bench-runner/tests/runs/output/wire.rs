//! `run --trace-wire` shows the commands and replies behind a violation.

use test_servers::RedisServer;

use super::traces::first;
use crate::support::single::scenario;
use crate::support::{Bench, files, lockbench};

#[test]
fn trace_shows_the_foreign_del_and_the_run_has_no_password() {
    let redis = RedisServer::start(&[]);
    redis.ask::<()>(&["ACL", "SETUSER", "u", "on", ">hush-hush", "~*", "&*", "+@all"]);
    let bench = Bench::new(&scenario(&[
        "strategies: [redis-set-nx]",
        &format!("backends: {{ redis: 'redis://u:${{PW}}@127.0.0.1:{}' }}", redis.port()),
        "workloads: [lock-only: { keys: 1, hold: 100ms }]",
        "lock: { lease: 400ms, acquire-timeout: 3s }",
        "faults: [pause-client: { at: 200ms, for: 3x lease, point: before-release }]",
        "measure: 3s",
        "keep: violations",
        "gates: []",
    ]));

    let run = |flags: &[&str]| bench.start(lockbench().env("PW", "hush-hush"), flags).ends();
    let ended = run(&["--trace-wire"]);
    assert!(ended.stdout.contains("all cells use proxies because --trace-wire"), "{ended:?}");

    let [text, _] = first(&bench, "mutual-exclusion");
    let (trace, wire) = text.split_once("on the wire:\n").expect(&text);
    assert!(trace.contains("--trial 1 --trace-wire"), "{text}");
    let lines: Vec<&str> = wire.lines().collect();
    let found = |command, reply| {
        lines.windows(2).filter(|it| it[0].contains(command) && it[1].ends_with(reply)).count()
    };
    assert!(found("→ SET lockbench:", "← OK") >= 2, "{text}");

    // The paused holder deletes the key after the next one has acquired it.
    let paused = trace.lines().find(|it| it.starts_with("A  operation")).unwrap();
    let agent = &paused[paused.find("agent ").unwrap()..][..7];
    let late = wire.split_once("! B ").expect(&text).1;
    assert!(late.lines().any(|it| it.contains(agent) && it.contains("→ DEL lockbench:")), "{text}");

    let page = std::fs::read_to_string(bench.latest().join("report.html")).unwrap();
    assert!(page.contains("<td>→</td><td>DEL lockbench:"));

    let saved = files(&bench.latest());
    assert!(saved.iter().any(|it| it.ends_with("wire.jsonl")));
    for file in saved {
        let bytes = std::fs::read(&file).unwrap();
        assert!(!String::from_utf8_lossy(&bytes).contains("hush"), "{}", file.display());
    }

    let resumed = run(&["--resume", "runs/latest"]);
    assert!(resumed.code == Some(0) && resumed.stdout.contains(" --trace-wire"), "{resumed:?}");
}

#[test]
fn recording_of_a_clean_trial_goes_with_its_histories() {
    // Any finding keeps the histories, and an unfair lock may starve a worker.
    let fair = "strategies: [redisson-fair-lock]";
    let bench = Bench::new(&scenario(&[fair, "keep: violations", "lock: { lease: 20s }"]));
    let ended = bench.run(&["--trace-wire"]).ends();
    assert_eq!(bench.cells(1)[0]["options"]["trace-wire"], true, "{ended:?}");
    assert!(!files(&bench.latest()).iter().any(|it| it.ends_with("wire.jsonl")), "{ended:?}");
    let cleaned = bench.command(&["clean", "runs/latest"]).ends();
    assert_eq!(cleaned.code, Some(0), "{cleaned:?}");
}

#[test]
fn each_server_is_decoded_in_its_own_protocol() {
    let locks = "strategies: [mysql-get-lock, postgres-row-lock, redis-set-nx]";
    let bench = Bench::new(&scenario(&[locks, "lock: { lease: 20s }"]));
    let ended = bench.run(&["--trace-wire"]).ends();
    for (cell, request) in bench.cells(3).iter().zip(["GET_LOCK(", "FOR UPDATE", "SET lockbench"]) {
        let path = format!("cells/{}/1/wire.jsonl", cell["id"].as_str().unwrap());
        let recorded = std::fs::read_to_string(bench.latest().join(path)).unwrap();
        assert!(recorded.contains(request), "{request}: {ended:?}");
    }
}

#[test]
fn tls_and_load_hosts_are_rejected() {
    let bench = Bench::new(&scenario(&["backends: { redis: 'rediss://127.0.0.1:1' }"]));
    for (flags, cause) in [
        (&["--trace-wire"][..], "cannot be reached through a proxy, which --trace-wire needs"),
        (&["--trace-wire", "--hosts", "2"], "load hosts do not record"),
    ] {
        let ended = bench.run(flags).ends();
        assert!(ended.code == Some(2) && ended.stderr.contains(cause), "{ended:?}");
    }
}
