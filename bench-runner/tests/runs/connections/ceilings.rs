//! On every backend, lockbench's own clients stay under the ceiling: the request rate that a
//! scenario allows on an external server.

use test_servers::{EtcdCluster, MySqlServer, PostgresServer, RedisServer, ZooKeeperEnsemble};

use super::bench;
use crate::support::traffic::{Traffic, redis_traffic};

const CEILING: &str = "ceiling: { operations: 40/s, connections: 40 }";

/// An agent is paused until it has missed more requests than the ceiling admits in a second, and then catches up.
fn catches_up(strategy: &str, backend: &str, rate: u32, read: impl FnMut() -> (u64, u64)) {
    let bench = bench(
        strategy,
        &backend.replace("CEILING", CEILING),
        &[
            "workloads: [lock-only: { pick: own, hold: 0ms, acquire-timeout: 0ms }]",
            &format!("load: [constant: {{ rate: {rate}/s, arrivals: uniform }}]"),
            "faults: [pause-client: { at: 0ms, for: 8s }]",
            "clients: { agents: 2, instances: 2, workers: 4 }",
            "measure: 12s",
            "gates: []",
        ],
    );
    let (ended, traffic) = Traffic::during(bench.run(&[]), read);
    assert_eq!(ended.code, Some(0), "{ended:?}");
    let warnings = bench.run_json()["warnings"].to_string();
    assert!(warnings.contains("the ceiling of 40/s delayed"), "{warnings}");
    traffic.assert_within(40, 40);
}

#[test]
fn redis_client_stays_under_the_ceiling() {
    let server = RedisServer::start(&[]);
    let backend = format!("redis: {{ address: '{}', CEILING }}", server.url());
    catches_up("redis-set-nx", &backend, 18, || redis_traffic(&server));
}

#[test]
fn zookeeper_client_stays_under_the_ceiling() {
    let ensemble = ZooKeeperEnsemble::single();
    let backend = format!("zookeeper: {{ address: '{}', CEILING }}", ensemble.connect_string());
    let mut readings = 0;
    catches_up("zookeeper-mutex: { session-timeout: 20s }", &backend, 8, || {
        readings += 1;
        (ensemble.first().figure("packets_received").saturating_sub(readings), 0)
    });
}

#[test]
fn etcd_client_stays_under_the_ceiling() {
    let cluster = EtcdCluster::start(1);
    let backend = format!("etcd: {{ address: '{}', CEILING }}", cluster.url());
    catches_up("etcd-mutex: { session-ttl: 20s }", &backend, 8, || {
        (cluster.received().values().sum(), 0)
    });
}

#[test]
fn postgres_client_stays_under_the_ceiling() {
    let server = PostgresServer::start();
    let backend = format!("postgres: {{ address: '{}', CEILING }}", server.url("postgres"));
    // PostgreSQL publishes its counters only once a second.
    catches_up("postgres-advisory-lock", &backend, 8, || (0, 0));
}

#[test]
fn mysql_client_stays_under_the_ceiling() {
    let server = MySqlServer::start(&[]);
    let backend = format!("mysql: {{ address: '{}', CEILING }}", server.url());
    catches_up("mysql-get-lock", &backend, 8, || {
        let selects = server.ask("SHOW GLOBAL STATUS LIKE 'Com_select'").remove(0);
        (selects.split('\t').next_back().unwrap().parse().unwrap(), 0)
    });
}
