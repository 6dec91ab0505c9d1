//! When a server is busy, out of connections or partly down, the error names the real cause.

use std::net::{TcpListener, TcpStream};

use strategies::catalog;
use strategies::probe::Silent;
use strategies::strategy::{BackendKind, Endpoints, InstanceSetup, ServerAddress};
use test_servers::{ClusteredRedis, PostgresServer, RedisServer, ZooKeeperEnsemble, eventually};

use super::{bench, diagnosed, exits, works};

fn clients(instances: u32, workers: u32) -> String {
    format!("clients: {{ instances: {instances}, workers: {workers} }}")
}

/// The first error of an agent that opens ten instances with one worker each, without a preflight.
pub(super) fn error_of_agent(strategy: &str, kind: BackendKind, address: &str) -> String {
    let mut endpoints = Endpoints::default();
    let address = ServerAddress::new(address);
    if kind == BackendKind::Redis {
        endpoints.redis = Some(address);
    } else {
        endpoints.services.insert(kind, address);
    }
    let setup = InstanceSetup { endpoints, identity: "a".into(), workers: 1, seed: 1 };
    let options = match kind {
        BackendKind::ZooKeeper => serde_json::json!({ "connection-timeout": "5s" }),
        _ => serde_json::json!({ "response-timeout": "20s" }),
    };
    let strategy = (catalog::find(strategy).unwrap().build)(&options).unwrap();
    let opening = async {
        let mut open = Vec::new();
        for _ in 0..10 {
            let instance = strategy.open(&setup, std::rc::Rc::new(Silent)).await?;
            open.push((instance.client(0).await?, instance));
        }
        Ok::<_, strategies::lock::LockError>(())
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    tokio::task::LocalSet::new().block_on(&runtime, opening).unwrap_err().to_string()
}

#[test]
fn busy_redis_is_diagnosed() {
    let redis = RedisServer::start(&["--lua-time-limit", "1"]);
    let mut script = redis::Client::open(redis.url()).unwrap().get_connection().unwrap();
    let blocking = redis::cmd("EVAL").arg("while true do end").arg(0).get_packed_command();
    script.send_packed_command(&blocking).unwrap();
    eventually("the script runs", || redis.try_ask::<()>(&["PING"]).is_err());
    for database in ["", "/2"] {
        diagnosed(
            &bench("redis-lua", &format!("redis: {}{database}", redis.url()), &[]),
            3,
            "(BUSY)",
        );
    }
}

#[test]
fn redis_client_limit_is_diagnosed() {
    let redis = RedisServer::start(&["--maxclients", "8"]);
    let backend = format!("redis: {{ address: '{}', disposable: true }}", redis.url());
    diagnosed(
        &bench("redis-lua", &backend, &[&clients(2, 4)]),
        3,
        "needs 9 connections, but maxclients allows 8",
    );
    let connect = |_| TcpStream::connect(("127.0.0.1", redis.port())).unwrap();
    let mut others: Vec<_> = (0..4).map(connect).collect();
    diagnosed(&bench("redis-lua", &backend, &[&clients(2, 3)]), 0, "maxclients leaves");
    assert!(error_of_agent("redis-lua", BackendKind::Redis, &redis.url()).contains("maxclients"));

    eventually("the server is full", || {
        others.push(connect(0));
        others.len() > 16 && redis.try_ask::<()>(&["PING"]).is_err()
    });
    for (strategy, backend) in [
        ("redis-lua", backend),
        ("redis-lua", format!("redis: {}", redis.url_as("app:hush"))),
        ("redis-lua: { backend: redis-cluster }", format!("redis-cluster: {}", redis.url())),
    ] {
        diagnosed(&bench(strategy, &backend, &[]), 3, "max number of clients reached");
    }
}

/// A connection with a session of up to a minute, unless the server closes it.
fn zookeeper_session(server: &str) -> Option<TcpStream> {
    use std::io::{Read as _, Write as _};
    let mut request = [0; 49];
    // Set the fields of the connect request: its length, the session timeout and the password
    // length.
    for (at, value) in [(0, 45_u32), (16, 60_000), (28, 16)] {
        request[at..at + 4].copy_from_slice(&value.to_be_bytes());
    }
    let mut stream = TcpStream::connect(server).ok()?;
    stream.write_all(&request).and_then(|()| stream.read_exact(&mut [0; 4])).ok()?;
    Some(stream)
}

#[test]
fn zookeeper_connection_limit_is_diagnosed() {
    let ensemble = ZooKeeperEnsemble::with_connection_limit(6);
    let address = format!("zookeeper://{}", ensemble.connect_string());
    let with =
        |count| bench("zookeeper-mutex", &format!("zookeeper: {address}"), &[&clients(count, 2)]);
    diagnosed(&with(2), 0, "ok");
    diagnosed(&with(7), 3, "raise maxClientCnxns");
    let error = error_of_agent("zookeeper-mutex", BackendKind::ZooKeeper, &address);
    assert!(
        error.contains("other sessions connected") && error.contains("maxClientCnxns"),
        "{error}"
    );
    let mut others = Vec::new();
    eventually("other sessions have taken every connection", || {
        others.extend(zookeeper_session(&ensemble.connect_string()));
        others.len() == 6
    });
    diagnosed(&with(2), 3, "connection limit (maxClientCnxns)");
}

#[test]
fn postgres_connection_limit_is_diagnosed() {
    let postgres = PostgresServer::start();
    let with = |options: &str, address: &str, workers| {
        let strategy = format!("postgres-advisory-lock: {{ {options} }}");
        bench(&strategy, &format!("postgres: {address}"), &[&clients(1, workers)])
    };
    let address = postgres.url("postgres");
    diagnosed(&with("", &address, 200), 3, "needs 201 connections, but max_connections allows 200");
    diagnosed(&with("level: transaction", &address, 200), 0, "max_connections leaves");

    postgres.ask("postgres", "CREATE ROLE few LOGIN CONNECTION LIMIT 5");
    let address = address.replace("lockbench@", "few@");
    diagnosed(&with("", &address, 5), 3, "CONNECTION LIMIT of the user allows 5");
    let error = error_of_agent("postgres-advisory-lock", BackendKind::Postgres, &address);
    assert!(error.contains("raise max_connections"), "{error}");
    postgres.ask("postgres", "ALTER ROLE few CONNECTION LIMIT 0");
    diagnosed(&with("", &address, 1), 3, "the server is full");
}

/// Accepts and closes each connection, like a forwarder whose server is down.
fn closing_port() -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    std::thread::spawn(move || listener.incoming().for_each(drop));
    port
}

#[test]
fn quorum_node_that_closes_connections_counts_as_down() {
    let nodes = RedisServer::start_several(2);
    let with = |last: &str| {
        let urls = [nodes[0].url(), nodes[1].url(), format!("{last}127.0.0.1:{}", closing_port())];
        bench("redlock: { node-timeout: 1s }", &format!("redis-quorum: {urls:?}"), &[])
    };
    assert!(exits(&with("redis://"), 0, "run scenario.yaml").contains("with a node down"));
    for last in ["redis://:hush@", "rediss://"] {
        diagnosed(&with(last), 0, "with a node down");
    }
}

#[test]
fn closed_connection_is_diagnosed_on_every_backend() {
    for (strategy, kind) in [
        ("zookeeper-mutex", "zookeeper"),
        ("etcd-mutex", "etcd"),
        ("postgres-advisory-lock", "postgres"),
    ] {
        let backend = format!("{kind}: 'u:hush@127.0.0.1:{}'", closing_port());
        diagnosed(&bench(strategy, &backend, &[]), 3, "closed the connection without a reply");
    }
}

#[test]
fn cluster_with_unknown_endpoints_works_and_missing_hostnames_are_diagnosed() {
    let cluster = ClusteredRedis::start();
    let prefer =
        |kind| cluster.first.ask::<()>(&["CONFIG", "SET", "cluster-preferred-endpoint-type", kind]);
    let bench = bench(
        "redis-lua: { backend: redis-cluster }, redisson-lock: { backend: redis-cluster }",
        &format!("redis-cluster: {}", cluster.first.url()),
        &[],
    );
    prefer("unknown-endpoint");
    works(&bench);
    prefer("hostname");
    diagnosed(&bench, 3, "cluster-announce-hostname");
}

#[test]
fn the_clients_of_cells_that_take_turns_count_together() {
    let redis = RedisServer::start(&["--maxclients", "26"]);
    let scenario = format!(
        "name: slices
strategies: [redis-lua]
workloads: [lock-only: {{ keys: 4, hold: 2ms }}]
clients: {{ instances: 2, workers: 8 }}
variants: {{ base: {{}}, candidate: {{ lock: {{ lease: 3s }} }} }}
backends: {{ redis: '{}' }}
measure: 600ms
controls: false
",
        redis.url()
    );
    let sliced = crate::support::Bench::new(&scenario);
    diagnosed(&sliced, 3, "needs 33 connections, but maxclients allows 26");
    diagnosed(&sliced, 3, "with `slices: false`");
    diagnosed(&crate::support::Bench::new(&(scenario + "slices: false")), 0, "redis");
}
