//! A slot of a Redis Cluster on its way from one master to another, step by step as an operator moves it.

use anyhow::Result;

use crate::backends::redis::cluster::RedisCluster;

/// How many keys are looked for at once.
const AT_ONCE: &str = "100";

/// How long one key may take, milliseconds.
const KEY_WITHIN: &str = "5000";

/// A slot that is moved.
#[derive(Debug, Clone, Copy)]
pub struct SlotMigration {
    /// Its number.
    pub slot: u16,
    /// The place of the master that has it.
    pub from: usize,
    /// The place of the one that gets it.
    pub to: usize,
}

impl SlotMigration {
    /// Tells both masters: one takes its keys from now on, the other sends clients there for keys that it does not have.
    ///
    /// # Errors
    ///
    /// When one does not answer.
    pub async fn begin(self, cluster: &mut RedisCluster) -> Result<()> {
        let (from, to) = (name(cluster, self.from).await?, name(cluster, self.to).await?);
        self.set(cluster, self.to, &["IMPORTING", &from]).await?;
        self.set(cluster, self.from, &["MIGRATING", &to]).await
    }

    /// Moves one key in a single step; whether it was still there.
    ///
    /// # Errors
    ///
    /// When one of the masters does not answer.
    pub async fn carry(self, cluster: &mut RedisCluster, key: &str) -> Result<bool> {
        let port = cluster.parts()[self.to].master().port()?.to_string();
        let command = ["MIGRATE", "127.0.0.1", &port, key, "0", KEY_WITHIN];
        let answer: String = cluster.parts()[self.from].master().server.ask(&command).await?;
        Ok(answer != "NOKEY")
    }

    /// Moves what is left, and has all masters know who has the slot for good.
    ///
    /// # Errors
    ///
    /// When one does not answer.
    pub async fn finish(self, cluster: &mut RedisCluster) -> Result<()> {
        let slot = self.slot.to_string();
        loop {
            let command = ["CLUSTER", "GETKEYSINSLOT", &slot, AT_ONCE];
            let master = cluster.parts()[self.from].master();
            let keys: Vec<String> = master.server.ask(&command).await?;
            if keys.is_empty() {
                break;
            }
            for key in keys {
                self.carry(cluster, &key).await?;
            }
        }
        let to = name(cluster, self.to).await?;
        // First who has it: else nobody would for a moment.
        let others = (0..cluster.parts().len()).filter(|place| *place != self.to);
        for place in std::iter::once(self.to).chain(others) {
            self.set(cluster, place, &["NODE", &to]).await?;
        }
        Ok(())
    }

    async fn set(self, cluster: &mut RedisCluster, place: usize, to: &[&str]) -> Result<()> {
        let slot = self.slot.to_string();
        let command = [&["CLUSTER", "SETSLOT", &slot], to].concat();
        cluster.parts()[place].master().server.ask(&command).await
    }
}

/// What the others call the master at `place`.
async fn name(cluster: &mut RedisCluster, place: usize) -> Result<String> {
    cluster.parts()[place].master().server.ask(&["CLUSTER", "MYID"]).await
}
