//! `plan --acl` is enough for the libraries: with exactly those rules, no server denies anything.

use redis::Value;
use test_servers::{
    ClusteredRedis, Daemon, RedisServer, ReplicatedRedis, ZooKeeperEnsemble, ask, eventually,
    try_ask,
};

use super::{cached, cells, exits};
use crate::support::Bench;
use crate::support::single::scenario;

const LOGIN: &str = "username: app, password: secret";
/// Holds outlast the renewal interval, and there are waiters.
const EXCLUSIVE: &str = "lock-only: { keys: 1, hold: 600ms }";
const SHARED: &str = "read-mostly: { reads: 0.5, work: 600ms }";
const PERMITS: &str = "concurrency-limit: { limit: 1, work: 20ms }";
const RENEWED: &str = "{ renewed: 1500ms }";

fn bench(strategies: &str, (workload, lease): (&str, &str), backend: &str) -> Bench {
    cached(&scenario(&[
        &format!("strategies: [{strategies}]"),
        &format!("workloads: [{workload}]"),
        &format!("backends: {{ {backend} }}"),
        &format!("lock: {{ lease: {lease}, acquire-timeout: 10s }}"),
        "clients: { agents: 1, instances: 1, workers: 3 }",
        "measure: 4s",
        "gates: []",
    ]))
}

fn assert_acquires(bench: &Bench) {
    for cell in cells(bench, 0) {
        assert!(cell["outcomes"]["granted"].as_u64() > Some(0), "{cell}");
    }
}

struct Deployment {
    kind: &'static str,
    settings: String,
    servers: Vec<RedisServer>,
    sentinels: Vec<Daemon>,
}

impl Deployment {
    fn single() -> Self {
        let servers = RedisServer::start_several(1);
        let settings = format!("{{ address: '{}/2', {LOGIN} }}", servers[0].url());
        Self { kind: "redis", settings, servers, sentinels: Vec::new() }
    }

    fn quorum() -> Self {
        let servers = RedisServer::start_several(3);
        let urls: Vec<_> = servers.iter().map(|it| it.url_as("app:secret")).collect();
        Self { kind: "redis-quorum", settings: format!("{urls:?}"), servers, sentinels: Vec::new() }
    }

    fn cluster() -> Self {
        let ClusteredRedis { first, second } = ClusteredRedis::start();
        first.ask::<()>(&["CONFIG", "SET", "repl-diskless-sync-delay", "0"]);
        second.ask::<()>(&["CLUSTER", "REPLICATE", &first.ask::<String>(&["CLUSTER", "MYID"])]);
        eventually("the replica is known and in sync", || {
            first.ask::<String>(&["CLUSTER", "NODES"]).contains("slave")
                && second.ask::<String>(&["INFO"]).contains("master_link_status:up")
        });
        let settings = format!("{{ address: '{}', {LOGIN} }}", first.url());
        Self {
            kind: "redis-cluster",
            settings,
            servers: vec![first, second],
            sentinels: Vec::new(),
        }
    }

    /// Redisson insists on two Sentinels.
    fn sentinel() -> Self {
        let ReplicatedRedis { master, replicas: mut servers } = ReplicatedRedis::start(1);
        let config = format!(
            "bind 127.0.0.1\nport PORT\nsentinel monitor shop 127.0.0.1 {} 2",
            master.port()
        );
        let sentinels =
            Vec::from([(); 2].map(|()| Daemon::start("redis-server config --sentinel", &config)));
        eventually("the Sentinels know each other and the replica", || {
            sentinels
                .iter()
                .all(|it| ask::<String>(&url(it), &["INFO"]).contains("slaves=1,sentinels=2"))
        });
        let urls: Vec<_> =
            sentinels.iter().map(|it| format!("watch:secret@127.0.0.1:{}", it.port)).collect();
        let settings = format!("{{ sentinels: {urls:?}, master: shop, {LOGIN} }}");
        servers.push(master);
        Self { kind: "redis-replicated", settings, servers, sentinels }
    }

    /// Applies the printed rules, runs `strategies` (with `BACKEND` replaced), and reads every ACL log.
    fn denies_nothing(&self, strategies: &str, load: (&str, &str)) {
        let strategies = strategies.replace("BACKEND", &format!("backend: {}", self.kind));
        let bench = bench(&strategies, load, &format!("{}: {}", self.kind, self.settings));
        let printed = exits(&bench, 0, "plan scenario.yaml --acl");
        // The controller's optional commands, which do not depend on the library.
        let optional = printed
            .stderr
            .split(' ')
            .skip_while(|it| *it != "optional:")
            .filter(|it| it.starts_with('+'));
        let optional = format!("ACL SETUSER app {}", optional.collect::<Vec<_>>().join(" "));
        let servers: Vec<_> = self.servers.iter().map(RedisServer::url).collect();
        let sentinels: Vec<_> = self.sentinels.iter().map(url).collect();
        for server in &servers {
            apply(server, printed.stdout.lines().chain([&*optional]));
        }
        for sentinel in &sentinels {
            apply(
                sentinel,
                printed.stderr.lines().filter_map(|it| Some(&it[it.find("ACL SETUSER watch")?..])),
            );
        }
        assert_acquires(&bench);
        for server in servers.iter().chain(&sentinels) {
            let log: Vec<Value> = ask(server, &["ACL", "LOG"]);
            assert!(log.is_empty(), "{strategies}: {log:?}");
        }
    }
}

fn url(sentinel: &Daemon) -> String {
    format!("redis://127.0.0.1:{}", sentinel.port)
}

fn apply<'a>(server: &str, rules: impl Iterator<Item = &'a str>) {
    for rule in rules.map(|it| it.replace("PASSWORD", "secret")) {
        let applied = try_ask::<()>(server, &rule.split(' ').collect::<Vec<_>>());
        // Only the base rule must succeed: an old server may not know the commands in the others.
        assert!(applied.is_ok() || !rule.contains(" reset "), "{rule}: {applied:?}");
    }
}

#[test]
fn acl_suffices_for_two_libraries_on_a_cluster() {
    let libraries = "java-redisson: { BACKEND }, python-redis: { BACKEND, version: 5.2.1 }";
    Deployment::cluster().denies_nothing(libraries, ("lock-only: { hold: 1ms }", "20s"));
}

fn every_library_on(deployment: &Deployment) {
    for version in ["5.2.1", "8.2.1"] {
        let library = format!("python-redis: {{ BACKEND, version: {version} }}");
        deployment.denies_nothing(&library, (EXCLUSIVE, "20s"));
    }

    for library in [
        "java-spring: { BACKEND }",
        "java-spring: { BACKEND, kind: pub-sub }",
        "java-spring: { BACKEND, kind: pub-sub, version: 6.4.0 }",
        "node-redlock: { BACKEND }",
        "node-redis-semaphore: { BACKEND }",
    ] {
        deployment.denies_nothing(library, (EXCLUSIVE, RENEWED));
    }
    deployment
        .denies_nothing("node-redis-semaphore: { BACKEND, kind: semaphore }", (PERMITS, RENEWED));

    for version in ["3.23.5", "3.45.1", "4.8.0"] {
        for (kind, load) in [
            ("lock", (EXCLUSIVE, RENEWED)),
            ("fair", (EXCLUSIVE, RENEWED)),
            ("fenced", (EXCLUSIVE, RENEWED)),
            ("read-write", (SHARED, RENEWED)),
            ("semaphore", (PERMITS, "20s")),
        ] {
            let library = format!("java-redisson: {{ BACKEND, version: {version}, kind: {kind} }}");
            deployment.denies_nothing(&library, load);
        }
    }

    // The native locks pass the same keys to their scripts.
    deployment.denies_nothing("redisson-fair-lock: { BACKEND }", (EXCLUSIVE, RENEWED));
    deployment.denies_nothing("redisson-read-write-lock: { BACKEND }", (SHARED, RENEWED));
}

mod slow {
    use super::*;

    #[test]
    fn acl_suffices_for_every_library_on_one_server() {
        every_library_on(&Deployment::single());
    }

    #[test]
    fn acl_suffices_for_every_library_on_sentinel() {
        every_library_on(&Deployment::sentinel());
    }

    #[test]
    fn acl_suffices_for_every_library_on_a_cluster() {
        every_library_on(&Deployment::cluster());
    }

    #[test]
    fn acl_suffices_for_every_library_on_a_quorum() {
        let libraries = "go-redsync, node-redlock, node-redis-semaphore: { kind: redlock, backend: redis-quorum }";
        Deployment::quorum().denies_nothing(libraries, (EXCLUSIVE, RENEWED));
    }

    #[test]
    fn acl_suffices_for_every_library_on_zookeeper() {
        let ensemble = ZooKeeperEnsemble::single();
        let backend =
            format!("zookeeper: 'lockbench:PASSWORD@{}/lockbench'", ensemble.connect_string());
        for (kind, workload) in
            [("mutex", EXCLUSIVE), ("read-write", SHARED), ("semaphore", PERMITS)]
        {
            let bench = bench(
                &format!("java-curator: {{ kind: {kind} }}"),
                (workload, "{ renewed: 20s }"),
                &backend,
            );
            ensemble.first().type_in(&exits(&bench, 0, "plan scenario.yaml --acl").stdout);
            assert_acquires(&bench);
            assert!(bench.run_json()["cells"][0]["errors"].as_object().unwrap().is_empty());
        }
    }
}
