//! The embedded drivers.

use std::fs;

use test_servers::RedisServer;

use super::{cached, cells, exits};
use crate::support::faulted::{count, overlapped, proved};
use crate::support::single::{assert_reported, scenario};
use crate::support::{Bench, files, lockbench};

const ONE_AGENT: &str = "clients: { agents: 1, instances: 2, workers: 2 }";
const LONG_TIMEOUTS: &str = "lock: { lease: 20s, acquire-timeout: 10s }";

#[test]
fn round_trips_do_not_fall_when_workers_share_a_connection() {
    let bench = cached(&scenario(&[
        "strategies: [node-redlock: { backend: redis }]",
        "workloads: [lock-only: { pick: own }]",
        "clients: { instances: 1 }",
        "sweep: { clients.workers: [1, 32] }",
        "operations: 10000",
        "gates: []",
        LONG_TIMEOUTS,
    ]));
    cells(&bench, 0);
    for cell in bench.cells(2) {
        let measured = cell["round_trips_per_grant"].as_f64().unwrap();
        assert!((measured - 2.0).abs() < 0.1, "{}: {measured}", cell["id"]);
    }
}

#[test]
fn each_library_keeps_mutual_exclusion_and_reports_its_version() {
    let bench = cached(&scenario(&[
        // A fenced lock keeps a counter, also for the key of the rehearsal, which is no leak.
        "strategies: [java-redisson: { kind: fenced }, java-curator, go-redsync, \
         python-redis: { version: 3.5.3 }, java-spring, node-redlock, node-redis-semaphore]",
        "backends: { zookeeper: { managed: { nodes: 1 } } }",
        "operations: 100",
        ONE_AGENT,
        LONG_TIMEOUTS,
    ]));

    assert_eq!(
        exits(&bench, 0, "plan scenario.yaml --format needs").stdout,
        "go\nmaven\nnode\npython\nredis\nzookeeper\n"
    );

    let cells = cells(&bench, 0);
    assert_eq!(
        cells.iter().map(|it| &it["driver"]["version"]).collect::<Vec<_>>(),
        ["4.8.0", "5.9.0", "4.18.1", "3.5.3", "7.2.1", "5.0.0-beta.2", "5.8.0"]
    );

    let digests = &bench.run_json()["environment"]["driver_digests"];
    for cell in cells {
        assert_eq!(cell["verdict"], "valid", "{cell}");
        assert_eq!(
            digests[cell["id"].as_str().unwrap()][0].as_str().map(str::len),
            Some(64),
            "{cell}"
        );
        assert!(cell["violations"]["lost-wake-up"].is_null(), "{cell}");
    }
    assert_reported(&bench, "text", "not checked: ");
}

#[test]
fn redsync_runs_on_one_redis_but_on_no_cluster() {
    let on_one = "strategies: [go-redsync: { backend: redis }]";
    let cells = cells(&cached(&scenario(&[on_one, ONE_AGENT, LONG_TIMEOUTS])), 0);
    assert_eq!(cells[0]["verdict"], "valid", "{}", cells[0]);

    let bench = Bench::new(&scenario(&["strategies: [go-redsync: { backend: redis-cluster }]"]));
    let stderr = exits(&bench, 2, "plan scenario.yaml").stderr;
    assert!(stderr.contains("runs only on redis-quorum, redis"), "{stderr}");
}

#[test]
fn a_pause_and_a_kill_stop_renewal() {
    let cells = cells(
        &cached(&scenario(&[
            "strategies: [go-redsync]",
            "workloads: [lock-only: { keys: 1, hold: 50ms }]",
            // redsync is unfair: without think time, one agent can keep the other from ever reaching the point.
            "load: [closed: { think: 300ms }]",
            "clients: { agents: 2, instances: 2, workers: 2 }",
            "lock: { lease: { renewed: 2s }, acquire-timeout: 10s }",
            "operations: 8",
            "gates: []",
            "faults: [pause-client: { point: before-release, at: 0ms, for: 4s }, kill-client: { point: after-grant, at: 0ms }]",
        ])),
        0,
    );
    assert!(overlapped(&cells[0]), "{}", cells[0]);
    assert_eq!(
        (proved(&cells[1]), cells[1]["verdict"].as_str()),
        ((1, 1), Some("valid")),
        "{}",
        cells[1]
    );
}

#[test]
fn a_lock_on_the_wrong_backend_is_rejected() {
    for (options, remedy) in [
        ("kind: redlock", "set `backend: redis-quorum`"),
        ("backend: redis-quorum", "remove `backend`"),
    ] {
        let bench = Bench::new(&scenario(&[&format!(
            "strategies: [node-redis-semaphore: {{ {options} }}]"
        )]));
        assert!(exits(&bench, 2, "plan scenario.yaml").stderr.contains(remedy), "{options}");
    }
}

#[test]
fn a_redisson_configuration_keeps_its_settings_but_not_its_server() {
    let configured = RedisServer::start(&[]);
    let target = RedisServer::start(&["--user", "team", "on", ">hunter2", "~*", "&*", "+@all"]);
    let backends =
        format!("backends: {{ redis: {{ address: '{}' }} }}", target.url_as("team:hunter2"));
    let bench = cached(&scenario(&[
        "strategies: [java-redisson: { config: team.yaml }]",
        &backends,
        "operations: 100",
        ONE_AGENT,
        LONG_TIMEOUTS,
    ]));

    let config = format!(
        "singleServerConfig: {{ address: '{}', password: hunter3, clientName: team-app }}",
        configured.url()
    );
    fs::write(bench.folder.path().join("team.yaml"), config).unwrap();
    target.ask::<()>(&["CONFIG", "SET", "slowlog-log-slower-than", "0", "slowlog-max-len", "1000"]);

    assert_eq!(cells(&bench, 0)[0]["verdict"], "valid");
    assert!(
        format!("{:?}", target.ask::<redis::Value>(&["SLOWLOG", "GET", "1000"]))
            .contains("team-app")
    );
    assert_eq!((configured.calls_of("auth"), target.keys().len()), (0, 0));

    for file in files(&bench.latest()) {
        assert!(
            !String::from_utf8_lossy(&fs::read(&file).unwrap()).contains("hunter"),
            "{}",
            file.display()
        );
    }
}

#[test]
fn a_bad_version_or_a_missing_toolchain_names_its_remedy() {
    for version in ["'[3.0.0,)'", "../1.2.3", "'1.2.3 -X'", "latest", "3.27.x"] {
        let bench = Bench::new(&scenario(&[&format!(
            "strategies: [java-redisson: {{ version: {version} }}]"
        )]));
        assert!(exits(&bench, 2, "plan scenario.yaml").stderr.contains("write one exact release"));
    }
    let bench = Bench::new(&scenario(&["strategies: [java-redisson: { version: 3.16.3 }]"]));
    let error = exits(&bench, 2, "plan scenario.yaml").stderr;
    assert!(error.contains("use 3.19.0 or later, or write your own driver"), "{error}");

    let bench = Bench::new(&scenario(&["strategies: [python-redis: { version: 7.99.99 }]"]));
    let ended = bench.start(lockbench().env("PATH", bench.folder.path()), &[]).ends();
    assert!(ended.code == Some(3) && ended.stderr.contains("install Python"), "{ended:?}");
    let error = exits(&bench, 3, "run scenario.yaml").stderr;
    for words in ["this version was not found", "No matching distribution found for redis==7.99.99"]
    {
        assert!(error.contains(words), "{error}");
    }
}

mod slow {
    use super::*;

    #[test]
    fn every_kind_topology_and_oldest_version_works() {
        let variants = "variants:
  locks:
    strategies: [java-redisson: { kind: fair }, java-redisson: { version: 3.19.0 }, go-redsync: { version: 4.12.1 }]
  sentinel:
    strategies: [java-redisson: { backend: redis-replicated }, python-redis: { backend: redis-replicated }]
  cluster:
    strategies: [java-redisson: { backend: redis-cluster }, python-redis: { backend: redis-cluster }]
  fenced: { strategies: [java-redisson: { kind: fenced }], workloads: [seckill], guards: [fence] }
  readers:
    strategies: [java-redisson: { kind: read-write }, java-curator: { kind: read-write }]
    workloads: [read-mostly]
  permits:
    strategies: [java-redisson: { kind: semaphore }, java-curator: { kind: semaphore }]
    workloads: [concurrency-limit: { limit: 2 }]";
        let cells = cells(
            &cached(&scenario(&[
                variants,
                "backends: { redis-replicated: { managed: { sentinels: 3 } } }",
                "operations: 100",
                ONE_AGENT,
                LONG_TIMEOUTS,
            ])),
            0,
        );
        assert_eq!(cells.iter().map(|it| &it["verdict"]).collect::<Vec<_>>(), ["valid"; 12]);
    }

    #[test]
    fn every_kind_of_spring_and_node_lock_works() {
        let variants = "variants:
  spring:
    strategies: [java-spring: { kind: pub-sub }, java-spring: { version: 5.5.13 }, java-spring: { version: 6.4.0 }]
  node:
    strategies:
      - node-redlock: { version: 4.2.0, backend: redis }
      - node-redis-semaphore: { kind: redlock, backend: redis-quorum }
      - node-redis-semaphore: { version: 5.3.1 }
  sentinel:
    strategies: [java-spring: { backend: redis-replicated }, node-redlock: { backend: redis-replicated }]
  cluster:
    strategies: [java-spring: { backend: redis-cluster }, node-redis-semaphore: { backend: redis-cluster }]
  permits:
    strategies: [node-redis-semaphore: { kind: semaphore }]
    workloads: [concurrency-limit: { limit: 2 }]";
        let sentinels = "backends: { redis-replicated: { managed: { sentinels: 3 } } }";
        let bench =
            cached(&scenario(&[variants, sentinels, "operations: 100", ONE_AGENT, LONG_TIMEOUTS]));
        assert_eq!(
            cells(&bench, 0).iter().map(|it| &it["verdict"]).collect::<Vec<_>>(),
            ["valid"; 11]
        );
    }

    #[test]
    fn redisson_3_45_1_loses_a_reentered_lock_and_3_46_0_does_not() {
        let cells = cells(&cached(include_str!("../../../../scenarios/redisson-upgrade.yaml")), 0);
        assert!(count(&cells[0], "mutual-exclusion") > 0, "{}", cells[0]);
        assert_eq!(
            [&cells[0]["driver"]["version"], &cells[1]["driver"]["version"], &cells[1]["verdict"]],
            ["3.45.1", "3.46.0", "valid"]
        );
    }

    #[test]
    fn the_session_of_a_jvm_can_be_expired() {
        let cells = cells(
            &cached(&scenario(&[
                "strategies: [java-curator]",
                "backends: { zookeeper: { managed: { nodes: 1 } } }",
                "faults: [expire-session: { at: 0ms }]",
                "measure: 4s",
                "gates: []",
                LONG_TIMEOUTS,
            ])),
            0,
        );
        assert_eq!(proved(&cells[0]).0, 1, "{}", cells[0]);
    }
}
