//! The administrative commands that faults send to a Redis server.

use anyhow::Result;

use crate::backends::redis::server::RedisServer;
use crate::backends::redis::statistics::is_other;

impl RedisServer {
    /// The number of keys on the server.
    pub async fn keys(&mut self) -> Result<u64> {
        self.ask(&["DBSIZE"]).await
    }

    /// Deletes all keys and returns their number.
    pub async fn flush(&mut self) -> Result<u64> {
        let (keys, ()) = self.ask_together(&[&["DBSIZE"], &["FLUSHALL"]]).await?;
        Ok(keys)
    }

    /// Flushes the script cache.
    pub async fn forget_scripts(&mut self) -> Result<()> {
        self.ask(&["SCRIPT", "FLUSH"]).await
    }

    /// Kills every `nth` client connection, except this one and the sentinels'. Returns the number
    /// killed.
    pub async fn break_connections(&mut self, nth: usize) -> Result<usize> {
        let me: u64 = self.ask(&["CLIENT", "ID"]).await?;
        let clients: String = self.ask(&["CLIENT", "LIST", "TYPE", "normal"]).await?;

        let is_target = |client: &&str| is_other(client, me) && !client.contains("name=sentinel-");
        let id = |client: &str| {
            client.split(' ').find_map(|it| it.strip_prefix("id=")).map(str::to_owned)
        };
        let chosen: Vec<String> =
            clients.lines().filter(is_target).filter_map(id).step_by(nth).collect();

        for client in &chosen {
            self.ask::<u64>(&["CLIENT", "KILL", "ID", client]).await?;
        }
        Ok(chosen.len())
    }
}
