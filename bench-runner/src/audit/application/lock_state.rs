//! What Redis shows of the locks that a request has taken.

use std::time::Duration;

use anyhow::{Result, anyhow};
use itertools::Itertools as _;
use redis::RedisResult;
use redis::aio::MultiplexedConnection;
use results::audit::message::{Code, Message};
use strategies::clock::Moment;
use strategies::strategy::BackendKind;
use tokio::time::sleep;
use traffic::proxy::tap::shortened;

use crate::application::commands::{Key, Shape};
use crate::application::wire::Sent;
use crate::audit::application::stage::{PAUSE, Stage};
use crate::network::redis_connection::connect;

/// A smaller number is no time since 1970.
const TIMESTAMP_MIN: f64 = 1e9;

/// A lock that has not changed after so many pauses was left behind.
const ABANDONED_AFTER: usize = 5;

/// A key that exists.
#[derive(Debug, Clone)]
pub(super) struct Held {
    pub(super) key: Key,
    /// As `DUMP` gives it.
    pub(super) value: Vec<u8>,
    /// When it was read, and its TTL then.
    seen: Moment,
    pub(super) ttl: Option<Duration>,
    pub(super) is_string: bool,
    /// Its value, if that is a number.
    pub(super) number: Option<f64>,
}

impl Held {
    /// Whether its value is a time, by which clients may expire it themselves.
    pub(super) fn has_deadline(&self) -> bool {
        self.number > Some(TIMESTAMP_MIN)
    }

    pub(super) fn has_lease(&self) -> bool {
        self.ttl.is_some() || self.has_deadline()
    }

    /// The share `part` of its TTL after it was read.
    pub(super) fn after(&self, part: f64) -> Moment {
        self.ttl.map_or(Moment::NEVER, |ttl| self.seen + ttl.mul_f64(part))
    }
}

/// A connection to the database of `key`.
pub(super) async fn connection(stage: &Stage<'_>, key: &Key) -> Result<MultiplexedConnection> {
    let address = stage.client.stores.address(Some(BackendKind::Redis))?;
    let mut redis = connect(address).await.map_err(|error| anyhow!("{error}"))?;
    // A server that rejects it has only one database.
    let _: RedisResult<()> = redis::cmd("SELECT").arg(key.database).query_async(&mut redis).await;
    Ok(redis)
}

/// The state of `key`; `None` if it does not exist.
pub(super) async fn look(stage: &Stage<'_>, key: &Key) -> Result<Option<Held>> {
    let mut redis = connection(stage, key).await?;
    let seen = Moment::now();
    let mut both = redis::pipe();
    both.cmd("DUMP").arg(&key.name).cmd("PTTL").arg(&key.name);
    let (value, ttl): (Option<Vec<u8>>, i64) = both.query_async(&mut redis).await?;
    // It fails for a key that is no string.
    let string: Option<Vec<u8>> =
        redis::cmd("GET").arg(&key.name).query_async(&mut redis).await.ok();
    let is_string = string.is_some();
    let number = string
        .and_then(|bytes| String::from_utf8(bytes).ok())
        .and_then(|text| text.trim_matches('"').parse::<f64>().ok());
    let ttl = ttl.try_into().ok().map(Duration::from_millis);
    Ok(value.map(|value| Held { key: key.clone(), value, seen, ttl, is_string, number }))
}

/// The Redis keys of the command `sent` that exist.
pub(super) async fn keys_of(stage: &Stage<'_>, sent: &Sent) -> Result<Vec<Held>> {
    let keys = [&sent.key].into_iter().chain(&sent.further_keys);
    let mut found = Vec::new();
    for key in keys.filter(|key| sent.shape.backend == BackendKind::Redis && !key.name.is_empty()) {
        found.extend(look(stage, key).await?);
    }
    Ok(found)
}

/// Whether nothing has changed `lock` but its TTL.
pub(super) async fn is_unchanged(stage: &Stage<'_>, lock: &Held) -> Result<bool> {
    Ok(look(stage, &lock.key).await?.is_some_and(|now| now.value == lock.value))
}

/// The locks that `instance` has taken in this case with a command of one of these `shapes`, and
/// still holds. Their lease becomes that of `stage`.
pub(super) async fn held_by(
    stage: &Stage<'_>,
    instance: usize,
    shapes: &[Shape],
) -> Result<Vec<Held>> {
    let is_acquire = |sent: &Sent| sent.instance == instance && shapes.contains(&sent.shape);
    let mut locks = Vec::new();
    for key in stage.wire.sent().into_iter().filter(is_acquire).map(|sent| sent.key).unique() {
        locks.extend(look(stage, &key).await?);
    }
    locks.iter().filter_map(|lock| lock.ttl).min().inspect(|ttl| stage.lease.set(*ttl));
    Ok(locks)
}

/// Lets `key` expire after `ttl`.
pub(super) async fn expire(stage: &Stage<'_>, key: &Key, ttl: Duration) -> Result<()> {
    let mut command = redis::cmd("PEXPIRE");
    Ok(command
        .arg(&key.name)
        .arg(u64::try_from(ttl.as_millis())?)
        .query_async(&mut connection(stage, key).await?)
        .await?)
}

/// Lets `key` expire now, and says so in the timeline.
pub(super) async fn expire_now(stage: &Stage<'_>, key: &Key) -> Result<()> {
    stage.note(None, Code::KeyExpiresNow.with([shown(stage, key)]));
    expire(stage, key, Duration::ZERO).await
}

/// Ends the lease of each lock that requests have taken with one of these `shapes` and left behind. Returns
/// those whose lease cannot be ended.
pub(super) async fn age_leftovers(stage: &Stage<'_>, shapes: &[Shape]) -> Result<Vec<Held>> {
    let acquires = stage.wire.sent().into_iter().filter(|sent| shapes.contains(&sent.shape));
    let mut locks = Vec::new();
    for key in stage.locks.take().into_iter().chain(acquires.map(|sent| sent.key)).unique() {
        locks.extend(look(stage, &key).await?);
    }
    stage.locks.replace(locks.iter().map(|lock| lock.key.clone()).collect());
    // A consumer may be using one.
    for _ in 0..ABANDONED_AFTER {
        sleep(if locks.is_empty() { Duration::ZERO } else { PAUSE }).await;
        for lock in std::mem::take(&mut locks) {
            locks.extend(is_unchanged(stage, &lock).await?.then_some(lock));
        }
    }
    let (aged, kept): (Vec<_>, _) =
        locks.into_iter().partition(|lock| stage.owns_redis && lock.ttl.is_some());
    for lock in aged {
        stage.note(None, Code::Aged);
        expire(stage, &lock.key, Duration::ZERO).await?;
    }
    Ok(kept)
}

/// Deletes the locks that [`age_leftovers`] has seen, so that the next case does not meet them.
pub(super) async fn delete_leftovers(stage: &Stage<'_>) -> Result<()> {
    for key in stage.locks.take().iter().filter(|_| stage.owns_redis) {
        expire(stage, key, Duration::ZERO).await?;
    }
    Ok(())
}

/// Names one of `locks` that only its holder can remove.
pub(super) fn without_lease(stage: &Stage<'_>, locks: &[Held]) -> Option<Message> {
    locks
        .iter()
        .find(|lock| !lock.has_lease())
        .map(|lock| Code::LockWithoutTtl.with([shown(stage, &lock.key)]))
}

/// `key` for a message.
pub(super) fn shown(stage: &Stage<'_>, key: &Key) -> String {
    let text = String::from_utf8_lossy(&key.name).replace(char::is_control, "");
    shortened(&stage.client.stores.mask.apply(&text), 100)
}
