//! Reads and expires the application's Redis keys, over connections that bypass its proxies.

use std::time::Duration;

use anyhow::{Result, anyhow};
use applications::commands::Key;
use applications::wire::Sent;
use proxy::tap::shortened;
use redis::RedisResult;
use redis::aio::MultiplexedConnection;
use servers::network::redis_connection::connect;
use strategies::clock::Moment;
use strategies::strategy::BackendKind;
use text::audit::Code;

use crate::application::context::AuditContext;

/// A value above this is taken for a Unix timestamp.
const TIMESTAMP_MIN: f64 = 1e9;

/// The length to which the name of a key is shortened in messages.
const NAME_LENGTH_MAX: usize = 100;

/// An existing key, as it was when it was read.
#[derive(Debug, Clone)]
pub(super) struct KeyState {
    pub(super) key: Key,
    /// The value, as `DUMP` serializes it.
    pub(super) dump: Vec<u8>,
    read_at: Moment,
    /// The TTL that was left at `read_at`, or `None` if the key does not expire.
    pub(super) ttl: Option<Duration>,
    pub(super) is_string: bool,
    /// The value, if it is a number.
    pub(super) number: Option<f64>,
}

impl KeyState {
    /// Whether the value is a timestamp, by which clients may expire the key themselves.
    pub(super) fn holds_deadline(&self) -> bool {
        self.number.is_some_and(|number| number > TIMESTAMP_MIN)
    }

    /// Whether the key ends without its holder's help.
    pub(super) fn has_lease(&self) -> bool {
        self.ttl.is_some() || self.holds_deadline()
    }

    /// The time at which this `fraction` of the TTL has passed.
    pub(super) fn after_fraction_of_ttl(&self, fraction: f64) -> Moment {
        self.ttl.map_or(Moment::NEVER, |ttl| self.read_at + ttl.mul_f64(fraction))
    }

    pub(super) fn expires_at(&self) -> Moment {
        self.after_fraction_of_ttl(1.0)
    }

    /// Whether the key still exists with the same value. Its TTL may have changed.
    pub(super) async fn is_unchanged(&self, context: &AuditContext<'_>) -> Result<bool> {
        let current = read_key(context, &self.key).await?;
        Ok(current.is_some_and(|current| current.dump == self.dump))
    }
}

/// Opens a connection to the database of `key`.
pub(super) async fn connection_for(
    context: &AuditContext<'_>,
    key: &Key,
) -> Result<MultiplexedConnection> {
    let address = context.client.stores.address(Some(BackendKind::Redis))?;
    let mut redis = connect(address).await.map_err(|error| anyhow!("{error}"))?;

    // A server that rejects SELECT has only one database.
    let _: RedisResult<()> = redis::cmd("SELECT").arg(key.database).query_async(&mut redis).await;
    Ok(redis)
}

/// Reads `key`. Returns `None` if it does not exist.
pub(super) async fn read_key(context: &AuditContext<'_>, key: &Key) -> Result<Option<KeyState>> {
    let mut redis = connection_for(context, key).await?;

    let read_at = Moment::now();
    let mut pipeline = redis::pipe();
    pipeline.cmd("DUMP").arg(&key.name).cmd("PTTL").arg(&key.name);
    let (dump, ttl_ms): (Option<Vec<u8>>, i64) = pipeline.query_async(&mut redis).await?;
    // PTTL is negative for a key without a TTL.
    let ttl = ttl_ms.try_into().ok().map(Duration::from_millis);

    // GET fails for a key that is not a string.
    let string: Option<Vec<u8>> =
        redis::cmd("GET").arg(&key.name).query_async(&mut redis).await.ok();
    let is_string = string.is_some();
    let number = string
        .and_then(|bytes| String::from_utf8(bytes).ok())
        .and_then(|text| text.trim_matches('"').parse::<f64>().ok());

    Ok(dump.map(|dump| KeyState { key: key.clone(), dump, read_at, ttl, is_string, number }))
}

/// Reads the existing Redis keys that `command` names.
pub(super) async fn read_keys_of(
    context: &AuditContext<'_>,
    command: &Sent,
) -> Result<Vec<KeyState>> {
    if command.shape.backend != BackendKind::Redis {
        return Ok(Vec::new());
    }

    let keys = std::iter::once(&command.key).chain(&command.further_keys);
    let mut states = Vec::new();
    for key in keys.filter(|key| !key.name.is_empty()) {
        states.extend(read_key(context, key).await?);
    }
    Ok(states)
}

/// Lets `key` expire after `ttl`. A TTL of zero deletes it.
pub(super) async fn set_ttl(context: &AuditContext<'_>, key: &Key, ttl: Duration) -> Result<()> {
    let ttl_ms = u64::try_from(ttl.as_millis())?;
    let mut redis = connection_for(context, key).await?;
    Ok(redis::cmd("PEXPIRE").arg(&key.name).arg(ttl_ms).query_async(&mut redis).await?)
}

/// Lets `key` expire now, and records that in the timeline.
pub(super) async fn expire_now(context: &AuditContext<'_>, key: &Key) -> Result<()> {
    context.record_event(None, Code::KeyExpiresNow.with([display_name(context, key)]));
    set_ttl(context, key, Duration::ZERO).await
}

/// The name of `key` for a message: printable, short, and without secrets or personal values.
pub(super) fn display_name(context: &AuditContext<'_>, key: &Key) -> String {
    let printable = String::from_utf8_lossy(&key.name).replace(char::is_control, "");
    shortened(&context.client.redactor.name(&printable), NAME_LENGTH_MAX)
}
