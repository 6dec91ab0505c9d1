//! Options of a Redisson client, with the names and defaults of Java Redisson.

use std::num::NonZeroU32;
use std::time::Duration;

use rand::RngExt;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::lock::LeasePolicy;
use crate::redis::client::link::Transport;
use crate::redis::client::links::{Connections, LinkOptions};
use crate::retry::Jitter;
use crate::strategy::{OptionError, ServerAddress};
use crate::units::Period;

/// Options of one Redisson client.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub(crate) struct RedissonOptions {
    /// Command connections per instance: `per-worker`, `{ shared: n }` or `{ pool: n }`.
    pub(crate) connections: Connections,
    /// Sets `TCP_NODELAY`.
    pub(crate) nodelay: bool,
    /// Response timeout, after which the outcome is unknown.
    pub(crate) response_timeout: Period,
    /// Connection timeout.
    pub(crate) connect_timeout: Period,
    /// Subscription timeout.
    pub(crate) subscription_timeout: Period,
    /// Channels per upstream pub/sub connection.
    pub(crate) subscriptions_per_connection: NonZeroU32,
    /// Maximum upstream pub/sub connections. Multiplied by the channels per connection, it limits how many locks or semaphores a client can wait on.
    pub(crate) subscription_connection_pool_size: NonZeroU32,
    /// Timeout for replicas to acknowledge a script, added to the response timeout. Applies only if the master has replicas.
    pub(crate) slaves_sync_timeout: Period,
    /// Retries after a retryable reply such as `TRYAGAIN`, an unanswered renewal, or a write that no replica confirmed. Also affects the latch TTL.
    pub(crate) retry_attempts: u32,
    /// Delay before a retry, uniformly random between two bounds.
    pub(crate) retry_delay: Jitter,
    /// Maximum locks per renewal script.
    pub(crate) watchdog_batch_size: u32,
}

impl Default for RedissonOptions {
    fn default() -> Self {
        Self {
            connections: Connections::default(),
            nodelay: true,
            response_timeout: Period::millis(3_000),
            connect_timeout: Period::millis(10_000),
            subscription_timeout: Period::millis(7_500),
            subscriptions_per_connection: const { NonZeroU32::new(5).unwrap() },
            subscription_connection_pool_size: const { NonZeroU32::new(50).unwrap() },
            slaves_sync_timeout: Period::millis(1_000),
            retry_attempts: 4,
            retry_delay: Jitter { from: Period::millis(1_000), to: Period::millis(2_000) },
            watchdog_batch_size: 100,
        }
    }
}

impl RedissonOptions {
    /// Rejects zero timeouts, an inverted delay range and an empty batch.
    pub(crate) fn validate(&self) -> Result<(), OptionError> {
        let invalid = |path: &str, message: &str| {
            Err(OptionError { path: path.to_owned(), message: message.to_owned() })
        };
        let timeouts = [
            ("response-timeout", self.response_timeout),
            ("connect-timeout", self.connect_timeout),
            ("subscription-timeout", self.subscription_timeout),
        ];
        if let Some((name, _)) = timeouts.into_iter().find(|(_, period)| period.0.is_zero()) {
            return invalid(name, "the timeout must be greater than 0, for example 3s");
        }
        if self.slaves_sync_timeout.0.is_zero() {
            let message =
                "0 would wait forever for a failed replica: use a positive timeout, for example 1s";
            return invalid("slaves-sync-timeout", message);
        }
        if self.retry_delay.from > self.retry_delay.to {
            return invalid("retry-delay", "`from` must not be longer than `to`");
        }
        if self.watchdog_batch_size == 0 {
            let message = "the batch size must be at least 1";
            return invalid("watchdog-batch-size", message);
        }
        Ok(())
    }

    /// Checks that the options are compatible with `lease`.
    pub(crate) fn suits(&self, lease: LeasePolicy) -> Result<(), OptionError> {
        let watched = matches!(lease, LeasePolicy::Renewed(_));
        if watched || self.watchdog_batch_size == Self::default().watchdog_batch_size {
            return Ok(());
        }
        Err(OptionError {
            path: "watchdog-batch-size".to_owned(),
            message:
                "a fixed lease has no watchdog: remove this option, or set `lease: { renewed: 30s \
                 }`"
                .to_owned(),
        })
    }

    /// The options of command connections. With replicas, the response timeout includes the wait
    /// for them.
    pub(crate) fn links(&self, address: &ServerAddress) -> LinkOptions {
        let mut transport = self.transport();
        if address.is_replicated() {
            transport.response_timeout += self.slaves_sync_timeout.0;
        }
        LinkOptions { connections: self.connections, transport }
    }

    /// The connection settings, without any allowance for replicas.
    pub(crate) fn transport(&self) -> Transport {
        Transport {
            nodelay: self.nodelay,
            response_timeout: self.response_timeout.0,
            connect_timeout: self.connect_timeout.0,
        }
    }

    /// The maximum number of concurrent subscriptions.
    pub(crate) fn channels(&self) -> usize {
        let per_connection = self.subscriptions_per_connection.get() as usize;
        per_connection.saturating_mul(self.subscription_connection_pool_size.get() as usize)
    }

    /// A random delay before a retry.
    pub(crate) fn retry_pause(&self) -> Duration {
        rand::rng().random_range(self.retry_delay.from.0..=self.retry_delay.to.0)
    }

    /// The TTL of the key that stores the result of a release (the latch). It covers the time in
    /// which a client may resend the release.
    pub(crate) fn latch_ttl(&self) -> Duration {
        let whole = (self.response_timeout.0 + self.retry_pause()) * self.retry_attempts;
        whole.max(Duration::from_millis(1))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::options;

    fn read(block: &Value) -> Result<RedissonOptions, OptionError> {
        let read: RedissonOptions = options::read(block)?;
        read.validate().map(|()| read)
    }

    #[test]
    fn retry_delay_follows_the_options() {
        let pauses = |options: RedissonOptions| [(); 100].map(|()| options.retry_pause());
        let seconds = Duration::from_secs(1)..=Duration::from_secs(2);
        assert!(pauses(read(&Value::Null).unwrap()).iter().all(|pause| seconds.contains(pause)));
        let options = read(&json!({ "retry-delay": { "from": "7ms", "to": "7ms" } })).unwrap();
        assert_eq!(pauses(options), [Duration::from_millis(7); 100]);
        // 4 x (3 s + the retry delay).
        assert_eq!(options.latch_ttl(), Duration::from_millis(12_028));
    }

    #[test]
    fn response_timeout_includes_the_replica_timeout() {
        let options = read(&json!({ "slaves-sync-timeout": "5s" })).unwrap();
        let limit = |url| options.links(&ServerAddress::new(url)).transport.response_timeout;
        assert_eq!(limit("redis://h:1"), Duration::from_secs(3));
        for url in ["redis-replicated://h:1", "redis-sentinel://h:1/m", "redis-cluster://h:1"] {
            assert_eq!(limit(url), Duration::from_secs(8), "{url}");
        }
    }

    #[test]
    fn invalid_options_report_their_path() {
        let path = |block| read(&block).unwrap_err().path;
        assert_eq!(path(json!({ "slaves-sync-timeout": "0s" })), "slaves-sync-timeout");
        assert_eq!(path(json!({ "retry-delay": { "from": "2s", "to": "1s" } })), "retry-delay");
        assert_eq!(path(json!({ "watchdog-batch-size": 0 })), "watchdog-batch-size");
    }
}
