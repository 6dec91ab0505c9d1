//! Migrates a Redis Cluster slot between masters step by step, as an operator would.

use anyhow::Result;

use crate::backends::redis::cluster::RedisCluster;

/// The number of keys listed per batch.
const BATCH_SIZE: &str = "100";

/// The timeout for migrating one key, in milliseconds.
const MIGRATE_TIMEOUT_MS: &str = "5000";

/// A slot migration.
#[derive(Debug, Clone, Copy)]
pub struct SlotMigration {
    /// The slot number.
    pub slot: u16,
    /// The index of the source master.
    pub from: usize,
    /// The index of the target master.
    pub to: usize,
}

impl SlotMigration {
    /// Starts the migration: the target accepts the slot's keys, and the source redirects clients
    /// there for keys it lacks.
    pub async fn begin(self, cluster: &mut RedisCluster) -> Result<()> {
        let from = node_id(cluster, self.from).await?;
        let to = node_id(cluster, self.to).await?;
        self.set(cluster, self.to, &["IMPORTING", &from]).await?;
        self.set(cluster, self.from, &["MIGRATING", &to]).await
    }

    /// Moves one key atomically, and returns whether it still existed.
    pub async fn carry(self, cluster: &mut RedisCluster, key: &str) -> Result<bool> {
        let port = cluster.parts()[self.to].master().port()?.to_string();
        let command = ["MIGRATE", "127.0.0.1", &port, key, "0", MIGRATE_TIMEOUT_MS];
        let answer: String = cluster.parts()[self.from].master().server.ask(&command).await?;
        Ok(answer != "NOKEY")
    }

    /// Moves the remaining keys and announces the slot's new owner to all masters.
    pub async fn finish(self, cluster: &mut RedisCluster) -> Result<()> {
        let slot = self.slot.to_string();
        loop {
            let command = ["CLUSTER", "GETKEYSINSLOT", &slot, BATCH_SIZE];
            let master = cluster.parts()[self.from].master();
            let keys: Vec<String> = master.server.ask(&command).await?;
            if keys.is_empty() {
                break;
            }
            for key in keys {
                self.carry(cluster, &key).await?;
            }
        }

        let to = node_id(cluster, self.to).await?;
        // Tell the new owner first, or the slot would briefly have no owner.
        let others = (0..cluster.parts().len()).filter(|index| *index != self.to);
        for index in std::iter::once(self.to).chain(others) {
            self.set(cluster, index, &["NODE", &to]).await?;
        }
        Ok(())
    }

    async fn set(self, cluster: &mut RedisCluster, index: usize, to: &[&str]) -> Result<()> {
        let slot = self.slot.to_string();
        let command = [&["CLUSTER", "SETSLOT", &slot], to].concat();
        cluster.parts()[index].master().server.ask(&command).await
    }
}

/// The node id of the master at `index`.
async fn node_id(cluster: &mut RedisCluster, index: usize) -> Result<String> {
    cluster.parts()[index].master().server.ask(&["CLUSTER", "MYID"]).await
}
