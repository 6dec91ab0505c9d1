//! Finds the keys of a run on a Redis server, and sends commands for many keys.

use std::iter::once;

use anyhow::Result;
use history::aftermath::Leftover;
use redis::{FromRedisValue, RedisError};
use strategies::net::ceiling::batch_size;

use super::RedisServer;
use crate::backends::lock_objects::LockObjects;
use crate::backends::redis::permissions::pattern;

/// The most commands in one pipeline. Each pipeline has its own timeout.
const PIPELINE: usize = 64;

impl RedisServer {
    /// Sends `verb` once for each of `names`, in pipelines, and returns the replies.
    async fn per_key<T: FromRedisValue>(&mut self, verb: &str, names: &[String]) -> Result<Vec<T>> {
        let mut replies = Vec::new();
        for batch in names.chunks(batch_size(&self.address, PIPELINE)) {
            let commands: Vec<[&str; 2]> = batch.iter().map(|name| [verb, name]).collect();
            let commands: Vec<&[&str]> = commands.iter().map(|words| &words[..]).collect();
            let mut reply = self.ask_together::<Vec<T>>(&commands).await;
            // `answers` sends PING, which reconnects if necessary, so a retry can succeed.
            if reply.is_err() && self.answers().await {
                reply = self.ask_together(&commands).await;
            }
            replies.extend(reply?);
        }
        Ok(replies)
    }

    /// Sums the replies to `verb` for `names`, using one multi-key command where possible.
    pub(super) async fn sum_over(&mut self, verb: &str, names: &[String]) -> Result<u64> {
        if !self.info.is_node() {
            let command: Vec<&str> = once(verb).chain(names.iter().map(String::as_str)).collect();
            let reply = self.ask(&command).await;
            let code =
                reply.as_ref().err().and_then(|error| error.downcast_ref::<RedisError>()?.code());
            if code != Some("CROSSSLOT") {
                return reply;
            }
        }

        // A Cluster or a sharding proxy rejects a command whose keys are in different slots.
        Ok(self.per_key::<u64>(verb, names).await?.iter().sum())
    }

    /// The names that may still exist. For an external server, this is a superset: it includes
    /// every batch of names of which at least one exists.
    pub(super) async fn candidates(&mut self, objects: LockObjects<'_>) -> Result<Vec<String>> {
        let kept = objects.kept();
        let mut names = Vec::new();
        if self.info.managed {
            names = self.scan(objects.prefix).await?;
            names.retain(|name| !kept.contains(name));
            return Ok(names);
        }

        for mut batch in objects.batches() {
            batch.retain(|name| !kept.contains(name));
            // On a Cluster, EXISTS costs as much as the per-key check that it would avoid.
            if !batch.is_empty()
                && (self.info.is_node() || self.sum_over("EXISTS", &batch).await? > 0)
            {
                names.append(&mut batch);
            }
        }
        Ok(names)
    }

    /// Returns the `names` that exist, with their TTLs. Removes the others from `names`: nothing
    /// recreates them, so the next poll can skip them.
    pub(super) async fn existing(
        &mut self,
        prefix: &str,
        names: &mut Vec<String>,
    ) -> Result<Vec<Leftover>> {
        let mut found = Vec::new();
        let mut left = Vec::new();
        let key_prefix = format!("{prefix}:");
        let times: Vec<i64> = self.per_key("PTTL", names).await?;
        for (name, remaining) in names.drain(..).zip(times) {
            // -2: the key does not exist; -1: it has no expiry.
            if remaining >= -1 {
                found.push(Leftover {
                    name: name.replace(&key_prefix, ""),
                    expires_in_ms: u64::try_from(remaining).ok(),
                });
                left.push(name);
            }
        }
        *names = left;
        Ok(found)
    }

    /// The keys that contain `prefix`; some locks prepend their own prefix.
    pub(super) async fn scan(&mut self, prefix: &str) -> Result<Vec<String>> {
        let pattern = format!("*{}*", pattern(prefix));
        let mut names = Vec::new();
        let mut cursor = "0".to_owned();
        loop {
            let command = ["SCAN", &cursor, "MATCH", &pattern, "COUNT", "1000"];
            let (next, mut page): (String, Vec<String>) = self.ask(&command).await?;
            names.append(&mut page);
            cursor = next;
            if cursor == "0" {
                names.sort_unstable();
                names.dedup();
                return Ok(names);
            }
        }
    }
}
