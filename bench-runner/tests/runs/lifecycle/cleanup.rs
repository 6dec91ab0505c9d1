//! The cost of the clean-up depends only on the keys that a run used, and the clean-up leaves no
//! key behind, however the run ends.

use std::fs;
use std::process::Command;

use nix::sys::signal::Signal;
use test_servers::{
    ClusteredRedis, EtcdCluster, PostgresServer, RedisServer, ZooKeeperEnsemble, eventually,
};

use crate::support::single::{run, scenario};
use crate::support::{Bench, alive, files, json};

const MILLION: &str = "workloads: [lock-only: { keys: 1000000 }]";
/// A load of 50 operations in the default measurement window of one second.
const FIFTY: &str = "load: [constant: { rate: 50/s }]";
const UNGATED: &str = "gates: []";
const LONG_TIMEOUTS: &str = "lock: { lease: 60s, acquire-timeout: 10s }";

fn external(redis: &RedisServer, witness: &RedisServer) -> String {
    format!("backends: {{ redis: '{}', witness: '{}' }}", redis.url(), witness.url())
}

/// The bytes that `server` has received. They also grow with the keys in one command.
fn received(server: &RedisServer) -> u64 {
    let info: String = server.ask(&["INFO", "stats"]);
    let value = info.lines().find_map(|line| line.strip_prefix("total_net_input_bytes:"));
    value.unwrap().parse().unwrap()
}

/// A traffic limit far above what 50 operations send, and far below what naming 100,000 keys takes.
const FEW_BYTES: u64 = 200_000;

#[test]
fn redis_clean_up_touches_only_used_keys() {
    let servers = RedisServer::start_several(4);
    let cluster = ClusteredRedis::start();
    let urls: Vec<String> = servers.iter().map(|it| format!("'{}'", it.url())).collect();
    let backends = format!(
        "backends: {{ redis: {}, redis-quorum: [{}], redis-cluster: {{ address: '{}' }} }}",
        urls[0],
        urls[1..].join(", "),
        cluster.first.url()
    );
    let strategies =
        "strategies: [redis-lua-fenced, redlock, redisson-fenced-lock: { backend: redis-cluster }]";
    let (bench, _) = run(0, &[strategies, MILLION, FIFTY, UNGATED, LONG_TIMEOUTS, &backends]);
    for cell in bench.cells(3) {
        assert!(cell["outcomes"]["granted"].as_u64() > Some(0), "{cell}");
    }
    for server in servers.iter().chain([&cluster.first]) {
        assert!(received(server) < FEW_BYTES, "{} bytes: {}", received(server), server.calls());
        assert_eq!(server.keys(), [""; 0]);
    }
    assert!(servers[0].calls_of("exists") <= 3, "{}", servers[0].calls());
}

#[test]
fn clean_up_of_other_backends_touches_only_used_keys() {
    let zookeeper = ZooKeeperEnsemble::single();
    let etcd = EtcdCluster::start(1);
    let postgres = PostgresServer::start();
    let backends = format!(
        "backends: {{ zookeeper: 'zookeeper://{}', etcd: '{}', postgres: '{}' }}",
        zookeeper.connect_string(),
        etcd.url(),
        postgres.url("postgres")
    );
    let before = zookeeper.first().figure("packets_received");
    let strategies = "strategies: [zookeeper-mutex, etcd-mutex, postgres-advisory-lock]";
    run(0, &[strategies, MILLION, FIFTY, UNGATED, "lock: { lease: { renewed: 30s } }", &backends]);
    // An operation on a new key takes seven requests; one more for each key would exceed this.
    let requests = zookeeper.first().figure("packets_received") - before;
    assert!(requests < 50 * 7 + 50, "{requests} requests");
    assert_eq!(zookeeper.children("/"), ["zookeeper"]);
    assert!(etcd.received().values().sum::<u64>() < 400, "{:?}", etcd.received());
    assert_eq!(etcd.keys(), []);
}

#[test]
fn resources_and_permits_exist_only_for_the_keys_that_were_used() {
    let redis = RedisServer::start(&[]);
    let witness = RedisServer::start(&[]);
    let workloads = "workloads: [seckill: { items: 100000 }, serial-number: { series: 100000 }, transfer: { accounts: 100000 }, \
        order-states: { orders: 100000 }, scheduled-job: { jobs: 100000 }, read-mostly: { documents: 100000 }, \
        cache-rebuild: { keys: 100000 }, rate-limit: { users: 100000 }]";
    let permits = "variants: { locks: {}, permits: { strategies: [redisson-semaphore], workloads: \
        [concurrency-limit: { resources: 100000, limit: 2 }] } }";
    let (bench, _) = run(
        0,
        &[
            workloads,
            permits,
            FIFTY,
            UNGATED,
            LONG_TIMEOUTS,
            "measure: 400ms",
            &external(&redis, &witness),
        ],
    );

    let run = bench.run_json();
    let cells = run["cells"].as_array().unwrap();
    assert_eq!(cells.len(), 9);
    for cell in cells {
        assert!(cell["outcomes"]["granted"].as_u64() > Some(0), "{cell}");
        assert!(cell["outcomes"]["error"] == 0 && cell["verdict"] != "violated", "{cell}");
    }
    assert_eq!(cells[8]["permits"]["lost"], 0, "{}", cells[8]);

    for server in [&redis, &witness] {
        assert!(received(server) < 4 * FEW_BYTES, "{} bytes", received(server));
        assert_eq!(server.keys(), [""; 0]);
    }
}

#[test]
fn clean_up_tolerates_concurrently_deleted_zookeeper_nodes() {
    let zookeeper = ZooKeeperEnsemble::tidy();
    let backends =
        format!("backends: {{ zookeeper: 'zookeeper://{}' }}", zookeeper.connect_string());
    let lock = "lock: { lease: { renewed: 30s } }";
    let bench = Bench::new(&scenario(&[
        "strategies: [zookeeper-mutex]",
        MILLION,
        UNGATED,
        lock,
        &backends,
    ]));
    let ended = bench.run(&[]).ends();
    assert!(ended.code == Some(0) && !ended.stderr.contains("left keys"), "{ended:?}");
    assert_eq!(zookeeper.children("/"), ["zookeeper"]);
}

/// A run that leaves a token without an expiry, and a resource, for each key that it uses.
fn endless(redis: &RedisServer, witness: &RedisServer) -> Bench {
    Bench::new(&scenario(&[
        "strategies: [redis-lua-fenced]",
        "workloads: [transfer: { accounts: 100000 }]",
        "load: [constant: { rate: 200/s }]",
        "measure: 1h",
        LONG_TIMEOUTS,
        &external(redis, witness),
    ]))
}

/// Kills the controller, and with it the agents, in the middle of the load.
fn kill(bench: &Bench, redis: &RedisServer, arguments: &[&str]) {
    let old = redis.keys();
    let running = bench.run(arguments).past_preflight();
    eventually("keys are written", || {
        let now = redis.keys();
        now.len() > 20 && now != old && !running.agents().is_empty()
    });
    let agents = running.agents();
    running.signal(Signal::SIGKILL);
    running.ends();
    eventually("the agents are gone", || {
        !agents.iter().any(|pid| alive(*pid)) && redis.connections() <= 1
    });
}

#[test]
fn clean_finds_the_used_keys_after_sigkill_and_all_keys_without_a_history() {
    let redis = RedisServer::start(&[]);
    let witness = RedisServer::start(&[]);
    let bench = endless(&redis, &witness);
    for lost in [false, true] {
        kill(&bench, &redis, &[]);
        let trial = files(&bench.latest()).into_iter().find(|it| it.ends_with("history-1.lbh"));
        if lost {
            fs::remove_file(trial.unwrap()).unwrap();
        }
        redis.forget_calls();
        let cleaned = bench.command(&["clean", "runs/latest"]).ends();
        assert!(cleaned.stdout.contains("aborted: 1 trial;"), "{cleaned:?}");
        assert_eq!([redis.keys(), witness.keys()], [[""; 0]; 2]);
        assert_eq!(redis.calls_of("del") >= 400, lost, "{}", redis.calls());
        assert_eq!(redis.calls_of("scan") + witness.calls_of("scan"), 0);
    }
}

#[test]
fn resumed_then_interrupted_trial_deletes_the_keys_of_both_attempts() {
    let redis = RedisServer::start(&[]);
    let witness = RedisServer::start(&[]);
    let bench = endless(&redis, &witness);
    kill(&bench, &redis, &[]);
    redis.forget_calls();
    let running = bench.run(&["--resume", "runs/latest"]).past_preflight();
    eventually("the load runs again", || redis.calls_of("evalsha") > 10);
    running.signal(Signal::SIGINT);
    assert_eq!(running.ends().code, Some(130));
    assert_eq!([redis.keys(), witness.keys()], [[""; 0]; 2]);
}

#[test]
fn keys_left_on_an_unresponsive_server_are_reported_and_cleaned_later() {
    let redis = RedisServer::start(&[]);
    let witness = RedisServer::start(&[]);
    let bench = endless(&redis, &witness);
    let running = bench.run(&[]).past_preflight();
    eventually("keys are written", || redis.keys().len() > 20);
    redis.signal(Signal::SIGSTOP);
    running.signal(Signal::SIGINT);
    let ended = running.ends();
    redis.signal(Signal::SIGCONT);
    assert!(ended.stderr.contains("may have left keys"), "{ended:?}");
    eventually("the server has read what was sent", || redis.connections() <= 1);
    let cleaned = bench.command(&["clean", "runs/latest"]).ends();
    assert!(cleaned.stdout.contains("aborted: 1 trial;"), "{cleaned:?}");
    assert_eq!([redis.keys(), witness.keys()], [[""; 0]; 2]);
}

#[test]
fn clean_deletes_the_key_of_a_killed_preflight() {
    let redis = RedisServer::start(&[]);
    let witness = RedisServer::start(&[]);
    let bench = endless(&redis, &witness);
    witness.ask::<()>(&["CLIENT", "PAUSE", "600000", "WRITE"]);
    let running = bench.run(&[]);
    eventually("the preflight tries a write", || {
        witness.ask::<String>(&["INFO", "clients"]).contains("blocked_clients:1")
    });
    drop(running);
    witness.ask::<()>(&["CLIENT", "UNPAUSE"]);
    let journal = files(bench.folder.path()).into_iter().find(|it| it.ends_with("journal.json"));
    let journal = journal.unwrap();
    let key = format!("{}:preflight", json(&journal)["prefix"].as_str().unwrap());
    witness.ask::<()>(&["SET", &key, "1"]);
    let cleaned = bench.command(&["clean", journal.parent().unwrap().to_str().unwrap()]).ends();
    assert_eq!((cleaned.code, witness.keys()), (Some(0), Vec::new()), "{cleaned:?}");
}

#[test]
fn a_capacity_search_on_a_full_disk_stops_and_leaves_no_key() {
    let redis = RedisServer::start(&[]);
    let witness = RedisServer::start(&[]);
    let bench = Bench::new(&scenario(&[
        "strategies: [redis-lua-fenced]",
        "workloads: [serial-number: { series: 1000 }]",
        "slo: { response: 2s, percentile: p90 }",
        LONG_TIMEOUTS,
        &external(&redis, &witness),
    ]));
    // The tmpfs exists only in this shell's mount namespace, and is filled during the second trial
    // of the search.
    let script = r#"mkdir runs && mount -t tmpfs -o size=64m tmpfs runs || exit 99
        fill() {
          until [ -e runs/latest/cells/*/2/trial.json ]; do kill -0 $$ || return; sleep 0.02; done
          cat /dev/zero >runs/filler
        }
        fill 2>/dev/null &
        "$0" capacity scenario.yaml --probe 1s; code=$?; rm -f runs/filler; cp -a runs kept; exit $code"#;
    let mut command = Command::new("unshare");
    command.args(["--map-root-user", "--mount", "bash", "-c", script]);
    let ended = bench.spawn(command.arg(env!("CARGO_BIN_EXE_lockbench"))).ends();
    assert_eq!(ended.code, Some(4), "{ended:?}");
    assert!(
        ended.stderr.contains("No space left") && ended.stdout.contains("--resume"),
        "{ended:?}"
    );
    assert_eq!([redis.keys(), witness.keys()], [[""; 0]; 2]);
    assert_eq!(json(&bench.folder.path().join("kept/latest/run.json"))["partial"], true);
}

#[test]
fn judge_rebuilds_a_truncated_result_but_keeps_one_of_another_version() {
    let (bench, cell) = run(0, &[UNGATED, "measure: 200ms"]);
    let path = bench.latest().join("run.json");
    let whole = fs::read_to_string(&path).unwrap();
    for truncated in [&whole[..whole.len() / 2], "", "\0\0\0"] {
        fs::write(&path, truncated).unwrap();
        let refused = bench.command(&["report", "runs/latest"]).ends();
        assert!(refused.stderr.contains("`lockbench judge runs/latest` rebuilds"), "{refused:?}");
        let judged = bench.command(&["judge", "runs/latest"]).ends();
        assert_eq!(judged.code, Some(0), "{judged:?}");
        assert_eq!(bench.run_json()["cells"][0]["outcomes"], cell["outcomes"]);
        assert!(bench.run_json()["warnings"].to_string().contains("truncated or damaged"));
    }
    fs::write(&path, r#"{ "format": 99 }"#).unwrap();
    assert_eq!(bench.command(&["judge", "runs/latest"]).ends().code, Some(2));
    assert_eq!(bench.run_json()["format"], 99);
}
