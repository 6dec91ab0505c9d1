//! Redisson's wait for replica acknowledgements after each script.

use std::time::Duration;

use redis::{FromRedisValue, Pipeline, RedisResult, Value};

use crate::lock::{Certainty, LockError};
use crate::redis::client::script::Script;
use crate::redis::client::server_link::ServerLink;
use crate::redis::line::millis;

/// Runs a script by its hash, pipelined with a `WAIT` of up to `limit` for all known replicas.
///
/// # Errors
///
/// [`LockError::NoQuorum`] if there are replicas and none acknowledges in time. One is enough.
pub(super) async fn run<T: FromRedisValue>(
    link: &ServerLink,
    script: &Script,
    (keys, arguments): (&[&str], &[&str]),
    limit: Duration,
    reloaded: impl FnOnce(),
) -> Result<T, LockError> {
    let replicas = match link.replicas() {
        Some(replicas) => replicas,
        None => count(link).await?,
    };
    let run = async || once(link, script, (keys, arguments), (replicas, limit)).await;
    let mut both = run().await?;
    if both.is_none() {
        reloaded();
        link.load(script).await?;
        both = run().await?;
    }
    let unknown = || link.unexpected(&Value::SimpleString("NOSCRIPT".to_owned()));
    let (answer, synced) = both.ok_or_else(unknown)?;
    if synced != replicas {
        // Make the next call count the replicas again.
        link.set_replicas(None);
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

/// Queries and caches the master's number of replicas.
async fn count(link: &ServerLink) -> Result<u32, LockError> {
    let info: String = link.query(redis::cmd("INFO").arg("ALL")).await?;
    let field = info.lines().find_map(|line| line.strip_prefix("connected_slaves:"));
    let replicas = field.and_then(|count| count.trim().parse().ok()).unwrap_or_default();
    link.set_replicas(Some(replicas));
    Ok(replicas)
}

/// Returns the script's reply and the number of acknowledgements, or `None` if the script is not
/// cached.
async fn once(
    link: &ServerLink,
    script: &Script,
    (keys, arguments): (&[&str], &[&str]),
    (replicas, limit): (u32, Duration),
) -> Result<Option<(Value, u32)>, LockError> {
    let mut both = Pipeline::new();
    both.ignore_errors();
    both.add_command(script.by_hash(keys, arguments));
    if replicas > 0 {
        both.cmd("WAIT").arg(replicas).arg(millis(limit));
    }
    let mut answers = link.pipeline::<Vec<RedisResult<Value>>>(&both).await?.into_iter();
    let answer = match answers.next() {
        Some(Ok(answer)) => answer,
        Some(Err(error)) if error.code() == Some("NOSCRIPT") => return Ok(None),
        Some(Err(error)) => return Err(link.refused(&error)),
        None => return Err(link.unexpected(&Value::Nil)),
    };
    match answers.next() {
        None => Ok(Some((answer, 0))),
        Some(Ok(Value::Int(synced))) => {
            Ok(Some((answer, u32::try_from(synced).unwrap_or_default())))
        }
        Some(Ok(other)) => Err(link.unexpected(&other)),
        // The script has already run.
        Some(Err(error)) => Err(link.refused(&error).after_an_effect(link.server())),
    }
}
