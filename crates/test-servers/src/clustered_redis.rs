//! A private Redis Cluster for one test.

use crate::redis_server::RedisServer;
use crate::wait::eventually;

/// Two masters without replicas: the first has every slot until a test moves one. Killed when
/// dropped.
#[derive(Debug)]
pub struct ClusteredRedis {
    /// The master that starts with all slots.
    pub first: RedisServer,
    /// The master that starts with no slots.
    pub second: RedisServer,
}

impl ClusteredRedis {
    /// Starts both nodes and waits until the cluster is ready.
    pub fn start() -> Self {
        let start = RedisServer::start_in_cluster_mode;
        let all = Self { first: start(), second: start() };
        all.first.ask::<()>(&["CLUSTER", "SET-CONFIG-EPOCH", "1"]);
        all.second.ask::<()>(&["CLUSTER", "SET-CONFIG-EPOCH", "2"]);
        all.first.ask::<()>(&["CLUSTER", "ADDSLOTSRANGE", "0", "16383"]);
        let port = all.second.port().to_string();
        let others = all.second.bus_port();
        all.first.ask::<()>(&["CLUSTER", "MEET", "127.0.0.1", &port, &others]);
        for node in [&all.first, &all.second] {
            eventually("the Cluster serves", || {
                let info: String = node.ask(&["CLUSTER", "INFO"]);
                info.contains("cluster_state:ok") && info.contains("cluster_known_nodes:2")
            });
        }
        all
    }

    /// The cluster's URL.
    pub fn url(&self) -> String {
        format!("redis-cluster://127.0.0.1:{},127.0.0.1:{}", self.first.port(), self.second.port())
    }

    /// Starts migrating the slot of `key` to the second master, and moves the key if it exists.
    pub fn begin_to_move(&self, key: &str) {
        let slot = self.first.ask::<u16>(&["CLUSTER", "KEYSLOT", key]).to_string();
        let from = self.first.node();
        let to = self.second.node();
        self.second.ask::<()>(&["CLUSTER", "SETSLOT", &slot, "IMPORTING", &from]);
        self.first.ask::<()>(&["CLUSTER", "SETSLOT", &slot, "MIGRATING", &to]);
        let port = self.second.port().to_string();
        self.first.ask::<String>(&["MIGRATE", "127.0.0.1", &port, key, "0", "5000"]);
    }

    /// Completes the migration by assigning the slot of `key` to the second master.
    pub fn end_to_move(&self, key: &str) {
        let slot = self.first.ask::<u16>(&["CLUSTER", "KEYSLOT", key]).to_string();
        let to = self.second.node();
        for node in [&self.second, &self.first] {
            node.ask::<()>(&["CLUSTER", "SETSLOT", &slot, "NODE", &to]);
        }
    }
}

impl RedisServer {
    /// Its node id.
    fn node(&self) -> String {
        self.ask(&["CLUSTER", "MYID"])
    }

    /// Its cluster bus port.
    fn bus_port(&self) -> String {
        let nodes: String = self.ask(&["CLUSTER", "NODES"]);
        let myself = nodes.split(' ').nth(1).and_then(|at| at.split_once('@')).unwrap();
        myself.1.split(',').next().unwrap().to_owned()
    }

    /// The number of error replies with the code `word`, such as `MOVED`.
    pub fn refusals(&self, word: &str) -> u64 {
        let info: String = self.ask(&["INFO", "errorstats"]);
        let found = info.lines().find_map(|line| {
            line.strip_prefix("errorstat_")?.strip_prefix(word)?.strip_prefix(":count=")
        });
        found.map_or(0, |count| count.trim().parse().unwrap())
    }
}
