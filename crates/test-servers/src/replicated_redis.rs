//! A private Redis master with replicas for one test.

use crate::redis_server::RedisServer;
use crate::wait::eventually;

/// A master and its replicas; killed when dropped.
#[derive(Debug)]
pub struct ReplicatedRedis {
    /// The initial master.
    pub master: RedisServer,
    /// The initial replicas.
    pub replicas: Vec<RedisServer>,
}

impl ReplicatedRedis {
    /// Starts a master with `replicas` replicas, and waits until they are in sync.
    pub fn start(replicas: usize) -> Self {
        // By default, a master waits several seconds for more replicas before it syncs.
        let start = || RedisServer::start(&["--repl-diskless-sync-delay", "0"]);
        let all = Self { master: start(), replicas: (0..replicas).map(|_| start()).collect() };
        for replica in &all.replicas {
            replica.follow(&all.master);
        }
        all
    }

    /// The URL of all servers. Clients query their roles to find the master.
    pub fn url(&self) -> String {
        let servers = std::iter::once(&self.master).chain(&self.replicas);
        let servers: Vec<String> =
            servers.map(|server| format!("127.0.0.1:{}", server.port())).collect();
        format!("redis-replicated://{}", servers.join(","))
    }
}

impl RedisServer {
    /// Makes this server a replica of `master`, and waits until the master lists it as online.
    pub fn follow(&self, master: &Self) {
        self.ask::<()>(&["REPLICAOF", "127.0.0.1", &master.port().to_string()]);
        let online = format!("port={},state=online", self.port());
        eventually("a replica follows its master", || {
            master.ask::<String>(&["INFO", "replication"]).contains(&online)
        });
    }

    /// Promotes this server to master.
    pub fn lead(&self) {
        self.ask::<()>(&["REPLICAOF", "NO", "ONE"]);
    }
}
