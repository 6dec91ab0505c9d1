//! The memory that a Redis server of ours may use: taken away and given back.

use std::collections::HashMap;

use anyhow::{Context, Result};
use redis::{RedisResult, Value};
use strategies::clock::Moment;

use crate::backends::redis::server::RedisServer;
use crate::backends::server_info::Info;

/// A key of the controller's own, gone as soon as it was written.
const TRIAL_KEY: &str = "lockbench:memory";

/// How much memory a server may use, and what it does when that is used up.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Memory {
    limit: String,
    policy: String,
}

impl Memory {
    /// Nothing more is taken, and nothing thrown out.
    pub fn none() -> Self {
        Self { limit: "1".to_owned(), policy: "noeviction".to_owned() }
    }

    /// The commands that set it, in an order in which nothing is evicted that should stay.
    fn settings(&self) -> [[&str; 4]; 2] {
        [
            ["CONFIG", "SET", "maxmemory-policy", &self.policy],
            ["CONFIG", "SET", "maxmemory", &self.limit],
        ]
    }
}

impl RedisServer {
    /// What it may use now.
    pub async fn memory(&mut self) -> Result<Memory> {
        let mut settings: HashMap<String, String> =
            self.ask(&["CONFIG", "GET", "maxmemory*"]).await?;
        let mut take = |name: &str| settings.remove(name).with_context(|| format!("no {name}"));
        Ok(Memory { limit: take("maxmemory")?, policy: take("maxmemory-policy")? })
    }

    /// Sets what it may use.
    pub async fn set_memory(&mut self, memory: &Memory) -> Result<()> {
        for setting in memory.settings() {
            self.ask::<()>(&setting).await?;
        }
        Ok(())
    }

    /// Has it throw out what it may by `policy`; when it was told to, and how many keys that were.
    pub async fn evict(&mut self, policy: &str) -> Result<(Moment, u64)> {
        let evicted = async |server: &mut Self| server.stat("stats", "evicted_keys").await;
        let (usual, before) = (self.memory().await?, evicted(self).await?);
        let short = Memory { policy: policy.to_owned(), ..Memory::none() };
        // In one piece, so that no command of a caller comes in between: it would be refused.
        let mut piece: Vec<&[&str]> = Vec::new();
        let (short, usual) = (short.settings(), usual.settings());
        piece.extend(short.iter().map(<[&str; 4]>::as_slice));
        piece.push(&["PING"]);
        piece.extend(usual.iter().rev().map(<[&str; 4]>::as_slice));
        let told = Moment::now();
        self.ask_together::<()>(&piece).await?;
        Ok((told, evicted(self).await?.saturating_sub(before)))
    }

    /// Whether it takes a key now, or refuses for want of memory.
    pub async fn takes_a_key(&mut self) -> Result<bool> {
        let answer: RedisResult<Value> = self.try_ask(&["SET", TRIAL_KEY, "1", "PX", "1000"]).await;
        match answer {
            Ok(_) => {
                self.ask::<()>(&["DEL", TRIAL_KEY]).await?;
                Ok(true)
            }
            Err(error) if error.code() == Some("OOM") => Ok(false),
            Err(error) => Err(error.into()),
        }
    }

    /// How many commands it has refused for want of memory since it was started.
    pub async fn refused_for_memory(&mut self) -> Result<u64> {
        let info: String = self.ask(&["INFO", "errorstats"]).await?;
        // `errorstat_OOM:count=3`; not there as long as there was none.
        let count = info.lines().find_map(|line| line.strip_prefix("errorstat_OOM:count="));
        count.map_or(Ok(0), |count| count.trim().parse().context("errorstat_OOM"))
    }

    async fn stat(&mut self, section: &str, name: &str) -> Result<u64> {
        let info: String = self.ask(&["INFO", section]).await?;
        Info::parse(&info).count(name).with_context(|| format!("the server does not report {name}"))
    }
}
