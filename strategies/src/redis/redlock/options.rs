//! Options of a lock on several independent Redis servers.

use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::redis::client::link::Transport;
use crate::redis::redlock::nodes::{FanOut, RequestOptions};
use crate::retry::{Jitter, Retry};
use crate::strategy::OptionError;
use crate::units::Period;

/// Options of Redlock.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub(crate) struct RedlockOptions {
    /// How requests are sent to the nodes: `parallel` or `sequential`.
    pub(crate) fan_out: FanOut,
    /// Response timeout per node; keep it well below the lease.
    pub(crate) node_timeout: Period,
    /// Clock drift allowance, subtracted from the lease.
    pub(crate) drift: Drift,
    /// Maximum extensions per lease.
    pub(crate) extensions: u32,
    /// Whether extending also restores the key on nodes that lost it.
    pub(crate) set_nx_on_extend: bool,
    /// Delay between attempts.
    pub(crate) retry: Retry,
    /// Sets `TCP_NODELAY`.
    pub(crate) nodelay: bool,
    /// Connection timeout when an instance starts.
    pub(crate) connect_timeout: Period,
}

impl Default for RedlockOptions {
    fn default() -> Self {
        let Transport { nodelay, connect_timeout, .. } = Transport::default();
        Self {
            fan_out: FanOut::default(),
            node_timeout: Period::millis(50),
            drift: Drift::default(),
            extensions: 3,
            set_nx_on_extend: false,
            retry: Retry::Jitter(Jitter { from: Period::millis(1), to: Period::millis(10) }),
            nodelay,
            connect_timeout: Period(connect_timeout),
        }
    }
}

/// Clock drift allowance.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub(crate) struct Drift {
    /// Allowance as a fraction of the lease.
    pub(crate) share: f64,
    /// Constant added to the allowance.
    pub(crate) plus: Period,
}

impl Default for Drift {
    fn default() -> Self {
        Self { share: 0.01, plus: Period::millis(2) }
    }
}

impl RedlockOptions {
    /// Checks the retry delay, the timeouts and the drift fraction.
    pub(crate) fn validate(&self) -> Result<(), OptionError> {
        self.retry.validate("retry")?;
        let invalid = |path: &str, message: &str| {
            Err(OptionError { path: path.to_owned(), message: message.to_owned() })
        };
        if self.node_timeout.0.is_zero() {
            return invalid(
                "node-timeout",
                "the node timeout must be greater than 0, for example 50ms",
            );
        }
        if self.connect_timeout.0.is_zero() {
            return invalid(
                "connect-timeout",
                "the connection timeout must be greater than 0, for example 2s",
            );
        }
        if !(0.0..1.0).contains(&self.drift.share) {
            return invalid(
                "drift.share",
                "the fraction of the lease must be at least 0 and less than 1",
            );
        }
        Ok(())
    }

    /// Checks that `lease`, less drift, is longer than the node timeout.
    pub(crate) fn suits(&self, lease: Duration) -> Result<(), OptionError> {
        if self.node_timeout.0 < self.validity(lease) {
            return Ok(());
        }
        let node_timeout = self.node_timeout;
        let lease = Period(lease);
        let message = format!(
            "one unresponsive node would use up the lease: the node timeout is {node_timeout}, and a lease of {lease} \
             leaves {} after drift; use a shorter timeout or a longer lease",
            Period(self.validity(lease.0))
        );
        Err(OptionError { path: "node-timeout".to_owned(), message })
    }

    /// The validity of `lease`: its length less the drift allowance.
    pub(crate) fn validity(&self, lease: Duration) -> Duration {
        lease.saturating_sub(lease.mul_f64(self.drift.share) + self.drift.plus.0)
    }

    /// The fan-out and timeout of requests to the nodes.
    pub(crate) fn request_options(&self) -> RequestOptions {
        RequestOptions { fan_out: self.fan_out, node_timeout: self.node_timeout.0 }
    }

    /// The connection settings. The response timeout exceeds the node timeout, so that a slow node
    /// fails the request but keeps its connection.
    pub(crate) fn transport(&self) -> Transport {
        Transport {
            nodelay: self.nodelay,
            response_timeout: self.node_timeout.0 + Transport::default().response_timeout,
            connect_timeout: self.connect_timeout.0,
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::options;

    fn read(block: &Value) -> Result<RedlockOptions, OptionError> {
        let read: RedlockOptions = options::read(block)?;
        read.validate().map(|()| read)
    }

    #[test]
    fn validity_is_the_lease_less_drift() {
        let validity =
            |block, lease| read(&block).unwrap().validity(Duration::from_millis(lease)).as_micros();
        assert_eq!(validity(Value::Null, 10_000), 9_898_000);
        assert_eq!(validity(Value::Null, 2), 0);
        assert_eq!(validity(json!({ "drift": { "share": 0.0, "plus": "0ms" } }), 10), 10_000);
        assert_eq!(validity(json!({ "drift": { "plus": "5ms" } }), 1000), 985_000);
    }

    #[test]
    fn invalid_options_report_their_path() {
        let path = |block| read(&block).unwrap_err().path;
        assert_eq!(path(json!({ "node-timeout": "0ms" })), "node-timeout");
        assert_eq!(path(json!({ "connect-timeout": "0ms" })), "connect-timeout");
        assert_eq!(path(json!({ "drift": { "share": 1.0 } })), "drift.share");
        assert_eq!(path(json!({ "drift": { "share": -0.1 } })), "drift.share");
        assert_eq!(path(json!({ "drift": { "much": "1ms" } })), "drift.much");
        assert_eq!(path(json!({ "fan-out": "both" })), "fan-out");
    }

    #[test]
    fn lease_must_outlast_the_node_timeout() {
        let options = read(&json!({ "node-timeout": "97ms" })).unwrap();
        assert_eq!(options.suits(Duration::from_millis(101)), Ok(()));
        let error = options.suits(Duration::from_millis(100)).unwrap_err();
        assert_eq!(error.path, "node-timeout");
        assert!(error.message.contains("a lease of 100ms leaves 97ms after drift"), "{error}");
    }
}
