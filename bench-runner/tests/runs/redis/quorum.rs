//! Locks on a quorum of Redis servers: managed, external, and rejected if the servers are not independent.

use serde_json::Value;
use test_servers::RedisServer;

use crate::support::{Bench, Ended};

fn scenario(more: &str) -> String {
    format!(
        "name: quorum
strategies: [redis-lua, redlock]
workloads:
  - lock-only: {{ pick: own, hold: 0ms }}
clients: {{ agents: 2, instances: 2, workers: 2 }}
lock: {{ lease: 2s, patience: 1s }}
warmup: 0ms
operations: 100
trials: 1
controls: false
gates: []
{more}"
    )
}

fn run(bench: &Bench) -> (Ended, Value) {
    let ended = bench.run(&[]).ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");
    (ended, bench.run_json())
}

/// Commands per grant of the cell of `strategy`.
fn commands(run: &Value, strategy: &str) -> f64 {
    let cells = run["cells"].as_array().unwrap();
    let cell = cells.iter().find(|cell| cell["strategy"] == strategy).unwrap();
    // Each worker has its own key, so there is no waiting and no overlap.
    assert_eq!(cell["violations"]["leak"]["count"], 0, "{cell:#}");
    cell["cost"]["commands_per_grant"].as_f64().unwrap()
}

#[test]
fn managed_quorum_has_five_servers_and_sums_their_costs() {
    // In a short window, a late reading of the server counters distorts the cost.
    let bench = Bench::new(&scenario("").replace("operations: 100", "measure: 3s"));
    let (_, run) = run(&bench);
    let servers = run["environment"]["servers"].as_object().unwrap();
    for number in 1..=5 {
        assert_eq!(servers[&format!("redis-quorum-{number}")]["managed"], true, "{servers:?}");
    }
    // RedLock sends the same commands to five servers instead of one.
    let ratio = commands(&run, "redlock") / commands(&run, "redis-lua");
    assert!((4.0..6.0).contains(&ratio), "{ratio}");
}

#[test]
fn external_quorum_is_used_and_keeps_other_keys() {
    let nodes = RedisServer::start_several(3);
    for node in &nodes {
        node.ask::<()>(&["SET", "somebody", "else"]);
    }
    let addresses: Vec<String> = nodes.iter().map(RedisServer::url).collect();
    let list = format!("backends: {{ redis-quorum: [\"{}\"] }}", addresses.join("\", \""));
    let bench = Bench::new(&scenario(&list));
    let (_, run) = run(&bench);
    assert_eq!(run["environment"]["servers"]["redis-quorum-3"]["managed"], false);
    for node in &nodes {
        // Cached scripts remain, but none of the run's keys.
        assert_eq!(node.keys(), ["somebody"]);
    }
}

#[test]
fn quorum_with_a_duplicate_server_is_rejected() {
    let nodes = RedisServer::start_several(2);
    let [one, other] = [&nodes[0], &nodes[1]].map(RedisServer::url);
    let refused = |third: &str, code: i32, words: &str| {
        let list = format!("backends: {{ redis-quorum: [\"{one}\", \"{other}\", \"{third}\"] }}");
        let ended = Bench::new(&scenario(&list)).run(&[]).ends();
        assert_eq!(ended.code, Some(code), "{ended:?}");
        assert!(ended.stderr.contains(words), "{ended:?}");
    };
    refused(&one, 2, "this server is already a node of the quorum");
    // With a different host name, only the preflight can detect that it is the same server.
    refused(&one.replace("127.0.0.1", "localhost"), 3, "are the same server");
}

#[test]
fn invalid_quorums_are_rejected() {
    for (backend, words) in [
        ("{ managed: { nodes: 2 } }", "nodes"),
        ("{ managed: { nodes: 4 } }", "no more failures than one of 3"),
        ("[redis://127.0.0.1:1, redis://127.0.0.1:2]", "3 to 9 nodes"),
        ("redis://127.0.0.1:1", "a quorum needs more than one server"),
        ("[managed, managed, managed]", "each node in the list must be an address"),
        ("{ managd: {} }", "managed"),
    ] {
        let bench = Bench::new(&scenario(&format!("backends: {{ redis-quorum: {backend} }}")));
        let ended = bench.command(&["plan", "scenario.yaml"]).ends();
        assert_eq!(ended.code, Some(2), "{backend}: {ended:?}");
        assert!(ended.stderr.contains(words), "{backend}: {ended:?}");
    }
}

#[test]
fn quorum_of_nodes_of_one_cluster_is_rejected() {
    let node = RedisServer::start_in_cluster_mode;
    let nodes = [node(), node(), node()];
    let addresses: Vec<String> = nodes.iter().map(RedisServer::url).collect();
    let list = format!("backends: {{ redis-quorum: [\"{}\"] }}", addresses.join("\", \""));
    let ended = Bench::new(&scenario(&list)).run(&[]).ends();
    assert_eq!(ended.code, Some(3), "{ended:?}");
    assert!(ended.stderr.contains("each key belongs to one master"), "{ended:?}");
}

mod slow {
    use super::*;

    #[test]
    fn flawed_redlock_variants_are_detected() {
        let text = scenario("")
            .replace("[redis-lua, redlock]", "[redlock, redlock-sketch, redlock-plain-del]")
            .replace(
                "lock-only: { pick: own, hold: 0ms }",
                "seckill: { items: 1, stock: 1000, work: 200ms }",
            )
            .replace("operations: 100", "measure: 4s");
        let (_, run) = run(&Bench::new(&text));
        // Overlaps while both leases were valid, which no client can have caused.
        let broken = run["cells"].as_array().unwrap().iter().map(|cell| {
            let overlaps = &cell["violations"]["mutual-exclusion"]["within_lease"];
            (cell["strategy"].as_str().unwrap(), overlaps.as_u64().unwrap() > 0)
        });
        let expected = [("redlock", false), ("redlock-sketch", true), ("redlock-plain-del", true)];
        assert_eq!(broken.collect::<Vec<_>>(), expected, "{run:#}");
    }
}
