//! An external server that others use keeps its data and its speed.

use std::io::Write as _;
use std::net::TcpStream;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use test_servers::{EtcdCluster, RedisServer, ZooKeeperEnsemble, eventually};

use crate::support::{Bench, Ended};

const CEILING: &str = ", ceiling: { operations: 5000/s, connections: 100 }";
const DISPOSABLE: &str = ", disposable: true";
const EVICTING: [&str; 4] = ["--maxmemory", "8mb", "--maxmemory-policy", "allkeys-lru"];

fn bench(lock: &str, backend: &str, url: &str, terms: &str, measure: &str) -> Bench {
    Bench::new(&format!(
        "name: shared
strategies: [{lock}]
workloads: [lock-only]
load: [constant: {{ rate: 50/s }}]
clients: {{ instances: 2, workers: 2 }}
warmup: 0ms
measure: {measure}
trials: 1
controls: false
server-warmup: 0s
backends: {{ {backend}: {{ address: '{url}'{terms} }} }}
"
    ))
}

fn on_redis(server: &RedisServer, terms: &str) -> Ended {
    bench("redis-lua", "redis", &server.url(), terms, "300ms").run(&[]).ends()
}

fn assert_ends(ended: &Ended, code: i32, words: &str) {
    assert_eq!(ended.code, Some(code), "{ended:?}");
    assert!(ended.stderr.contains(words), "{ended:?}");
}

fn stat(server: &RedisServer, name: &str) -> u64 {
    let info: String = server.ask(&["INFO", "everything"]);
    let value = info.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(':'));
    value.unwrap().parse().unwrap()
}

/// Stores sessions until the server has only about `free` bytes left. Returns their number.
fn fill(server: &RedisServer, free: u64) -> u64 {
    let count = ((8 << 20) - free - stat(server, "used_memory")) / 10_400;
    let script =
        "for i = 1, ARGV[1] do redis.call('SET', 'session:' .. i, string.rep('x', 10000)) end";
    server.ask::<()>(&["EVAL", script, "0", &count.to_string()]);
    server.ask(&["DBSIZE"])
}

#[test]
fn a_redis_with_another_client_needs_a_ceiling_on_loopback() {
    let server = RedisServer::start(&[]);
    let _other = TcpStream::connect(("127.0.0.1", server.port())).unwrap();

    let refused = on_redis(&server, "");
    assert_ends(&refused, 3, "is serving other clients");
    assert!(refused.stderr.contains("ceiling: {"), "{refused:?}");
    assert!(stat(&server, "total_commands_processed") < 100, "only the preflight was sent");

    for terms in [CEILING, DISPOSABLE] {
        assert_ends(&on_redis(&server, terms), 0, "");
    }
}

#[test]
fn clients_that_connect_for_each_request_are_noticed() {
    let server = RedisServer::start(&[]);
    let url = server.url();
    let is_done = AtomicBool::new(false);
    let ended = thread::scope(|scope| {
        scope.spawn(|| {
            while !is_done.load(Ordering::Relaxed) {
                test_servers::ask::<u64>(&url, &["INCR", "visits"]);
                thread::park_timeout(Duration::from_millis(500));
            }
        });
        eventually("they have begun", || server.exists("visits"));
        let ended = on_redis(&server, "");
        is_done.store(true, Ordering::Relaxed);
        ended
    });
    assert_ends(&ended, 3, "is serving other clients");
}

#[test]
fn a_health_check_is_no_client() {
    let server = RedisServer::start(&[]);
    server.ask::<()>(&["SET", "precious", "mine"]);
    let bench = bench("redis-lua", "redis", &server.url(), "", "300ms");
    let running = bench.run(&[]);

    let mut monitor = TcpStream::connect(("127.0.0.1", server.port())).unwrap();
    eventually("the preflight has ended", || {
        monitor.write_all(b"PING\r\nINFO errorstats\r\n").unwrap();
        bench.folder.path().join("runs/latest").exists()
    });
    assert_ends(&running.ends(), 0, "");
}

#[test]
fn a_redis_that_hides_its_clients_needs_a_ceiling() {
    let server =
        RedisServer::start(&["--rename-command", "INFO", "", "--rename-command", "CLIENT", ""]);
    assert_ends(&on_redis(&server, ""), 3, "does not tell whether it is serving other clients");
    assert_ends(&on_redis(&server, CEILING), 0, "");
}

/// Asserts that the server at `url` takes an unlimited load, but not while another run uses it.
fn assert_refused_only_while_in_use(lock: &str, backend: &str, url: &str) {
    let run = || bench(lock, backend, url, "", "300ms").run(&[]).ends();
    assert_ends(&run(), 0, "");

    let other = bench(lock, backend, url, DISPOSABLE, "10m");
    let running = other.run(&[]).past_preflight();
    assert_ends(&run(), 3, "is serving other clients");
    drop(running);
}

#[test]
fn zookeeper_with_another_client_needs_a_ceiling() {
    let ensemble = ZooKeeperEnsemble::single();
    let url = format!("zookeeper://{}", ensemble.connect_string());
    assert_refused_only_while_in_use("zookeeper-mutex", "zookeeper", &url);
}

#[test]
fn etcd_with_another_client_needs_a_ceiling() {
    assert_refused_only_while_in_use("etcd-mutex", "etcd", &EtcdCluster::start(1).url());
}

#[test]
fn a_full_cache_is_refused_and_keeps_its_keys() {
    let server = RedisServer::start(&EVICTING);
    let sessions = fill(&server, 500_000);

    for terms in ["", CEILING] {
        assert_ends(&on_redis(&server, terms), 3, "would evict keys of its other users");
    }
    assert_eq!((server.ask(&["DBSIZE"]), stat(&server, "evicted_keys")), (sessions, 0));
    assert_ends(&on_redis(&server, DISPOSABLE), 0, "");
}

#[test]
fn a_user_that_may_not_read_the_free_memory_is_refused() {
    let server = RedisServer::start(&[]);
    server.ask::<()>(&["ACL", "SETUSER", "default", "-info"]);
    assert_ends(&on_redis(&server, CEILING), 3, "may not run INFO");
}

#[test]
fn a_load_ends_when_a_cache_runs_out_of_room() {
    for (limit, words) in [(500_000, "nearly reached its maxmemory"), (-1_000_000, "and evicted ")]
    {
        let server = RedisServer::start(&EVICTING);
        fill(&server, 4 << 20);
        let bench = bench("redis-lua", "redis", &server.url(), CEILING, "10m");
        let running = bench.run(&[]).past_preflight();
        eventually("the load runs", || server.calls_of("evalsha") > 10);

        let limit = stat(&server, "used_memory").saturating_add_signed(limit);
        server.ask::<()>(&["CONFIG", "SET", "maxmemory", &limit.to_string()]);
        let ended = running.ends();
        assert_ends(&ended, 4, words);
        let report = ended.stdout.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(report.contains("is out of room"), "{ended:?}");
        assert!(server.keys().iter().all(|key| key.starts_with("session:")));
    }
}
