//! What the controller samples of clients and servers, and saves in `samples.json`.

use std::collections::BTreeMap;
use std::fs;

use history::instruments::samples::{Owner, SAMPLES_FILE, Samples};
use itertools::Itertools as _;
use test_servers::RedisServer;

use crate::support::single::run;
use crate::support::{Bench, files};

/// The samples of all trials of the latest run.
fn samples(bench: &Bench) -> Vec<Samples> {
    let saved = files(&bench.latest()).into_iter().filter(|it| it.ends_with(SAMPLES_FILE));
    saved.map(|file| serde_json::from_slice(&fs::read(file).unwrap()).unwrap()).collect()
}

#[test]
fn every_backend_is_sampled() {
    let (bench, _) = run(
        0,
        &[
            "strategies: [redis-lua, redlock: { node-timeout: 5s }, \
             redis-set-nx: { backend: redis-cluster }, redisson-lock: { backend: redis-replicated }, \
             zookeeper-mutex, etcd-mutex, mysql-get-lock, postgres-advisory-lock]",
            "backends: { zookeeper: { managed: { nodes: 1 } }, etcd: { managed: { nodes: 1 } } }",
            "load: [constant: { rate: 20/s }]",
            "lock: { lease: 30s }",
            "server-warmup: 0s",
            "measure: 3s",
            "gates: []",
        ],
    );

    let all = samples(&bench).into_iter().flat_map(|trial| trial.series);
    let of_servers = all.filter(|it| it.owner == Owner::Server && it.name != "witness");
    let mut quantities = BTreeMap::<_, Vec<_>>::new();
    // A busy host may miss some of the samples. A series exists once it has one, at any time.
    for series in of_servers {
        assert!(series.samples.len() <= 3, "{series:?}");
        quantities.entry(series.name).or_default().push(series.quantity);
    }

    let during = samples(&bench).into_iter().flat_map(|trial| trial.series);
    assert!(during.filter(|it| it.owner == Owner::Server).any(|it| !it.samples.is_empty()));

    let listed = quantities.into_iter().map(|(backend, all)| {
        format!("{backend}: {:?}", all.into_iter().sorted().dedup().format(" "))
    });
    assert_eq!(
        listed.collect_vec(),
        [
            "etcd: Memory Descriptors Keys Watches CpuTime",
            "mysql: Memory Connections CpuTime",
            "postgres: Memory Connections CpuTime",
            "redis: Memory Connections Keys Subscriptions CpuTime",
            "redis-cluster: Memory Connections Keys Subscriptions CpuTime",
            "redis-quorum: Memory Connections Keys Subscriptions CpuTime",
            "redis-replicated: Memory Connections Keys Subscriptions CpuTime",
            "zookeeper: Memory Connections Znodes Watches CpuTime",
        ]
    );
}

#[test]
fn an_external_server_that_refuses_samples_fails_only_a_gate_on_growth() {
    let server = RedisServer::start(&[]);
    server.ask::<()>(&["ACL", "SETUSER", "default", "-info"]);
    let backends =
        format!("backends: {{ redis: {{ address: '{}', disposable: true }} }}", server.url());

    let (bench, _) = run(0, &[&backends, "measure: 1s", "gates: []"]);
    let mut series = samples(&bench).into_iter().flat_map(|trial| trial.series);
    assert!(series.all(|it| it.name != "redis"));

    let (bench, _) = run(1, &[&backends, "measure: 1s", "gates: [growth.connections < 1]"]);
    assert_eq!(bench.run_json()["gates"][0]["outcome"], "no-data");
}
