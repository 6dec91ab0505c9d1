//! The commands that client libraries send besides those of their locks. The tests in
//! `runs::drivers::acl` check this list against the server's ACL log.

use strategies::program::{Driver, Package, series};
use strategies::strategy::BackendKind::{self, RedisCluster, RedisReplicated};

use super::Permissions;

impl Permissions {
    /// Adds what `driver` needs on `kind`. `run_keys` is the pattern of the run's keys.
    pub(super) fn add_driver(&mut self, driver: &Driver, kind: BackendKind, run_keys: &str) {
        match driver.package() {
            Some((Package::Redisson, version)) => self.add_redisson(version, kind, run_keys),
            Some((Package::RedisPy, _)) => {
                if kind == RedisCluster {
                    self.commands.push("COMMAND");
                }
                self.sentinel.push("SENTINEL|MASTERS");
                self.sends_setinfo = true;
            }
            Some((Package::Redsync, _)) => self.sends_setinfo = true,
            Some((Package::Spring, _)) => {
                // Which of these it sends depends on its release and lock type.
                self.unchecked.extend(["DEL", "SUBSCRIBE", "UNSUBSCRIBE", "PUNSUBSCRIBE"]);
                self.since.insert(("8.4", "+delex"));
                if kind == RedisCluster {
                    self.commands.push("CLUSTER|NODES");
                    self.unchecked.extend(["CLUSTER|MYID", "CLIENT|SETNAME"]);
                }
                self.sends_setinfo = true;
            }
            Some((Package::Redlock | Package::RedisSemaphore, _)) => {
                self.unchecked.push("INFO");
                if kind == RedisCluster {
                    self.unchecked.extend(["CLUSTER|INFO", "CLIENT|SETNAME"]);
                }
                self.sentinel.push("SENTINEL|SENTINELS");
                self.sends_setinfo = true;
            }
            _ => self.incomplete = true,
        }
    }

    fn add_redisson(&mut self, version: &str, kind: BackendKind, run_keys: &str) {
        // Releases up to 3.37 always send `EVAL`. Newer ones cache scripts and need it only if
        // their configuration turns caching off, so there it is granted but not required.
        if series(version) <= (3, 37) {
            self.commands.push("EVAL");
        }
        self.unchecked.extend(["EVAL", "EXISTS", "CLIENT|SETNAME"]);

        // The keys of its scripts differ between releases, but are all named after the lock.
        let tagged =
            if run_keys.contains('{') { run_keys.to_owned() } else { format!("{{{run_keys}") };
        self.keys.extend([format!("redisson_*:{tagged}"), tagged]);

        self.sentinel.extend(["SENTINEL|SENTINELS", "SENTINEL|SLAVES", "CLIENT|SETNAME"]);
        if kind == RedisCluster {
            self.commands.push("CLUSTER|NODES");
            self.unchecked.extend(["READONLY", "PUBSUB|NUMPAT"]);
            // Some releases detect sharded pub/sub by publishing to the empty channel.
            let sharded = "+spublish +ssubscribe +sunsubscribe +pubsub|shardnumsub &";
            self.since.insert(("7.0", sharded));
        } else {
            // Redisson 4 detects a Cluster behind a proxy by reading these two keys.
            self.since.insert(("7.0", "(~test1 ~test2 +eval +get)"));
        }
        if matches!(kind, RedisCluster | RedisReplicated) {
            self.since.insert(("7.2", "+waitaof"));
        }
    }
}
