//! Servers given by address that cannot be used: exit 3 with the server, the cause and the remedy, and no load.

use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::time::Instant;
use std::{fs, thread};

use test_servers::{RedisServer, eventually, free_port};

use crate::support::{Bench, Ended, command_line, files, promised};

const CANARY: &str = "canary-5f3a9c";

fn scenario(address: &str) -> String {
    format!(
        "name: endpoints
strategies: [redis-lua]
workloads:
  - lock-only: {{ keys: 1, hold: 0ms }}
clients: {{ instances: 1, workers: 2 }}
lock: {{ lease: 500ms, patience: 100ms }}
warmup: 0ms
measure: 300ms
trials: 1
controls: false
gates: []
backends:
  redis: {{ address: \"{address}\" }}
"
    )
}

/// Runs against `address`, and asserts exit code 3 with each of `words` in the error.
fn refused(address: &str, words: &[&str]) -> Ended {
    let bench = Bench::new(&scenario(address));
    let begun = Instant::now();
    let ended = bench.run(&[]).ends();
    assert!(begun.elapsed() < promised(8), "{:?}", begun.elapsed());
    assert_eq!(ended.code, Some(3), "{address}: {ended:?}");
    for word in words {
        assert!(ended.stderr.contains(word), "`{word}` is missing: {ended:?}");
    }
    assert!(ended.stderr.contains("redis at "), "the server is named: {ended:?}");
    let histories = files(bench.folder.path());
    assert!(!histories.iter().any(|file| file.ends_with("trial.json")), "no load was started");
    ended
}

#[test]
fn a_closed_port_is_refused() {
    let port = free_port();
    refused(&format!("redis://127.0.0.1:{port}"), &["connection refused", &port.to_string()]);
    refused(&format!("redis://[::1]:{port}"), &["[::1]"]);
}

#[test]
fn an_unknown_host_is_refused() {
    let address = "redis://no-such-host.invalid:6379";
    let text = scenario(address).replace(
        &format!("{{ address: \"{address}\" }}"),
        &format!(
            "{{ address: \"{address}\", disposable: false, ceiling: {{ operations: 1000/s, \
             connections: 10 }} }}"
        ),
    );
    let text = format!("{text}load:\n  - constant: {{ rate: 50/s }}\n");
    let ended = Bench::new(&text).run(&[]).ends();
    assert_eq!(ended.code, Some(3), "{ended:?}");
    assert!(ended.stderr.contains("no-such-host.invalid"), "{ended:?}");
}

#[test]
fn closed_loop_load_on_a_server_with_a_ceiling_is_rejected() {
    let text = scenario("redis://10.255.255.1:6379").replace(
        "6379\" }",
        "6379\", disposable: false, ceiling: { operations: 100/s, connections: 10 } }",
    );
    let ended = Bench::new(&text).run(&[]).ends();
    assert_eq!(ended.code, Some(2), "{ended:?}");
    assert!(ended.stderr.contains("scenario.yaml:13:"), "{ended:?}");
    assert!(ended.stderr.contains("no maximum rate"), "{ended:?}");
}

#[test]
fn polling_waiters_count_towards_the_ceiling() {
    let load = "load:\n  - constant: { rate: 50/s }\n";
    let text = scenario("redis://10.255.255.1:6379")
        .replace("6379\" }", "6379\", ceiling: { operations: 600/s, connections: 10 } }");
    let bench = Bench::new(&format!("{text}{load}"));
    for ended in [bench.run(&[]).ends(), bench.command(&["plan", "scenario.yaml"]).ends()] {
        assert_eq!(ended.code, Some(2), "{ended:?}");
        assert!(ended.stderr.contains("400/s from waiting clients"), "{ended:?}");
        assert!(ended.stderr.contains("exceed its ceiling of 600/s"), "{ended:?}");
    }
    let patient = text.replace("[redis-lua]", "[redis-lua: { retry: { fixed: 50ms } }]");
    let planned =
        Bench::new(&format!("{patient}{load}")).command(&["plan", "scenario.yaml"]).ends();
    assert_eq!(planned.code, Some(0), "{planned:?}");
}

/// Starts a listener that passes each connection to `handle` until the test ends, and returns its address.
fn listener(handle: fn(TcpStream)) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = format!("redis://127.0.0.1:{}", listener.local_addr().unwrap().port());
    thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            thread::spawn(move || handle(stream));
        }
    });
    address
}

fn swallow(mut stream: TcpStream) {
    let mut bytes = [0; 1024];
    while stream.read(&mut bytes).is_ok_and(|count| count > 0) {}
}

#[test]
fn silent_port_times_out() {
    refused(&listener(swallow), &["no answer within 5 s"]);
}

#[test]
fn a_server_of_another_kind_is_recognised() {
    let http = listener(|mut stream| {
        let mut bytes = [0; 1024];
        let _ = stream.read(&mut bytes);
        let _ = stream.write_all(b"HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n");
    });
    refused(&http, &["does not speak the Redis protocol"]);
    let alert = listener(|mut stream| {
        let _ = stream.write_all(b"\x15\x03\x01\x00\x02\x02\x46 hello\r\n");
        swallow(stream);
    });
    refused(&alert, &["expects TLS"]);
    let hangs_up = listener(drop);
    refused(&hangs_up, &["does not speak the Redis protocol"]);
}

/// Imitates Redis 2.6.9, well enough for the preflight to reject it.
fn old_redis(mut stream: TcpStream) {
    const INFO: &str =
        "# Server\r\nredis_version:2.6.9\r\nredis_mode:standalone\r\nrole:master\r\n";
    let mut bytes = [0; 4096];
    while let Ok(count @ 1..) = stream.read(&mut bytes) {
        for command in String::from_utf8_lossy(&bytes[..count]).split('*').skip(1) {
            let answer = if command.contains("\r\nINFO\r\n") {
                format!("${}\r\n{INFO}\r\n", INFO.len())
            } else {
                "+OK\r\n".to_owned()
            };
            let _ = stream.write_all(answer.as_bytes());
        }
    }
}

#[test]
fn a_server_that_is_too_old_is_refused() {
    refused(&listener(old_redis), &["version 2.6.9 is too old", "2.6.12 or newer"]);
}

#[test]
fn secrets_echoed_by_a_server_are_not_printed() {
    let echo = listener(|mut stream| {
        let mut bytes = [0; 1024];
        while let Ok(count @ 1..) = stream.read(&mut bytes) {
            let text = String::from_utf8_lossy(&bytes[..count]).replace("\r\n", " ");
            let _ = stream.write_all(format!("-ERR what is {text}\r\n").as_bytes());
        }
    });
    let address = echo.replace("redis://", &format!("redis://alice:{CANARY}@"));
    let ended = refused(&address, &[]);
    assert!(!ended.stderr.contains(CANARY), "{ended:?}");
}

#[test]
fn missing_or_wrong_password_is_reported_without_showing_it() {
    let server = RedisServer::start(&["--requirepass", "right"]);
    refused(&server.url(), &["NOAUTH", "${PASSWORD}"]);
    let ended = refused(&server.url_as(&format!(":{CANARY}")), &["password", "wrong"]);
    assert!(!ended.stderr.contains(CANARY), "{ended:?}");
}

#[test]
fn missing_commands_are_listed() {
    let server = RedisServer::start(&[]);
    let rules =
        ["ACL", "SETUSER", "bob", "on", ">pw", "~*", "+@all", "-evalsha", "-script", "-set"];
    server.ask::<()>(&rules);
    refused(&server.url_as("bob:pw"), &["SET, EVALSHA, SCRIPT", "NOPERM"]);
    server.ask::<()>(&["ACL", "SETUSER", "carl", "on", ">pw", "~other:*", "+@all"]);
    refused(&server.url_as("carl:pw"), &["keys", "NOPERM", "lockbench:"]);
}

#[test]
fn a_replica_is_refused() {
    let master = RedisServer::start(&[]);
    let replica = RedisServer::start(&["--replicaof", &format!("127.0.0.1 {}", master.port())]);
    refused(&replica.url(), &["replica", "READONLY", "master"]);
    // Without INFO, a rejected write reveals the replica.
    let rules = ["ACL", "SETUSER", "bob", "on", ">pw", "~*", "+@all", "-info"];
    replica.ask::<()>(&rules);
    refused(&replica.url_as("bob:pw"), &["replica", "READONLY"]);
}

#[test]
fn a_replica_that_lost_its_master_is_refused() {
    let port = free_port();
    let replica = RedisServer::start(&[
        "--replicaof",
        &format!("127.0.0.1 {port}"),
        "--replica-serve-stale-data",
        "no",
    ]);
    let rules = ["ACL", "SETUSER", "bob", "on", ">pw", "~*", "+@all", "-info", "-set"];
    replica.ask::<()>(&rules);
    refused(&replica.url_as("bob:pw"), &["MASTERDOWN"]);
}

#[test]
fn a_server_that_is_loading_is_refused() {
    let folder = {
        let server = RedisServer::start(&[]);
        let filling = "for i = 1, 4000 do redis.call('SET', 'k' .. i, string.rep('x', 2000)) end";
        server.ask::<()>(&["EVAL", filling, "0"]);
        server.ask::<()>(&["SAVE"]);
        let kept = tempfile::tempdir().unwrap();
        fs::copy(server.folder().join("dump.rdb"), kept.path().join("dump.rdb")).unwrap();
        kept
    };
    let slow = ["--key-load-delay", "5000", "--loading-process-events-interval-bytes", "1024"];
    let server = RedisServer::start_in(folder, &slow);
    refused(&server.url(), &["LOADING"]);
}

#[test]
fn cluster_mode_is_refused() {
    let server = RedisServer::start_in_cluster_mode();
    refused(&server.url(), &["cluster mode", "hash tag", "`backend: redis-cluster`"]);
}

#[test]
fn server_that_rejects_writes_is_refused() {
    let server = RedisServer::start(&["--maxmemory", "100kb", "--maxmemory-policy", "noeviction"]);
    refused(&server.url(), &["OOM"]);
}

#[test]
fn risky_settings_are_recorded_and_other_keys_are_kept() {
    let server =
        RedisServer::start(&["--maxmemory", "200mb", "--maxmemory-policy", "volatile-lru"]);
    server.ask::<()>(&["SET", "precious", "mine"]);
    server.ask::<()>(&["SET", "lockbench:precious", "mine too"]);
    let witness = RedisServer::start(&[]);
    witness.ask::<()>(&["SET", "lockbench:precious", "mine as well"]);

    let text = format!(
        "{}  witness: {{ address: \"{}\" }}\n",
        scenario(&server.url()).replace(
            "lock-only: { keys: 1, hold: 0ms }",
            "seckill: { items: 2, stock: 20, work: 1ms }"
        ),
        witness.url()
    );
    let bench = Bench::new(&text);

    let ended = bench.run(&[]).ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");

    let run = bench.run_json();
    let redis = &run["environment"]["servers"]["redis"];
    assert_eq!(redis["maxmemory_policy"], "volatile-lru");
    assert_eq!(redis["managed"], false);
    assert_eq!(run["environment"]["transport"]["protocol"], "tcp");
    let register = &run["environment"]["register"];
    assert_eq!((&register["nodelay"], &register["response_timeout"]), (&true.into(), &"2s".into()));
    assert!(run["warnings"].to_string().contains("locks may be evicted"), "{run}");
    assert!(run["cells"][0]["cost"]["commands_per_grant"].is_null(), "others use it too");

    let mut keys: Vec<String> = server.ask(&["KEYS", "*"]);
    keys.sort();
    assert_eq!(keys, ["lockbench:precious", "precious"]);
    assert_eq!(witness.ask::<Vec<String>>(&["KEYS", "*"]), ["lockbench:precious"]);
}

#[test]
fn resource_store_must_differ_from_the_server_under_test() {
    let server = RedisServer::start(&[]);
    let refused = |witness: &str, code: i32, words: &str| {
        let text = format!("{}  witness: \"{witness}\"\n", scenario(&server.url()));
        let ended = Bench::new(&text).run(&[]).ends();
        assert_eq!(ended.code, Some(code), "{ended:?}");
        assert!(ended.stderr.contains(words), "{ended:?}");
        assert!(ended.stderr.contains("omit it to start a managed one"), "{ended:?}");
    };
    refused(&format!("{}/2", server.url()), 2, "the witness is the server under test");
    // With a different host name, only the preflight can detect that it is the same server.
    refused(&server.url().replace("127.0.0.1", "localhost"), 3, "are the same server");
}

#[test]
fn password_appears_in_no_file_or_command_line() {
    let server = RedisServer::start(&["--requirepass", CANARY]);
    let text = scenario(&server.url_as(":${LOCKBENCH_TEST_PASSWORD}"));
    for (text, environment) in
        [(text, Some(CANARY)), (scenario(&server.url_as(&format!(":{CANARY}"))), None)]
    {
        let bench = Bench::new(&text.replace("measure: 300ms", "measure: 3s"));
        let mut command = crate::support::lockbench();
        command.envs(environment.map(|secret| ("LOCKBENCH_TEST_PASSWORD", secret)));
        let running = bench.start(&mut command, &[]);
        let mut lines = Vec::new();
        eventually("agents are at work", || {
            lines.extend(running.children().into_iter().flat_map(|(_, words)| words));
            lines.extend(command_line(running.child.id()));
            lines.iter().any(|word| word == "agent")
        });
        let ended = running.ends();
        assert_eq!(ended.code, Some(0), "{ended:?}");
        assert!(!lines.concat().contains(CANARY));
        for file in files(bench.folder.path()) {
            if file.parent() == Some(bench.folder.path()) && file.ends_with("scenario.yaml") {
                continue;
            }
            let bytes = fs::read(&file).unwrap();
            let found = bytes.windows(CANARY.len()).any(|window| window == CANARY.as_bytes());
            assert!(!found, "found in {}", file.display());
        }
    }
}
