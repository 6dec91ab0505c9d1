//! Redisson's wait for replica acknowledgements after each script.

use std::cell::RefCell;
use std::collections::HashMap;
use std::time::Duration;

use redis::{FromRedisValue, Pipeline, RedisResult, Value};

use crate::lock::{Certainty, LockError};
use crate::redis::client::script::Script;
use crate::redis::client::server_link::ServerLink;
use crate::redis::line::millis;

/// What one client knows of the replicas.
///
/// A count is kept across reconnects and Sentinel failovers, until a `WAIT` returns another number.
/// With a count of 0 no `WAIT` is sent, so that count is never corrected.
pub(super) struct Replicas {
    /// The timeout for acknowledgements.
    limit: Duration,
    /// The replica counts by link name: one for a replicated Redis, and one per node of a Cluster.
    counts: RefCell<HashMap<String, u32>>,
}

impl Replicas {
    pub(super) fn new(limit: Duration) -> Self {
        Self { limit, counts: RefCell::default() }
    }

    /// Runs a script by its hash, pipelined with a `WAIT` for all known replicas.
    ///
    /// # Errors
    ///
    /// [`LockError::NoQuorum`] if there are replicas and none acknowledges in time. One is enough.
    pub(super) async fn run<T: FromRedisValue>(
        &self,
        link: &ServerLink,
        script: &Script,
        keys: &[&str],
        arguments: &[&str],
        reloaded: impl FnOnce(),
    ) -> Result<T, LockError> {
        let replicas = self.count(link).await?;

        let run = async || self.run_and_wait(link, script, keys, arguments, replicas).await;
        let mut reply = run().await?;
        if reply.is_none() {
            reloaded();
            link.load(script).await?;
            reply = run().await?;
        }
        let not_cached = || link.unexpected(&Value::SimpleString("NOSCRIPT".to_owned()));
        let Acknowledged { answer, synced } = reply.ok_or_else(not_cached)?;

        if synced != replicas {
            // Make the next call count the replicas again.
            self.counts.borrow_mut().remove(link.server());
        }
        if synced == 0 && replicas > 0 {
            return Err(LockError::NoQuorum {
                answered: 0,
                nodes: replicas as usize,
                reason: "no replica acknowledged the write in time".to_owned(),
                certainty: Certainty::Unknown,
            });
        }

        T::from_redis_value(answer.clone()).map_err(|_| link.unexpected(&answer))
    }

    /// The master's number of replicas, which is queried if it is not known.
    async fn count(&self, link: &ServerLink) -> Result<u32, LockError> {
        if let Some(&known) = self.counts.borrow().get(link.server()) {
            return Ok(known);
        }

        let info: String = link.query(redis::cmd("INFO").arg("ALL")).await?;
        let field = info.lines().find_map(|line| line.strip_prefix("connected_slaves:"));
        let replicas = field.and_then(|count| count.trim().parse().ok()).unwrap_or_default();
        self.counts.borrow_mut().insert(link.server().to_owned(), replicas);
        Ok(replicas)
    }

    /// Sends the script and the `WAIT` in one pipeline. Returns `None` if the script is not cached.
    async fn run_and_wait(
        &self,
        link: &ServerLink,
        script: &Script,
        keys: &[&str],
        arguments: &[&str],
        replicas: u32,
    ) -> Result<Option<Acknowledged>, LockError> {
        let mut pipeline = Pipeline::new();
        pipeline.ignore_errors();
        pipeline.add_command(script.by_hash(keys, arguments));
        if replicas > 0 {
            pipeline.cmd("WAIT").arg(replicas).arg(millis(self.limit));
        }

        let mut answers = link.pipeline::<Vec<RedisResult<Value>>>(&pipeline).await?.into_iter();
        let answer = match answers.next() {
            Some(Ok(answer)) => answer,
            Some(Err(error)) if error.code() == Some("NOSCRIPT") => return Ok(None),
            Some(Err(error)) => return Err(link.refused(&error)),
            None => return Err(link.unexpected(&Value::Nil)),
        };

        match answers.next() {
            None => Ok(Some(Acknowledged { answer, synced: 0 })),
            Some(Ok(Value::Int(synced))) => {
                Ok(Some(Acknowledged { answer, synced: u32::try_from(synced).unwrap_or_default() }))
            }
            Some(Ok(other)) => Err(link.unexpected(&other)),
            // The script has already run.
            Some(Err(error)) => Err(link.refused(&error).after_an_effect(link.server())),
        }
    }
}

/// The reply to a script, and the number of replicas that acknowledged its writes.
struct Acknowledged {
    answer: Value,
    synced: u32,
}
