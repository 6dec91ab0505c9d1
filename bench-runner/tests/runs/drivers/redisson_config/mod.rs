//! A team's own Redisson configuration, on Redisson 3 and 4.

mod session;

use std::fs;
use std::time::{Duration, Instant};

use serde_json::Value;
use test_servers::{RedisServer, eventually};

use self::session::Session;
use super::{cached, cells, exits};
use crate::support::lists::non_empty;
use crate::support::single::scenario;
use crate::support::{Bench, files};

const TEMPLATE: &str = include_str!("template.yml");
const REPLICAS: &str = include_str!("replicas.yml");

/// Runs Redisson with the configuration file `config`, and asserts a valid verdict. `options` are
/// added to the strategy, and `lines` to the scenario.
fn run(config: &str, options: &str, lines: &[&str]) -> Bench {
    let strategies = format!("strategies: [java-redisson: {{ config: team.yml, {options} }}]");
    let common = [
        strategies.as_str(),
        "clients: { instances: 1, workers: 2 }",
        "lock: { lease: 20s, acquire-timeout: 10s }",
        "operations: 100",
        "server-warmup: 0s",
    ];
    let bench = cached(&scenario(&[&common[..], lines].concat()));
    // Save the file as Windows PowerShell 5 does: in UTF-16, with a byte order mark and CRLF.
    let utf16 = format!("\u{feff}{}", config.replace('\n', "\r\n"));
    let bytes: Vec<u8> = utf16.encode_utf16().flat_map(u16::to_le_bytes).collect();
    fs::write(bench.folder.path().join("team.yml"), bytes).unwrap();
    assert_eq!(cells(&bench, 0)[0]["verdict"], "valid", "{options} {lines:?}");
    bench
}

fn check(version: &str) {
    let block = TEMPLATE.replace('\n', "\n  ");
    let spring = format!("spring.redis.redisson.config: |\n  {block}");
    let bench = run(&spring, &format!("version: {version}"), &[]);
    let log = fs::read_to_string(bench.latest().join("logs/driver-1.log")).unwrap();
    assert!(log.contains("team.yml:32: `codec` is skipped"), "{log}");
    let translated = log.contains("team.yml:9: `retryInterval` is applied as a constant");
    assert_eq!(translated, version.starts_with('4'), "{log}");

    let mut session = Session::start(&bench, version);
    check_cases(&mut session, version);
    check_retry_interval(&mut session);
    check_master(&mut session);
    for file in files(&bench.latest()).into_iter().chain([bench.folder.path().join("driver.log")]) {
        let text = String::from_utf8_lossy(&fs::read(&file).unwrap()).into_owned();
        assert!(!text.contains("hush"), "{}", file.display());
    }
}

fn check_cases(session: &mut Session, version: &str) {
    let redis = RedisServer::start(&[]);
    let all: Vec<Value> = serde_saphyr::from_str(include_str!("cases.yaml")).unwrap();
    let applies =
        |case: &Value| case["only"].as_array().is_none_or(|it| it.contains(&version.into()));
    for case in non_empty(all.into_iter().filter(applies)) {
        let reply = session.open("redis", &[&redis], case["config"].as_str().unwrap());
        if let Some(error) = case["error"].as_str() {
            let message = reply["message"].as_str().unwrap_or_default();
            assert!(message.contains(&error.replace("VERSION", version)), "{case}: {reply}");
            assert!(!message.contains("hush"), "{reply}");
        } else {
            let clients: String = redis.ask(&["CLIENT", "LIST"]);
            let name = format!(" name={} ", case["client"].as_str().unwrap());
            assert!(clients.contains(&name), "{case}: {reply}");
            session.close();
        }
    }
}

/// Without a server, a command fails after one delay. Redisson's default is at most 1.5 s.
fn check_retry_interval(session: &mut Session) {
    let mut redis = RedisServer::start(&[]);
    let config = "singleServerConfig: { retryAttempts: 1, retryInterval: 2500 }";
    assert_eq!(session.open("redis", &[&redis], config)["result"], "opened");
    redis.stop();
    // The first command may be written before the client notices the closed connection.
    session.acquire("key");
    let began = Instant::now();
    assert_eq!(session.acquire("key")["result"], "error");
    assert!(began.elapsed() >= Duration::from_millis(2500), "{:?}", began.elapsed());
    session.close();
}

/// The master is found by its role, wherever it is in the list.
fn check_master(session: &mut Session) {
    let master = RedisServer::start(&["--repl-diskless-sync-delay", "0"]);
    let replica = RedisServer::start(&["--replicaof", "127.0.0.1", &master.port().to_string()]);
    master.ask::<()>(&["SET", "marker", "1"]);
    eventually("the replica follows", || replica.try_ask(&["EXISTS", "marker"]).unwrap_or(false));
    let address = replica.url();
    let config = format!("masterSlaveServersConfig:\n  masterAddress: {address}\n{REPLICAS}");
    let reply = session.open("redis-replicated", &[&replica, &master], &config);
    assert_eq!(reply["result"], "opened", "{reply}");
    assert!(replica.ask::<String>(&["CLIENT", "LIST"]).contains(" name=replicas "));
    session.acquire("key");
    assert!(master.calls_of("hincrby") > 0, "{}", master.calls());
    session.close();
}

#[test]
fn the_default_version_applies_real_files_and_names_their_errors() {
    check("4.8.0");
}

#[test]
fn a_file_that_cannot_work_is_rejected_before_any_driver_starts() {
    let no_sentinels = "backends: { redis-replicated: { managed: { sentinels: 0 } } }";
    for (config, backend, lines, words) in [
        (
            "redisson.config=classpath:a.yaml",
            "redis",
            "",
            "team.yml:1: the Redisson settings are in a.yaml",
        ),
        ("redisson: { singleServerConfig: {} }", "redis", "", "are under `redisson`"),
        ("masterSlaveServersConfig: {}", "redis", "", "set `backend: redis-replicated`"),
        ("singleServerConfig: {}", "redis-cluster", "", "set `backend: redis`"),
        ("sentinelServersConfig: {}", "redis-replicated", no_sentinels, "with Sentinels"),
    ] {
        let strategies =
            format!("strategies: [java-redisson: {{ config: team.yml, backend: {backend} }}]");
        let bench = Bench::new(&scenario(&[&strategies, lines]));
        fs::write(bench.folder.path().join("team.yml"), config).unwrap();
        for command in ["plan", "plan --hosts 2", "doctor", "run", "audit"] {
            let error = exits(&bench, 2, &format!("{command} scenario.yaml")).stderr;
            assert!(error.contains(words), "{command}: {error}");
        }
    }
}

mod slow {
    use super::{REPLICAS, check, run};

    #[test]
    fn redisson_3_applies_real_files_and_names_their_errors() {
        for version in ["3.19.0", "3.30.0", "3.52.0"] {
            check(version);
        }
    }

    #[test]
    fn every_server_section_runs_on_its_backend() {
        let no_sentinels = ["backends: { redis-replicated: { managed: { sentinels: 0 } } }"];
        for version in ["3.19.0", "4.8.0"] {
            for (section, backend, lines) in [
                ("masterSlave", "redis-replicated", &[][..]),
                ("sentinel", "redis-replicated", &[][..]),
                ("replicated", "redis-replicated", &no_sentinels[..]),
                ("cluster", "redis-cluster", &[][..]),
            ] {
                let config = format!("{section}ServersConfig:\n{REPLICAS}");
                run(&config, &format!("version: {version}, backend: {backend}"), lines);
            }
        }
    }
}
