//! What the controller measures beside the load, and saves in `instruments.json`.

use std::fs;

use history::instruments::{INSTRUMENTS_FILE, Instruments};
use itertools::Itertools as _;
use test_servers::RedisServer;

use crate::support::single::run;
use crate::support::{Bench, files, json};

/// The instruments of all trials of the latest run, in the order of their folders.
fn instruments(bench: &Bench) -> Vec<Instruments> {
    let saved = files(&bench.latest()).into_iter().filter(|it| it.ends_with(INSTRUMENTS_FILE));
    saved.sorted().map(|file| serde_json::from_slice(&fs::read(file).unwrap()).unwrap()).collect()
}

#[test]
fn pings_take_the_route_of_the_clients_and_are_not_their_commands() {
    let (bench, _) = run(
        0,
        &[
            "strategies: [redlock: { node-timeout: 5s }]",
            "workloads: [seckill: { stock: 100000 }]",
            "clients: { instances: 1, workers: 1 }",
            "lock: { lease: 30s }",
            "network: { rtt: 20ms }",
            "operations: 10",
            "gates: []",
        ],
    );
    let [trial] = &instruments(&bench)[..] else { panic!("one trial") };
    assert_eq!(trial.servers.keys().collect_vec(), ["redis-quorum", "witness"]);

    let lock = &trial.servers["redis-quorum"];
    assert_eq!(
        lock.commands.as_ref().unwrap().keys().collect_vec(),
        ["DEL", "EVALSHA", "GET", "SET"]
    );
    assert!(lock.busiest_cpu_us > Some(0) && !lock.external, "{lock:?}");

    let nodes = trial.servers.values().flat_map(|server| &server.pings).collect_vec();
    assert_eq!(nodes.len(), 6);
    for node in nodes {
        for pings in [&node.idle_ns, &node.loaded_ns] {
            assert!(pings.iter().max() >= Some(&10_000_000), "{node:?}");
        }
    }
}

#[test]
fn a_sliced_trial_has_only_its_own_commands() {
    let (bench, _) = run(
        0,
        &["strategies: [redis-lua, redis-set-nx]", "trials: 3", "measure: 500ms", "gates: []"],
    );
    assert!(files(&bench.latest()).iter().any(|file| file.ends_with("slices.json")));

    let names = instruments(&bench).into_iter().map(|trial| {
        let redis = &trial.servers["redis"];
        assert_eq!(redis.pings.len(), 1);
        assert!(redis.pings[0].loaded_ns.len() <= 3, "{redis:?}");
        redis.commands.as_ref().unwrap().keys().join(" ")
    });
    assert_eq!(names.collect_vec(), [["DEL EVALSHA GET SET"; 3], ["DEL SET"; 3]].concat());
}

#[test]
fn an_external_server_is_measured_only_if_its_ceiling_leaves_room() {
    let server = RedisServer::start(&[]);
    for (ceiling, has_room) in [
        ("operations: 2000/s, connections: 20", true),
        ("operations: 90/s, connections: 20", false),
        ("operations: 2000/s, connections: 5", false),
    ] {
        let address = server.url();
        let (bench, cell) = run(
            0,
            &[
                &format!(
                    "backends: {{ redis: {{ address: '{address}', ceiling: {{ {ceiling} }} }} }}"
                ),
                "load: [constant: { rate: 10/s }]",
                "clients: { instances: 1, workers: 1 }",
                "lock: { acquire-timeout: 0ms }",
                "gates: []",
            ],
        );

        let redis = &instruments(&bench)[0].servers["redis"];
        let measured =
            [!redis.pings.is_empty(), redis.busiest_cpu_us.is_some(), redis.commands.is_some()];
        assert_eq!(measured, [has_room; 3], "{ceiling}: {redis:?}");
        assert!(redis.external && cell["cost"]["server_cpu_us_per_grant"].is_null(), "{cell}");
    }
}

#[test]
fn without_a_warm_up_the_counters_cover_the_first_acquisition() {
    let (bench, cell) = run(0, &["workloads: [lock-only: { pick: own, hold: 0ms }]", "gates: []"]);
    let saved = files(&bench.latest()).into_iter().find(|file| file.ends_with("trial.json"));
    let facts = json(&saved.unwrap());
    assert_eq!(facts["servers_seen"][0], facts["window_start"]);

    let [trial] = &instruments(&bench)[..] else { panic!("one trial") };
    let acquires = trial.servers["redis"].commands.as_ref().unwrap()["SET"];

    // An operation that is scheduled in the window may send its request after the last reading. One
    // that acquired within the window cannot.
    let by_second = cell["series"][0]["granted"].as_array().unwrap();
    let granted: u64 = by_second.iter().map(|count| count.as_u64().unwrap()).sum();
    assert!(granted > 0 && acquires >= granted, "{acquires} of {granted}");
}
