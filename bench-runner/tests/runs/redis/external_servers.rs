//! External servers: the minimal ACL suffices, only the run's own keys are touched, and sharing is reported.

use std::fs;
use std::time::Duration;

use itertools::Itertools;
use test_servers::{PATIENCE, RedisServer, within};

use crate::support::Bench;
use crate::support::lists::{exactly, non_empty};

/// A scenario on two external servers.
fn scenario(redis: &str, witness: &str, strategies: &str, measure: &str) -> String {
    format!(
        "name: staging
strategies: {strategies}
workloads:
  - seckill: {{ items: 2, stock: 20, work: 1ms }}
  - lock-only: {{ hold: 1ms }}
clients: {{ instances: 2, workers: 2 }}
lock: {{ lease: 2s, patience: 100ms }}
warmup: 0ms
measure: {measure}
trials: 1
gates: []
backends:
  redis: {{ address: \"{redis}\" }}
  witness: {{ address: \"{witness}\" }}
"
    )
}

/// Applies a printed ACL line, as the owner of `server` would.
fn grant(line: &str, server: &RedisServer) {
    let line = line.replace(">PASSWORD", ">secret");
    server.ask::<()>(&line.split(' ').collect::<Vec<_>>());
}

const LADDER: &str =
    "[redis-setnx-expire, redis-set-nx, redis-owner-check, redis-lua, redis-lua-fenced]";

#[test]
fn printed_acl_is_sufficient_and_minimal() {
    let redis = RedisServer::start(&[]);
    let witness = RedisServer::start(&[]);
    let as_bench = |server: &RedisServer| server.url_as("bench:secret");
    let text = scenario(&as_bench(&redis), &as_bench(&witness), LADDER, "1m");
    let bench = Bench::new(&(text + "operations: 60\n"));

    let printed = bench.command(&["plan", "scenario.yaml", "--acl"]).ends();
    assert_eq!(printed.code, Some(0), "{printed:?}");
    let lines: Vec<&str> = printed.stdout.lines().collect();
    assert_eq!(lines.len(), 2, "one line per server: {printed:?}");
    for (line, server) in lines.iter().zip([&redis, &witness]) {
        assert!(line.starts_with("ACL SETUSER bench reset on >PASSWORD ~lockbench:* "), "{line}");
        grant(line, server);
        server.ask::<()>(&["SET", "precious", "mine"]);
    }

    let ended = bench.run(&[]).ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");
    let run = bench.run_json();
    for cell in exactly(10, run["cells"].as_array().unwrap()) {
        let outcomes = &cell["outcomes"];
        assert!(outcomes["granted"].as_u64() > Some(0), "{cell}");
        assert_eq!(outcomes["error"], 0, "{}", cell["id"]);
        assert_eq!(outcomes["unknown"], 0, "{}", cell["id"]);
    }
    let warnings = run["warnings"].to_string();
    assert!(warnings.contains("CONFIG is not allowed"), "{warnings}");
    assert!(warnings.contains("CLIENT LIST is not allowed"), "{warnings}");

    // Every permission is needed: without any one of them, the preflight names it.
    for (line, server) in lines.iter().zip([&redis, &witness]) {
        for right in line.split(' ').filter(|word| word.starts_with('+')) {
            let command = &right[1..];
            server.ask::<()>(&["ACL", "SETUSER", "bench", &format!("-{command}")]);
            // Run directories are named after their start second, so each run needs its own output folder.
            let out = tempfile::tempdir_in(bench.folder.path()).unwrap();
            let refused = bench.run(&["--out", out.path().to_str().unwrap()]).ends();
            assert_eq!(refused.code, Some(3), "without {command}: {refused:?}");
            let named = refused.stderr.contains(&command.to_uppercase());
            assert!(named || command == "ping", "without {command}: {refused:?}");
            server.ask::<()>(&["ACL", "SETUSER", "bench", right]);
        }
    }

    for server in [&redis, &witness] {
        assert_eq!(server.ask::<Vec<String>>(&["KEYS", "*"]), ["precious"]);
    }
}

fn assert_acl_suffices(family: &str) {
    let redis = RedisServer::start(&[]);
    let witness = RedisServer::start(&[]);
    let as_bench = |server: &RedisServer| server.url_as("bench:secret");
    let bench = Bench::new(&scenario(&as_bench(&redis), &as_bench(&witness), family, "1s"));
    let printed = bench.command(&["plan", "scenario.yaml", "--acl"]).ends();
    assert_eq!(printed.code, Some(0), "{printed:?}");
    for (line, server) in printed.stdout.lines().zip_eq([&redis, &witness]) {
        grant(line, server);
    }
    let ended = bench.run(&[]).ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");
    for cell in non_empty(bench.run_json()["cells"].as_array().unwrap()) {
        let outcomes = &cell["outcomes"];
        assert!(outcomes["granted"].as_u64() > Some(0), "{cell}");
        assert_eq!(outcomes["error"], 0, "{cell}");
        assert_eq!(outcomes["unknown"], 0, "{cell}");
    }
    for server in [&redis, &witness] {
        assert!(server.keys().is_empty(), "{:?}", server.keys());
    }
}

/// `scenario` for servers that others may use.
fn disposable(scenario: &str) -> String {
    scenario.replace("{ address: ", "{ disposable: true, address: ")
}

/// One workload, under every guard that it supports, on two external servers.
fn guarded(redis: &str, witness: &str, workload: &str) -> String {
    let (strategies, guards) = match workload {
        // Work outside the resource store cannot be one atomic step, so these have no `atomic` guard.
        "cache-rebuild" | "transfer" => {
            ("redis-lua, redis-lua-fenced, no-lock", "none, fence, cas")
        }
        "read-mostly" => ("redis-lua, no-lock", "none, cas, atomic"),
        "concurrency-limit" => ("redis-lua, no-lock", "none, atomic"),
        _ => ("redis-lua, redis-lua-fenced, no-lock", "none, fence, cas, atomic"),
    };
    let shape = quick_workload(workload);
    format!(
        "name: rights
strategies: [{strategies}]
workloads: [{shape}]
guards: [{guards}]
clients: {{ instances: 2, workers: 2 }}
lock: {{ patience: 100ms }}
warmup: 0ms
measure: 600ms
trials: 1
controls: false
gates: []
backends:
  redis: {{ address: \"{redis}\" }}
  witness: {{ address: \"{witness}\" }}
"
    )
}

/// `workload` with options that exercise all its code paths within half a second.
fn quick_workload(workload: &str) -> String {
    match workload {
        "seckill" => "seckill: { items: 1, stock: 20, work: 1ms, duplicates: 0.5 }".to_owned(),
        "cache-rebuild" => {
            "cache-rebuild: { keys: 1, expire-after: 20ms, rebuild: 2ms }".to_owned()
        }
        "read-mostly" => "read-mostly: { reads: 0.5, work: 1ms }".to_owned(),
        // `redis-lua` has no permits, so it needs a second workload to apply to.
        "concurrency-limit" => "concurrency-limit: { limit: 1, work: 2ms }, lock-only".to_owned(),
        "scheduled-job" => "scheduled-job: { every: 20ms, work: 1ms }".to_owned(),
        "rate-limit" => ["fixed", "sliding-log", "token-bucket"]
            .map(|algorithm| {
                format!(
                    "rate-limit: {{ users: 1, limit: 5, window: 50ms, algorithm: {algorithm} }}"
                )
            })
            .join(", "),
        other => other.to_owned(),
    }
}

#[test]
fn server_without_admin_commands_is_measured_with_warnings() {
    let mut without = Vec::new();
    for command in ["CONFIG", "MONITOR", "CLIENT", "INFO", "SLOWLOG", "DEBUG"] {
        without.extend(["--rename-command", command, ""]);
    }
    let redis = RedisServer::start(&without);
    let witness = RedisServer::start(&without);
    let bench =
        Bench::new(&disposable(&scenario(&redis.url(), &witness.url(), "[redis-lua]", "200ms")));
    let ended = bench.run(&[]).ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");
    let run = bench.run_json();
    assert!(run["environment"]["servers"]["redis"]["version"].is_null());
    let warnings = run["warnings"].to_string();
    for lost in ["redis: INFO", "redis: CLIENT LIST", "witness: INFO"] {
        assert!(warnings.contains(lost), "{lost}: {warnings}");
    }
}

#[test]
fn disabled_command_is_named() {
    let redis = RedisServer::start(&["--rename-command", "EVALSHA", ""]);
    let witness = RedisServer::start(&[]);
    let bench = Bench::new(&scenario(&redis.url(), &witness.url(), "[redis-lua]", "200ms"));
    let ended = bench.run(&[]).ends();
    assert_eq!(ended.code, Some(3), "{ended:?}");
    assert!(ended.stderr.contains("does not support EVALSHA"), "{ended:?}");
}

#[test]
fn concurrent_runs_are_isolated_and_both_warn_about_sharing() {
    let redis = RedisServer::start(&[]);
    let witness = RedisServer::start(&[]);
    let text = disposable(&scenario(&redis.url(), &witness.url(), "[redis-lua]", "1500ms"));
    let one = Bench::new(&text);
    let other = Bench::new(&text);
    let running = one.run(&[]);
    let beside = other.run(&[]);
    for (bench, ended) in [(&one, running.ends()), (&other, beside.ends())] {
        assert_eq!(ended.code, Some(0), "{ended:?}");
        let run = bench.run_json();
        let warnings = run["warnings"].to_string();
        assert!(warnings.contains("redis: other clients were connected"), "{warnings}");
        for cell in exactly(2, run["cells"].as_array().unwrap()) {
            assert_eq!(cell["verdict"], "valid", "{cell}");
            assert!(cell["cost"]["commands_per_grant"].is_null(), "{cell}");
        }
    }
    for server in [&redis, &witness] {
        assert_eq!(server.ask::<Vec<String>>(&["KEYS", "*"]), [] as [String; 0]);
    }
}

#[test]
fn single_run_does_not_warn_about_sharing() {
    let redis = RedisServer::start(&[]);
    let witness = RedisServer::start(&[]);
    let bench = Bench::new(&scenario(&redis.url(), &witness.url(), "[redis-lua]", "200ms"));
    assert_eq!(bench.run(&[]).ends().code, Some(0));
    let warnings = bench.run_json()["warnings"].to_string();
    assert!(!warnings.contains("other clients were connected"), "{warnings}");
}

#[test]
fn leftovers_of_a_killed_run_are_reported_and_cleaned_exactly() {
    let redis = RedisServer::start(&[]);
    let witness = RedisServer::start(&[]);
    let text = scenario(&redis.url(), &witness.url(), "[redis-lua]", "5s")
        .replace("lease: 2s", "lease: 60s")
        .replace("work: 1ms", "work: 20ms")
        .replace("hold: 1ms", "hold: 20ms");
    let bench = Bench::new(&text);
    for server in [&redis, &witness] {
        server.ask::<()>(&["SET", "lockbench:precious", "not of this run"]);
    }

    let running = bench.run(&["--only", "*seckill*"]).past_preflight();
    within(Duration::from_mins(1), "a lock of a cell is there", || {
        !redis.ask::<Vec<String>>(&["KEYS", "lockbench:*:lock:*"]).is_empty()
    });
    running.signal(nix::sys::signal::Signal::SIGKILL);
    running.ends();
    within(PATIENCE, "agents are gone", || {
        let clients: String = redis.ask(&["CLIENT", "LIST"]);
        clients.lines().count() == 1
    });
    assert!(witness.ask::<Vec<String>>(&["KEYS", "*"]).len() > 1, "a register was left");

    let folder = bench.latest();
    let folder = folder.to_str().unwrap();
    // Checking the run gives it a verdict, but must not mark its keys as cleaned.
    let judged = bench.command(&["judge", folder]).ends();
    assert!(judged.stdout.contains("truncated"), "{judged:?}");

    let next_run = bench.run(&["--only", "nothing"]).ends();
    assert_eq!(next_run.code, Some(2), "{next_run:?}");
    fs::write(bench.folder.path().join("short.yaml"), text.replace("5s", "100ms")).unwrap();
    let next_run = bench.command(&["run", "short.yaml", "--only", "*lock-only*"]).ends();
    assert!(
        next_run.stderr.contains("was aborted") && next_run.stderr.contains("clean"),
        "{next_run:?}"
    );

    let cleaned = bench.command(&["clean", folder]).ends();
    assert_eq!(cleaned.code, Some(0), "{cleaned:?}");
    assert!(cleaned.stdout.contains("aborted: 1 trial;"), "{cleaned:?}");
    for server in [&redis, &witness] {
        assert_eq!(server.ask::<Vec<String>>(&["KEYS", "*"]), ["lockbench:precious"]);
    }

    let again = bench.command(&["clean", folder]).ends();
    assert!(again.stdout.contains("aborted: 0 trials;"), "{again:?}");
}

#[test]
fn clean_without_the_password_suggests_the_scenario_flag() {
    let redis = RedisServer::start(&[]);
    let witness = RedisServer::start(&[]);
    let address = redis.url_as("default:c4nary");
    let text = scenario(&address, &witness.url(), "[redis-lua]", "5s")
        .replace("lease: 2s", "lease: 60s")
        .replace("work: 1ms", "work: 20ms");
    let bench = Bench::new(&text);
    let running = bench.run(&["--only", "*seckill*"]).past_preflight();
    within(Duration::from_mins(1), "a lock of a cell is there", || {
        !redis.ask::<Vec<String>>(&["KEYS", "lockbench:*:lock:*"]).is_empty()
    });
    running.signal(nix::sys::signal::Signal::SIGKILL);
    running.ends();
    // Until now, the default user accepted any password.
    redis.ask::<()>(&["CONFIG", "SET", "requirepass", "c4nary"]);
    let folder = bench.latest();
    let folder = folder.to_str().unwrap();
    let refused = bench.command(&["clean", folder]).ends();
    assert_eq!(refused.code, Some(3), "{refused:?}");
    for word in ["NOAUTH", "--scenario"] {
        assert!(refused.stderr.contains(word), "{refused:?}");
    }
    let cleaned = bench.command(&["clean", folder, "--scenario", "scenario.yaml"]).ends();
    assert_eq!(cleaned.code, Some(0), "{cleaned:?}");
}

mod slow {
    use super::*;

    /// Tests each lock alone, so that the permissions of one cannot cover for another.
    #[test]
    fn acl_suffices_for_pub_sub_locks() {
        for lock in
            ["redisson-lock", "redisson-fair-lock", "redisson-fenced-lock", "redis-pubsub-lock"]
        {
            assert_acl_suffices(&format!("[{lock}]"));
        }
    }

    #[test]
    fn acl_suffices_and_is_minimal_for_every_workload() {
        let mut wrong = Vec::new();
        let uses_resource = |name: &str| !["lock-only", "reentrant"].contains(&name);
        for entry in workloads::catalog::WORKLOADS.iter().filter(|entry| uses_resource(entry.name))
        {
            let redis = RedisServer::start(&[]);
            let witness = RedisServer::start(&[]);
            let [lock, resource] = [&redis, &witness].map(|server| server.url_as("bench:secret"));
            let bench = Bench::new(&guarded(&lock, &resource, entry.name));

            let printed = bench.command(&["plan", "scenario.yaml", "--acl"]).ends();
            assert_eq!(printed.code, Some(0), "{printed:?}");
            for (line, server) in printed.stdout.lines().zip_eq([&redis, &witness]) {
                grant(line, server);
            }

            let ended = bench.run(&[]).ends();
            assert_eq!(ended.code, Some(0), "{}: {ended:?}", entry.name);
            for cell in non_empty(bench.run_json()["cells"].as_array().unwrap()) {
                let errors = cell["errors"].as_object().unwrap();
                assert!(errors.is_empty(), "{}: {errors:?}", cell["id"]);
            }

            let rights = printed.stdout.lines().last().unwrap().split(' ');
            // EVAL is only needed if the resource store has lost its script cache.
            let rights = rights.filter_map(|word| word.strip_prefix('+'));
            for right in rights.filter(|right| *right != "eval") {
                // The preflight tries each command once.
                if witness.calls_of(right) < 2 {
                    wrong.push(format!("{}: {right} is never used", entry.name));
                }
            }
        }
        assert!(wrong.is_empty(), "{wrong:#?}");
    }
}
