//! External Redis deployments: Sentinel, Cluster and a quorum of independent servers.

use nix::sys::signal::Signal;
use test_servers::{Daemon, RedisServer, ask, eventually, free_port, try_ask};

use super::{PASSWORD, bench, diagnosed, exits, works};
use crate::support::{Bench, lockbench};

const LOGIN: &str = "username: app, password: '${PW}'";
const KEYS: &str = "workloads: [lock-only: { keys: 8, hold: 5ms }]";

fn locks(kind: &str) -> String {
    format!("redis-lua: {{ backend: {kind} }}, redisson-lock: {{ backend: {kind} }}")
}

fn grant(bench: &Bench, servers: &[RedisServer]) {
    let acl = exits(bench, 0, "plan scenario.yaml --acl")
        .lines()
        .next()
        .unwrap()
        .replace("PASSWORD", PASSWORD);
    for server in servers {
        // The list of clients shows that Sentinels are the only other ones.
        server.ask::<()>(&acl.split(' ').chain(["+client|id", "+client|list"]).collect::<Vec<_>>());
    }
}

fn synced(replica: &RedisServer) {
    eventually("the replica is in sync", || {
        replica.ask::<String>(&["INFO"]).contains("master_link_status:up")
    });
}

/// Has `operator` promote the last of `servers` during a run, and then cleans up after a killed run.
fn fails_over_and_cleans(
    kind: &str,
    backend: &str,
    servers: &[RedisServer],
    operator: impl FnOnce(),
) {
    let strategy = format!("redis-lua: {{ backend: {kind} }}");
    let promoted = servers.last().unwrap();
    let start = |bench: &Bench| {
        eventually("the replica is empty", || promoted.keys().is_empty());
        let running = bench.start(lockbench().env("PW", PASSWORD), &[]).past_preflight();
        eventually("a lock is held", || {
            promoted.keys().iter().any(|key| !key.contains("preflight"))
        });
        running
    };

    let run = bench(&strategy, backend, &[KEYS, "measure: 10s", "gates: []"]);
    let running = start(&run);
    operator();
    promoted.forget_calls();
    let ended = running.ends();
    assert!(ended.code == Some(0) && ended.stdout.contains("had a failover"), "{ended:?}");
    assert!(promoted.calls_of("evalsha") > 0, "{}", promoted.calls());

    let run = bench(
        &strategy,
        backend,
        &[
            "workloads: [lock-only: { pick: own, hold: 50s, lease: 5m }]",
            "clients: { instances: 1, workers: 24 }",
            "measure: 60s",
        ],
    );
    let running = start(&run);
    let agents = running.agents();

    // Stop the agents first, or they could release their locks when the controller dies.
    for pid in &agents {
        nix::sys::signal::kill(nix::unistd::Pid::from_raw(pid.cast_signed()), Signal::SIGSTOP)
            .unwrap();
    }
    running.signal(Signal::SIGKILL);
    running.ends();
    eventually("the agents end", || !agents.iter().any(|pid| crate::support::alive(*pid)));

    assert_ne!(promoted.keys(), [] as [String; 0]);
    exits(&run, 0, "clean runs/latest");
    eventually("every key is gone", || servers.iter().all(|it| it.keys().is_empty()));
}

#[test]
fn sentinel_with_its_own_password_fails_over_and_is_cleaned() {
    let servers = [(); 2].map(|()| RedisServer::start(&["--repl-diskless-sync-delay", "0"]));
    servers[1].follow(&servers[0]);
    synced(&servers[1]);
    let sentinel = Daemon::start(
        "redis-server config --sentinel",
        &format!(
            "bind 127.0.0.1\nport PORT\nuser watch on >{PASSWORD} +sentinel|get-master-addr-by-name\nsentinel monitor shop 127.0.0.1 {} 1",
            servers[0].port()
        ),
    );

    let kind = "redis-replicated";
    let url = format!("redis://127.0.0.1:{}", sentinel.port);
    let [down, up] = [free_port(), sentinel.port]
        .map(|port| format!("'redis://watch:${{PW}}@127.0.0.1:{port}'"));
    let backend = format!("{kind}: {{ sentinels: [{down}, {up}], master: shop, {LOGIN} }}");
    let with = |backend: &str, more: &[&str]| bench(&locks(kind), backend, more);

    diagnosed(&with(&backend, &[]), 3, "the master rejected the login");
    grant(&with(&backend, &[]), &servers);
    works(&with(&backend, &[]));

    diagnosed(&with(&backend.replace("shop", "other"), &[]), 3, "no master named `other`");
    diagnosed(&with(&backend, &["faults: [none, failover]"]), 2, "needs a managed server");
    diagnosed(
        &with(
            &backend.replace("shop", "shop, ceiling: { operations: 9/s, connections: 999 }"),
            &[],
        ),
        2,
        "ceiling",
    );
    diagnosed(&bench("redis-lua", &format!("redis: {url}"), &[]), 3, "is a sentinel");

    fails_over_and_cleans(
        kind,
        &format!("{kind}: {{ sentinels: '{url}', master: shop, {LOGIN} }}"),
        &servers,
        || {
            eventually("the failover starts", || {
                try_ask::<()>(&url, &["SENTINEL", "FAILOVER", "shop"]).is_ok()
            });
            eventually("the replica is promoted", || {
                ask::<(String, u16)>(&url, &["SENTINEL", "GET-MASTER-ADDR-BY-NAME", "shop"]).1
                    == servers[1].port()
            });
            // Demote the old master now. Sentinel would only do so about ten seconds later.
            servers[0].ask::<()>(&["REPLICAOF", "127.0.0.1", &servers[1].port().to_string()]);
        },
    );
}

#[test]
fn cluster_from_one_seed() {
    let buses = [(); 3].map(|()| free_port().to_string());
    let servers = buses.each_ref().map(|bus| {
        RedisServer::start(&[
            "--cluster-enabled",
            "yes",
            "--cluster-port",
            bus,
            "--repl-diskless-sync-delay",
            "0",
        ])
    });

    let kind = "redis-cluster";
    let backend = format!("{kind}: {{ address: '{}', {LOGIN} }}", servers[0].url());
    let both = bench(&locks(kind), &backend, &[KEYS]);
    grant(&both, &servers);
    diagnosed(&both, 3, "not every slot");

    servers[0].ask::<()>(&["CLUSTER", "ADDSLOTSRANGE", "0", "12287"]);
    servers[1].ask::<()>(&["CLUSTER", "ADDSLOTSRANGE", "12288", "16383"]);
    for (one, other) in [(0, 1), (0, 2), (1, 2)] {
        servers[one].ask::<()>(&[
            "CLUSTER",
            "MEET",
            "127.0.0.1",
            &servers[other].port().to_string(),
            &buses[other],
        ]);
    }
    eventually("the Cluster is up", || {
        servers.iter().all(|it| it.ask::<String>(&["CLUSTER", "INFO"]).contains("state:ok"))
    });

    servers[2].ask::<()>(&[
        "CLUSTER",
        "REPLICATE",
        &servers[0].ask::<String>(&["CLUSTER", "MYID"]),
    ]);
    synced(&servers[2]);

    works(&both);
    fails_over_and_cleans(kind, &backend, &servers, || {
        servers[2].ask::<()>(&["CLUSTER", "FAILOVER", "TAKEOVER"]);
    });
}

#[test]
fn quorum_runs_with_a_minority_down_but_not_with_a_majority_down() {
    let mut nodes = RedisServer::start_several(3);
    let urls: Vec<_> = nodes.iter().map(RedisServer::url).collect();
    let bench = bench("redlock: { node-timeout: 1s }", &format!("redis-quorum: {urls:?}"), &[]);
    nodes[0].stop();
    assert!(exits(&bench, 0, "run scenario.yaml").contains("with a node down"));
    assert_eq!(bench.run_json()["cells"][0]["verdict"], "valid");
    nodes[2].stop();
    diagnosed(&bench, 3, "a majority of the quorum is down");
}
