//! Runs a Redisson script by its hash, and loads it on first use.

use std::cell::Cell;

use redis::FromRedisValue;

use super::replicas::Replicas;
use crate::lock::LockError;
use crate::probe::Probe;
use crate::redis::client::link::RedisLink;
use crate::redis::client::script::Script;
use crate::redis::client::server_link::ServerLink;

/// A borrowed connection, and the observer (`Probe`) that receives its events.
pub(crate) struct Call<'a> {
    pub(crate) link: &'a RedisLink,
    pub(crate) probe: &'a dyn Probe,
    replicas: &'a Replicas,
    /// Set when the server replies to a release that an outer acquisition still holds the lock.
    pub(crate) still_held: Cell<bool>,
}

impl<'a> Call<'a> {
    pub(super) fn new(link: &'a RedisLink, probe: &'a dyn Probe, replicas: &'a Replicas) -> Self {
        Self { link, probe, replicas, still_held: Cell::new(false) }
    }

    /// Runs a script by its hash in one round trip, or three if it must be loaded first. Waits for
    /// replicas if the master has any.
    pub(crate) async fn run<T: FromRedisValue>(
        &self,
        script: &Script,
        keys: &[&str],
        arguments: &[&str],
    ) -> Result<T, LockError> {
        if self.link.follows_master() {
            let reloaded = || self.probe.script_reloaded();
            let run = async |link: &ServerLink| {
                self.replicas.run(link, script, keys, arguments, reloaded).await
            };
            let first = keys.first().copied().unwrap_or_default();
            return Box::pin(self.link.at(first, run)).await;
        }

        if let Some(answer) = self.link.run_known(script, keys, arguments).await? {
            return Ok(answer);
        }

        self.probe.script_reloaded();
        self.link.load(script).await?;
        self.link.query(&script.by_hash(keys, arguments)).await
    }
}
