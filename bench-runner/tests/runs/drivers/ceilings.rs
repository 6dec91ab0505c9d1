//! The ceiling of an external server (its allowed request rate and connections) is enforced on a
//! driver's real traffic, which the planner can only estimate.

use std::fs;
use std::net::TcpStream;
use std::path::Path;

use test_servers::{ClusteredRedis, Daemon, RedisServer, ReplicatedRedis, ZooKeeperEnsemble};

use super::{cached, exits};
use crate::runs::redis::transport::certificates;
use crate::support::lists::non_empty;
use crate::support::single::scenario;
use crate::support::traffic::{Traffic, redis_traffic};
use crate::support::{Bench, lockbench, promised};

const RUN: [&str; 3] = ["run", "scenario.yaml", "--allow-exec"];

pub(crate) fn write_chatty(directory: &Path) {
    fs::write(directory.join("chatty.py"), include_str!("chatty.py")).unwrap();
    let library = include_str!("../../../../drivers/python/driver.py");
    fs::write(directory.join("driver.py"), library).unwrap();
}

/// Two workers of chatty.py with these `options`, under a ceiling of 400/s and 20 connections.
fn chatty([redis, witness]: &[RedisServer; 2], options: &str, measure: &str) -> Bench {
    let bench = Bench::new(&scenario(&[
        &format!(
            "strategies: [external: {{ command: [python3, chatty.py], options: {{ {options} }} }}]"
        ),
        &format!(
            "backends: {{ witness: '{}', redis: {{ address: '{}', ceiling: {{ operations: 400/s, connections: 20 }} }} }}",
            witness.url(),
            redis.url()
        ),
        "workloads: [seckill: { items: 1, stock: 1000 }]",
        "clients: { instances: 1, workers: 2 }",
        "load: [closed: { think: 100ms }]",
        "lock: { lease: 5m, acquire-timeout: 1s }",
        "gates: []",
        measure,
    ]));
    write_chatty(bench.folder.path());
    bench
}

fn servers() -> [RedisServer; 2] {
    [(); 2].map(|()| RedisServer::start(&[]))
}

#[test]
fn too_many_commands_stop_the_run_and_do_not_reach_the_server() {
    let servers = servers();
    let bench = chatty(&servers, "pings: 500", "measure: 10m");
    let (ended, traffic) = Traffic::during(bench.command(&RUN), || redis_traffic(&servers[0]));
    assert_eq!(ended.code, Some(4), "{ended:?}");
    for part in ["the driver sent 401 commands within", "above the ceiling of 400/s"] {
        assert!(ended.stderr.contains(part), "{ended:?}");
    }
    traffic.assert_within(400, 20);
    // The run may continue at the ceiling for two seconds after the second that exceeded it.
    // Each worker has also made one attempt before the load.
    let most = 2 * 500 + 400 * (1 + promised(2).as_secs()) + 100;
    assert!((400..=most).contains(&servers[0].calls_of("ping")), "{}", servers[0].calls());
    assert_eq!(servers.each_ref().map(RedisServer::keys), [[""; 0]; 2]);
    assert_eq!(bench.run_json()["cells"][0]["verdict"], "unknown");
}

#[test]
fn too_many_connections_stop_the_run_before_its_load() {
    let servers = servers();
    let bench = chatty(&servers, "idle: 50", "measure: 10m");
    let (ended, traffic) = Traffic::during(bench.command(&RUN), || redis_traffic(&servers[0]));
    assert_eq!(ended.code, Some(4), "{ended:?}");
    assert!(ended.stderr.contains("connections, above the ceiling of 20 connections"), "{ended:?}");
    traffic.assert_within(400, 20);
    assert_eq!(servers.each_ref().map(RedisServer::keys), [[""; 0]; 2]);
}

#[test]
fn other_clients_of_the_server_do_not_stop_a_run() {
    let servers = servers();
    let _idle = [(); 40].map(|()| TcpStream::connect(("127.0.0.1", servers[0].port())).unwrap());
    let bench = chatty(&servers, "", "measure: 2s");
    let (ended, traffic) = Traffic::during(bench.command(&RUN), || {
        servers[0].ask::<()>(&["EVAL", "for _ = 1, 5000 do redis.call('PING') end", "0"]);
        redis_traffic(&servers[0])
    });
    assert_eq!(ended.code, Some(0), "{ended:?}");
    assert!(traffic.peak_rate() > 400, "{traffic:?}");
    assert!(ended.stderr.contains("`external` connects through a local proxy"), "{ended:?}");
    assert!(!ended.stdout.contains("cannot be counted"), "{ended:?}");
}

#[test]
fn a_driver_that_avoids_the_proxy_is_reported_and_its_connections_count() {
    let servers = servers();
    let direct = |idle| format!("port: {}, idle: {idle}", servers[0].port());
    let ended = exits(&chatty(&servers, &direct(1), "measure: 1s"), 0, &RUN.join(" "));
    for output in [ended.stderr, ended.stdout] {
        let words = output.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(
            words.contains("cannot be counted, because it connects to the server directly"),
            "{output}"
        );
    }
    let ended = exits(&chatty(&servers, &direct(50), "measure: 10m"), 4, &RUN.join(" "));
    assert!(ended.stderr.contains("above the ceiling of 20 connections"), "{ended:?}");
}

/// Runs `strategy` under a generous ceiling. Every connection must lead through the proxy.
fn works_through_the_proxy(strategy: &str, backend: &str, roots: Option<&Path>) {
    let backend = backend.replace("CEILING", "ceiling: { operations: 20000/s, connections: 500 }");
    let bench = cached(&scenario(&[
        &format!("strategies: [{strategy}]"),
        &format!("backends: {{ {backend} }}"),
        "workloads: [lock-only: { keys: 2, hold: 5ms }]",
        "load: [closed: { think: 10ms }]",
        "lock: { lease: 10s, acquire-timeout: 5s }",
        "measure: 4s",
    ]));
    let mut command = lockbench();
    command.args(RUN).envs(roots.map(|it| ("SSL_CERT_FILE", it)));
    let ended = bench.spawn(&mut command).ends_within(std::time::Duration::from_mins(10));
    assert!(ended.code == Some(0) && ended.stderr.contains("local proxy"), "{ended:?}");
    let run = bench.run_json();
    assert!(!run["warnings"].to_string().contains("cannot be counted"), "{}", run["warnings"]);
    for cell in non_empty(run["cells"].as_array().unwrap()) {
        let errors = &cell["request_errors"];
        assert!(cell["verdict"] == "valid" && cell["errors"] == serde_json::json!({}), "{errors}");
    }
}

#[test]
fn redisson_finds_the_nodes_of_a_cluster_through_the_proxy() {
    let cluster = ClusteredRedis::start();
    let backend = format!("redis-cluster: {{ address: '{}', CEILING }}", cluster.second.url());
    works_through_the_proxy("java-redisson: { backend: redis-cluster }", &backend, None);
}

#[test]
fn traffic_estimate_includes_library_polling_and_connection_pools() {
    let ceiling = "ceiling: { operations: 1000/s, connections: 80 }";
    let node = |port| format!("{{ address: 'redis://127.0.0.1:{port}', {ceiling} }}");
    let quorum = format!("backends: {{ redis-quorum: [{}] }}", [1, 2, 3].map(node).join(", "));
    let cluster = format!("backends: {{ redis-cluster: {} }}", node(1));
    let etcd = format!("backends: {{ etcd: {{ address: 'etcds://127.0.0.1:1', {ceiling} }} }}");
    for (strategy, backends, workers, code, expected) in [
        ("go-redsync", &quorum, 30, 2, "2400/s from waiting clients"),
        ("go-redsync", &quorum, 2, 0, "local proxy"),
        ("java-redisson: { backend: redis-cluster }", &cluster, 2, 2, "166 connections are needed"),
        ("redis-lua: { backend: redis-cluster }", &cluster, 2, 0, "redis-lua"),
        ("external: { command: [a], backend: etcd }", &etcd, 2, 0, "cannot be counted"),
    ] {
        let bench = Bench::new(&scenario(&[
            &format!("strategies: [{strategy}]"),
            &format!("clients: {{ instances: 2, workers: {workers} }}"),
            "load: [constant: { rate: 14/s }]",
            backends,
        ]));
        let ended = exits(&bench, code, "plan scenario.yaml");
        let words = (ended.stdout + &ended.stderr).replace('│', " ");
        assert!(
            words.split_whitespace().collect::<Vec<_>>().join(" ").contains(expected),
            "{words}"
        );
    }
}

mod slow {
    use super::*;

    #[test]
    fn every_library_and_topology_works_through_the_proxy() {
        let on = |kind| {
            format!("java-redisson: {{ backend: {kind} }}, python-redis: {{ backend: {kind} }}")
        };
        let cluster = ClusteredRedis::start();
        let backend = format!("redis-cluster: {{ address: '{}', CEILING }}", cluster.second.url());
        works_through_the_proxy(&on("redis-cluster"), &backend, None);

        let replicated = ReplicatedRedis::start(1);
        let config = format!(
            "bind 127.0.0.1\nport PORT\nsentinel monitor shop 127.0.0.1 {} 2",
            replicated.master.port()
        );
        let sentinels = [(); 3].map(|()| Daemon::start("redis-server config --sentinel", &config));
        let urls = sentinels.each_ref().map(|it| format!("redis://127.0.0.1:{}", it.port));
        test_servers::eventually("the sentinels know each other", || {
            let others = |url: &String| {
                test_servers::ask::<Vec<Vec<String>>>(url, &["SENTINEL", "SENTINELS", "shop"])
            };
            urls.iter().all(|url| others(url).len() == 2)
        });
        let backend =
            format!("redis-replicated: {{ sentinels: '{}', master: shop, CEILING }}", urls[0]);
        works_through_the_proxy(&on("redis-replicated"), &backend, None);

        let nodes = RedisServer::start_several(3);
        let each: Vec<_> =
            nodes.iter().map(|it| format!("{{ address: '{}', CEILING }}", it.url())).collect();
        works_through_the_proxy(
            "go-redsync",
            &format!("redis-quorum: [{}]", each.join(", ")),
            None,
        );

        let ensemble = ZooKeeperEnsemble::single();
        let backend = format!("zookeeper: {{ address: '{}', CEILING }}", ensemble.connect_string());
        works_through_the_proxy("java-curator", &backend, None);

        let files = certificates();
        let at = files.path().display();
        let config = format!(
            "bind 127.0.0.1\nport 0\ntls-port PORT\ntls-auth-clients no\ntls-cert-file {at}/server.crt\ntls-key-file {at}/server.key\n"
        );
        let encrypted = Daemon::start("redis-server config", &config);
        let backend =
            format!("redis: {{ address: 'rediss://127.0.0.1:{}', CEILING }}", encrypted.port);
        works_through_the_proxy(&on("redis"), &backend, Some(&files.path().join("ca.crt")));
    }
}
