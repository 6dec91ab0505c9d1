//! Restricts and restores the memory limit of a managed Redis server.

use std::collections::HashMap;

use anyhow::{Context, Result};
use redis::{RedisResult, Value};
use strategies::clock::Moment;

use crate::backends::redis::server::RedisServer;
use crate::backends::server_info::Info;

/// The key that tests whether writes succeed. It is deleted immediately after it is written.
const TEST_KEY: &str = "lockbench:memory";

/// A server's memory limit and eviction policy.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Memory {
    limit: String,
    policy: String,
}

impl Memory {
    /// A limit that rejects new writes and evicts nothing.
    pub fn none() -> Self {
        Self { limit: "1".to_owned(), policy: "noeviction".to_owned() }
    }

    /// The commands that apply these settings. The policy comes first, so that a lower limit does
    /// not evict keys under the old policy.
    fn settings(&self) -> [[&str; 4]; 2] {
        [
            ["CONFIG", "SET", "maxmemory-policy", &self.policy],
            ["CONFIG", "SET", "maxmemory", &self.limit],
        ]
    }
}

impl RedisServer {
    /// The current memory settings.
    pub async fn memory(&mut self) -> Result<Memory> {
        let mut settings: HashMap<String, String> =
            self.ask(&["CONFIG", "GET", "maxmemory*"]).await?;
        let mut take = |name: &str| settings.remove(name).with_context(|| format!("no {name}"));
        Ok(Memory { limit: take("maxmemory")?, policy: take("maxmemory-policy")? })
    }

    /// Applies the memory settings.
    pub async fn set_memory(&mut self, memory: &Memory) -> Result<()> {
        for setting in memory.settings() {
            self.ask::<()>(&setting).await?;
        }
        Ok(())
    }

    /// Evicts every key that `policy` allows. Returns the time of the request and the number
    /// evicted.
    pub async fn evict(&mut self, policy: &str) -> Result<(Moment, u64)> {
        let evicted = async |server: &mut Self| server.stat("stats", "evicted_keys").await;
        let original = self.memory().await?;
        let before = evicted(self).await?;
        let restricted = Memory { policy: policy.to_owned(), ..Memory::none() };

        // Send one batch, because a lock client's write that ran while the limit is lowered would
        // fail with OOM.
        let mut batch: Vec<&[&str]> = Vec::new();
        let restricted = restricted.settings();
        let original = original.settings();
        batch.extend(restricted.iter().map(<[&str; 4]>::as_slice));
        batch.push(&["PING"]);
        batch.extend(original.iter().rev().map(<[&str; 4]>::as_slice));

        let sent_at = Moment::now();
        self.ask_together::<()>(&batch).await?;
        Ok((sent_at, evicted(self).await?.saturating_sub(before)))
    }

    /// Whether a write succeeds now instead of failing with OOM.
    pub async fn takes_a_key(&mut self) -> Result<bool> {
        let answer: RedisResult<Value> = self.try_ask(&["SET", TEST_KEY, "1", "PX", "1000"]).await;
        match answer {
            Ok(_) => {
                self.ask::<()>(&["DEL", TEST_KEY]).await?;
                Ok(true)
            }
            Err(error) if error.code() == Some("OOM") => Ok(false),
            Err(error) => Err(error.into()),
        }
    }

    /// The number of commands rejected with OOM since startup.
    pub async fn refused_for_memory(&mut self) -> Result<u64> {
        let info: String = self.ask(&["INFO", "errorstats"]).await?;
        // `errorstat_OOM:count=3`; absent until the first such error.
        let count = info.lines().find_map(|line| line.strip_prefix("errorstat_OOM:count="));
        count.map_or(Ok(0), |count| count.trim().parse().context("errorstat_OOM"))
    }

    async fn stat(&mut self, section: &str, name: &str) -> Result<u64> {
        let info: String = self.ask(&["INFO", section]).await?;
        Info::parse(&info).count(name).with_context(|| format!("the server does not report {name}"))
    }
}
