//! The commands that client libraries send besides those of their locks. The tests in
//! `runs::drivers::acl` check this list against the server's ACL log.

use strategies::program::{Library, Program};
use strategies::strategy::BackendKind::{self, RedisCluster, RedisReplicated};

use super::Permissions;

impl Permissions {
    /// Adds what the driver `program` needs on `kind`. `all` is the pattern of the run's keys.
    pub(super) fn add_driver(&mut self, program: &Program, kind: BackendKind, all: &str) {
        match program {
            Program::Library(Library::Redisson, version) => self.add_redisson(version, kind, all),
            Program::Library(Library::RedisPy, _) => {
                self.commands.extend((kind == RedisCluster).then_some("COMMAND"));
                self.sentinel.push("SENTINEL|MASTERS");
                self.sends_setinfo = true;
            }
            Program::Library(Library::Redsync, _) => self.sends_setinfo = true,
            Program::Library(Library::Curator, _) => {}
            Program::Command(..) => self.incomplete = true,
        }
    }

    fn add_redisson(&mut self, version: &str, kind: BackendKind, all: &str) {
        // Releases up to 3.37 always send `EVAL`. Newer ones cache scripts and need it only if
        // their configuration turns caching off, so there it is granted but not required.
        let mut numbers = version.split('.').map(|it| it.parse::<u32>().ok());
        let uncached = (numbers.next().flatten(), numbers.next().flatten()) <= (Some(3), Some(37));
        self.commands.extend(uncached.then_some("EVAL"));
        self.unchecked.extend(["EVAL", "EXISTS", "CLIENT|SETNAME"]);
        // The keys of its scripts differ between releases, but are all named after the lock.
        let tagged = if all.contains('{') { all.to_owned() } else { format!("{{{all}") };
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
