//! Added latency and network faults between clients and Sentinel, Cluster, ZooKeeper, etcd,
//! MySQL or PostgreSQL.

use serde_json::Value;

use super::SENTINEL;
use crate::support::Bench;
use crate::support::faulted::{calibrated_delay_us, counted, injections, proved, steady};

const CLUSTER: &str = "redis-lua: { backend: redis-cluster }";

fn wait_ms(cell: &Value, percentile: &str) -> f64 {
    cell["wait_us"]["granted"][percentile].as_f64().unwrap_or_else(|| panic!("{cell}")) / 1e3
}

/// Sixteen keys reach every master of a Cluster.
fn scenario(strategy: &str) -> String {
    steady(strategy, "1ms", "none").replace("keys: 1,", "keys: 16,")
}

fn every_network_fault_reaches(strategy: &str) {
    let (bench, _) = counted(
        10,
        &(scenario(strategy)
            + "variants:
  far: { network: { rtt: 40ms } }
  cut: { faults: [partition: { at: 0ms, for: 1s, agents: all, link: lock }] }
  slow: { faults: [delay: { at: 0ms, for: 1s, by: 300ms }] }
  lost: { faults: [lost-reply: { at: 0ms, for: 100ms }] }
"),
    );
    let run = bench.run_json();
    let [far, cut, slow, lost] = [0, 1, 2, 3].map(|index| &run["cells"][index]);
    for cell in [cut, slow, lost] {
        assert_eq!(proved(cell).0, 1, "{:?}", injections(&bench, cell));
    }
    assert!(wait_ms(far, "p50") >= calibrated_delay_us(&run, 40_000.0) / 1e3, "{}", far["wait_us"]);
    assert!(wait_ms(slow, "max") >= 300.0);
    // Each worker may already have had a reply.
    assert!(
        cut["availability"]["during"]["grants"].as_u64().unwrap() <= 4,
        "{}",
        cut["availability"]
    );
}

#[test]
fn network_faults_reach_the_master_that_sentinels_name() {
    every_network_fault_reaches(SENTINEL);
}

#[test]
fn network_faults_reach_every_cluster_master() {
    every_network_fault_reaches(CLUSTER);
}

#[test]
fn network_faults_reach_zookeeper() {
    every_network_fault_reaches("zookeeper-mutex");
}

#[test]
fn network_faults_reach_etcd() {
    every_network_fault_reaches("etcd-mutex");
}

#[test]
fn network_faults_reach_mysql() {
    every_network_fault_reaches("mysql-get-lock");
}

#[test]
fn network_faults_reach_postgres() {
    every_network_fault_reaches("postgres-advisory-lock");
}

#[test]
fn peer_latency_delays_every_replicated_write() {
    // With quick timers, a stall of a busy machine would replace a leader.
    for (strategy, timers) in [
        ("zookeeper-mutex", "zookeeper: { managed: { syncLimit: 15 } }"),
        ("etcd-mutex", "etcd: { managed: { election-timeout: 3000 } }"),
        ("redis-lua-wait", "redis-replicated: { managed: { down-after-milliseconds: 30000 } }"),
    ] {
        let more = format!("network: {{ peer-rtt: 40ms }}\nbackends: {{ {timers} }}");
        let (_bench, cell) =
            counted(10, &(scenario(strategy).replace("lease: 5s", "lease: 30s") + &more));
        assert!(wait_ms(&cell, "p50") >= 40.0, "{cell}");
    }
}

#[test]
fn sessions_expire_behind_a_proxy_that_agents_share() {
    let text = steady(
        "zookeeper-mutex, etcd-mutex, postgres-advisory-lock",
        "1500ms",
        "expire-session: { at: 0ms, point: after-grant }",
    );
    let text = text.replace("workers: 2", "workers: 1");
    let (bench, _) = counted(
        1,
        &(text + "network: { rtt: 1ms }\nbackends: { zookeeper: { managed: { nodes: 1 } } }"),
    );
    for cell in &bench.cells(3) {
        let injection = &injections(&bench, cell)[0];
        // The fault expires both sessions of one agent (its instance's and its extra contending
        // client's), and none of the other agent's.
        assert!(injection["proof"].to_string().contains("\"2 sessions"), "{injection}");
        assert_eq!(
            cell["impact"]["overruns"]["injections"], 1,
            "{}: {}",
            cell["id"], cell["impact"]
        );
    }
}

#[test]
fn what_cannot_be_proxied_or_isolated_is_rejected() {
    let external = "backends: { etcd: { address: 'etcds://127.0.0.1:1' } }\n";
    let isolated = |strategy| steady(strategy, "1ms", "isolate-leader: { for: 1s }");
    for (text, expected) in [
        (scenario(CLUSTER) + "network: { peer-rtt: 1ms }", "redis-cluster cannot be proxied"),
        (scenario("etcd-mutex") + external + "network: { rtt: 1ms }", "a TLS address"),
        (isolated("etcd-mutex") + external, "needs a managed server"),
        (isolated("redis-lua"), "no leader election"),
        (isolated("redlock").replace("agents: 2", "agents: 1"), "an agent on each side"),
        (
            isolated(SENTINEL) + "backends: { redis-replicated: { managed: { sentinels: 0 } } }",
            "needs sentinels",
        ),
        (
            steady("etcd-mutex: { session-ttl: 20s }", "1ms", "isolate-leader"),
            "set measure to more than 26s",
        ),
    ] {
        let ended = Bench::new(&text).command(&["plan", "scenario.yaml"]).ends();
        assert!(ended.code == Some(2) && ended.stderr.contains(expected), "{expected}: {ended:?}");
    }
}
