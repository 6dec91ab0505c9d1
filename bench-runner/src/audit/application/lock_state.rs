//! What Redis shows of the locks that a request has taken.

use std::time::Duration;

use anyhow::{Result, anyhow};
use itertools::Itertools as _;
use redis::aio::MultiplexedConnection;
use strategies::clock::Moment;
use strategies::strategy::BackendKind;
use traffic::proxy::tap::shortened;

use crate::application::commands::{Shape, Verb};
use crate::application::wire::Sent;
use crate::audit::application::stage::Stage;
use crate::network::redis_connection::connect;

/// A smaller number is no time since 1970.
const TIMESTAMP_MIN: f64 = 1e9;

/// A key that exists.
#[derive(Debug, Clone)]
pub(super) struct Held {
    pub(super) key: Vec<u8>,
    value: Vec<u8>,
    /// When it was read, and its TTL then.
    seen: Moment,
    pub(super) ttl: Option<Duration>,
    /// Whether its value is a time, by which clients may expire it themselves.
    pub(super) has_deadline: bool,
}

impl Held {
    /// The share `part` of its TTL after it was read.
    pub(super) fn after(&self, part: f64) -> Moment {
        self.ttl.map_or(Moment::NEVER, |ttl| self.seen + ttl.mul_f64(part))
    }
}

async fn connection(stage: &Stage<'_>) -> Result<MultiplexedConnection> {
    let address = stage.front.stores.address(Some(BackendKind::Redis))?;
    connect(address).await.map_err(|error| anyhow!("{error}"))
}

/// The state of `key`; `None` if it does not exist.
pub(super) async fn look(stage: &Stage<'_>, key: &[u8]) -> Result<Option<Held>> {
    let (mut redis, seen) = (connection(stage).await?, Moment::now());
    let mut both = redis::pipe();
    both.cmd("DUMP").arg(key).cmd("PTTL").arg(key);
    let (value, ttl): (Option<Vec<u8>>, i64) = both.query_async(&mut redis).await?;
    // It fails for a key that is no string.
    let text: Option<String> = redis::cmd("GET").arg(key).query_async(&mut redis).await.ok();
    let number = text.and_then(|it| it.trim_matches('"').parse::<f64>().ok());
    let (ttl, has_deadline) =
        (ttl.try_into().ok().map(Duration::from_millis), number > Some(TIMESTAMP_MIN));
    Ok(value.map(|value| Held { key: key.to_vec(), value, seen, ttl, has_deadline }))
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
    let is_acquire = |it: &Sent| it.instance == instance && shapes.contains(&it.shape);
    let mut locks = Vec::new();
    for key in stage.wire.sent().into_iter().filter(is_acquire).map(|it| it.key).unique() {
        locks.extend(look(stage, &key).await?);
    }
    locks.iter().filter_map(|it| it.ttl).min().inspect(|ttl| stage.lease.set(*ttl));
    Ok(locks)
}

/// Lets the TTL of `lock` run out now.
pub(super) async fn expire(stage: &Stage<'_>, lock: &Held) -> Result<()> {
    let mut command = redis::cmd("PEXPIRE");
    Ok(command.arg(&lock.key).arg(0).query_async(&mut connection(stage).await?).await?)
}

/// Whether `sent` may take a lock.
pub(super) const fn may_acquire(sent: &Sent) -> bool {
    matches!(sent.shape.verb, Verb::SetIfAbsent | Verb::Script) && !sent.key.is_empty()
}

/// `key` for a message.
pub(super) fn shown(stage: &Stage<'_>, key: &[u8]) -> String {
    let text = String::from_utf8_lossy(key).replace(char::is_control, "");
    shortened(&stage.front.stores.mask.apply(&text), 100)
}
