//! Fixtures for this crate's tests: real servers, and helpers that open catalogue entries on them.

pub(crate) mod redisson;
pub(crate) mod snapshot;

use std::cell::{Cell, OnceCell};
use std::future::Future;
use std::rc::Rc;
use std::time::{Duration, Instant};

use serde_json::Value;
use strategies::lock::{
    AcquireRequest, Acquisition, Lease, LeasePolicy, LockClient, LockError, LockInstance, Mode,
};
use strategies::probe::{Probe, Silent};
use strategies::strategy::{BackendKind, Endpoints, Entry, InstanceSetup, ServerAddress};
use tempfile::TempDir;
use test_servers::{
    EtcdCluster, MySqlServer, PostgresServer, RedisServer, ReplicatedRedis, ZooKeeperEnsemble,
    mysql_database, unique_name,
};
use tokio::runtime::LocalOptions;

/// Longer than any step takes on a busy machine, but shorter than the one-minute leases that no
/// test should wait out.
pub(crate) const DEADLINE: Duration = Duration::from_secs(45);

/// The address of `server`.
pub(crate) fn address(server: &RedisServer) -> ServerAddress {
    ServerAddress::new(server.url())
}

/// Endpoints for the ZooKeeper connect string `servers`.
pub(crate) fn zookeeper(servers: &str) -> Endpoints {
    Endpoints::of_service(BackendKind::ZooKeeper, format!("zookeeper://{servers}"))
}

/// Endpoints for an etcd cluster.
pub(crate) fn etcd(cluster: &EtcdCluster) -> Endpoints {
    Endpoints::of_service(BackendKind::Etcd, cluster.url())
}

/// Endpoints for a PostgreSQL database.
pub(crate) fn postgres(url: &str) -> Endpoints {
    Endpoints::of_service(BackendKind::Postgres, url)
}

/// The keys of the advisory locks held in a database.
pub(crate) fn locked_numbers(server: &PostgresServer, database: &str) -> Vec<String> {
    let locked = "SELECT (classid::bigint << 32) | objid::bigint FROM pg_locks WHERE locktype = 'advisory'
        AND granted AND database = (SELECT oid FROM pg_database WHERE datname = current_database())";
    server.ask(database, locked)
}

/// The servers of one test, covering every catalogue entry.
pub(crate) struct World {
    pub(crate) server: RedisServer,
    /// The independent Redis servers of quorum locks, started on first use.
    nodes: OnceCell<Vec<RedisServer>>,
    /// A Redis master with one replica, started on first use.
    replicated: OnceCell<ReplicatedRedis>,
    pub(crate) folder: TempDir,
    /// This test's chroot on the shared ZooKeeper, created on first use.
    chroot: OnceCell<String>,
    /// An etcd cluster of one member, started on first use.
    etcd: OnceCell<EtcdCluster>,
    /// This test's database on the shared PostgreSQL, created on first use.
    database: OnceCell<String>,
    /// This test's database on the shared MySQL, created on first use. The names of `GET_LOCK` are
    /// not part of a database, so no two tests may lock the same key.
    mysql: OnceCell<MySqlServer>,
    /// The number of instances opened so far, which gives each a distinct identity.
    opened: Cell<u32>,
}

impl World {
    pub(crate) fn new() -> Self {
        Self {
            server: RedisServer::start(&[]),
            nodes: OnceCell::new(),
            replicated: OnceCell::new(),
            folder: tempfile::tempdir().unwrap(),
            chroot: OnceCell::new(),
            etcd: OnceCell::new(),
            database: OnceCell::new(),
            mysql: OnceCell::new(),
            opened: Cell::new(0),
        }
    }

    fn chroot(&self) -> &str {
        self.chroot.get_or_init(|| {
            let chroot = format!("/{}", unique_name("world"));
            ZooKeeperEnsemble::shared().create(&chroot);
            chroot
        })
    }

    fn database(&self) -> &str {
        self.database.get_or_init(|| {
            let name = unique_name("world");
            PostgresServer::shared().ask("postgres", &format!("CREATE DATABASE {name}"));
            name
        })
    }

    fn etcd(&self) -> &EtcdCluster {
        self.etcd.get_or_init(|| EtcdCluster::start(1))
    }

    pub(crate) fn mysql(&self) -> &MySqlServer {
        self.mysql.get_or_init(mysql_database)
    }

    /// Runs `statement` in the database of `entry`. Returns no rows if `entry` uses no SQL
    /// database.
    pub(crate) fn sql(&self, entry: &Entry, statement: &str) -> Vec<String> {
        match entry.needs {
            [BackendKind::MySql] => self.mysql().ask(statement),
            [BackendKind::Postgres] => PostgresServer::shared().ask(self.database(), statement),
            _ => Vec::new(),
        }
    }

    fn tables(&self, entry: &Entry) -> Vec<String> {
        let schema = if entry.needs == [BackendKind::MySql] { "DATABASE()" } else { "'public'" };
        let all = "SELECT table_name FROM information_schema.tables";
        self.sql(entry, &format!("{all} WHERE table_schema = {schema}"))
    }

    /// The Redis servers on which `entry` keeps its locks, if it is on Redis.
    pub(crate) fn servers(&self, entry: &Entry) -> Vec<&RedisServer> {
        if entry.needs.contains(&BackendKind::RedisQuorum) {
            self.nodes.get_or_init(|| RedisServer::start_several(3)).iter().collect()
        } else if entry.needs.contains(&BackendKind::RedisReplicated) {
            vec![&self.replicated.get_or_init(|| ReplicatedRedis::start(1)).master]
        } else {
            vec![&self.server]
        }
    }

    pub(crate) fn endpoints(&self, entry: &Entry) -> Endpoints {
        let others = if entry.needs.contains(&BackendKind::ZooKeeper) {
            let servers = ZooKeeperEnsemble::shared().connect_string();
            zookeeper(&format!("{servers}{}", self.chroot()))
        } else if entry.needs.contains(&BackendKind::Etcd) {
            etcd(self.etcd())
        } else if entry.needs.contains(&BackendKind::Postgres) {
            postgres(&PostgresServer::shared().url(self.database()))
        } else if entry.needs == [BackendKind::MySql] {
            Endpoints::of_service(BackendKind::MySql, self.mysql().url())
        } else {
            Endpoints::default()
        };
        let redis = self.servers(entry).into_iter().next().map(address);
        let replicated = self.replicated.get().filter(|_| {
            // Locks that wait for replicas find the master by its role.
            entry.needs.contains(&BackendKind::RedisReplicated)
        });
        Endpoints {
            redis: replicated.map(|it| ServerAddress::new(it.url())).or(redis),
            redis_quorum: self.servers(entry).into_iter().map(address).collect(),
            witness: Some(address(&self.server)),
            folder: Some(self.folder.path().to_owned()),
            ..others
        }
    }

    /// The names of all objects on the servers of `entry`.
    pub(crate) fn names(&self, entry: &Entry) -> Vec<String> {
        if entry.needs.contains(&BackendKind::ZooKeeper) {
            let nodes = ZooKeeperEnsemble::shared().tree(self.chroot());
            return nodes.iter().map(|node| node[self.chroot().len()..].to_owned()).collect();
        }
        if entry.needs.contains(&BackendKind::Etcd) {
            return self.etcd().keys().into_iter().map(|(key, _)| key).collect();
        }
        if entry.needs.contains(&BackendKind::Postgres) {
            let numbers = locked_numbers(PostgresServer::shared(), self.database());
            return [numbers, self.tables(entry)].concat();
        }
        if entry.needs == [BackendKind::MySql] {
            return [self.mysql().named_locks(), self.tables(entry)].concat();
        }
        self.servers(entry).into_iter().flat_map(RedisServer::keys).collect()
    }

    /// Deletes all objects on the servers of `entry`.
    pub(crate) fn clear(&self, entry: &Entry) {
        if entry.needs.contains(&BackendKind::ZooKeeper) {
            let nodes = ZooKeeperEnsemble::shared().tree(self.chroot());
            nodes.iter().rev().for_each(|node| ZooKeeperEnsemble::shared().delete(node));
        }
        if entry.needs.contains(&BackendKind::Etcd) {
            self.etcd().clear();
        }
        for table in self.tables(entry) {
            self.sql(entry, &format!("DROP TABLE {table}"));
        }
        for server in self.servers(entry) {
            server.ask::<()>(&["FLUSHALL"]);
        }
    }

    /// A new instance of `entry`.
    pub(crate) async fn instance(
        &self,
        entry: &Entry,
        options: &Value,
        probe: Rc<dyn Probe>,
    ) -> Box<dyn LockInstance> {
        self.opened.set(self.opened.get() + 1);
        open(entry, options, self.endpoints(entry), &format!("i{}", self.opened.get()), probe)
            .await
            .unwrap()
    }

    /// One worker in a new instance of `entry`, with generous timeouts.
    pub(crate) async fn client(&self, entry: &Entry) -> Box<dyn LockClient> {
        self.client_with(entry, &generous_options(entry), Rc::new(Silent)).await
    }

    pub(crate) async fn client_with(
        &self,
        entry: &Entry,
        options: &Value,
        probe: Rc<dyn Probe>,
    ) -> Box<dyn LockClient> {
        self.instance(entry, options, probe).await.client(7).await.unwrap()
    }
}

/// The default options of `entry`, with timeouts long enough for a busy machine.
pub(crate) fn generous_options(entry: &Entry) -> Value {
    let mut options = (entry.build)(&Value::Null).unwrap().options();
    for (name, patience) in [
        ("node-timeout", "20s"),
        ("response-timeout", "20s"),
        ("connect-timeout", "20s"),
        ("replicas-timeout", "10s"),
    ] {
        if let Some(option) = options.get_mut(name) {
            *option = patience.into();
        }
    }
    options
}

pub(crate) async fn open(
    entry: &Entry,
    options: &Value,
    endpoints: Endpoints,
    identity: &str,
    probe: Rc<dyn Probe>,
) -> Result<Box<dyn LockInstance>, LockError> {
    let strategy = (entry.build)(options).unwrap();
    let setup = InstanceSetup { endpoints, identity: identity.into(), workers: 8, seed: 42 };
    strategy.open(&setup, probe).await
}

pub(crate) fn entry(name: &str) -> &'static Entry {
    strategies::catalog::find(name).unwrap()
}

/// An exclusive request with a fixed lease; times in milliseconds.
pub(crate) fn request(key: &str, patience: u64, lease: u64) -> AcquireRequest {
    AcquireRequest {
        key: key.into(),
        mode: Mode::Exclusive,
        patience: Duration::from_millis(patience),
        lease: LeasePolicy::Fixed(Duration::from_millis(lease)),
    }
}

pub(crate) fn granted(answer: Result<Acquisition, LockError>) -> Lease {
    match answer {
        Ok(Acquisition::Granted(lease)) => lease,
        other => panic!("expected a grant, got {other:?}"),
    }
}

pub(crate) fn is_denied(answer: &Result<Acquisition, LockError>) -> bool {
    matches!(answer, Ok(Acquisition::Denied))
}

/// Waits until `condition` holds, and panics at the deadline.
pub(crate) async fn until(what: &str, mut condition: impl FnMut() -> bool) {
    let began = Instant::now();
    while !condition() {
        assert!(began.elapsed() < DEADLINE, "timed out waiting until {what}");
        tokio::time::sleep(Duration::from_millis(2)).await;
    }
}

/// Runs on a current-thread runtime where local tasks can be spawned, as every instance does.
pub(crate) fn block_on<F: Future>(future: F) -> F::Output {
    let mut builder = tokio::runtime::Builder::new_current_thread();
    builder.enable_all().build_local(LocalOptions::default()).unwrap().block_on(future)
}
