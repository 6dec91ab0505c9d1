//! Dedicated pub/sub connections to a Redis server.

use std::rc::Rc;

use redis::RedisError;
use redis::aio::{PubSubSink, PubSubStream};

use crate::lock::LockError;
use crate::probe::{Probe, Request};
use crate::redis::client::dial;
use crate::redis::client::errors::{ErrorContext, Phase};
use crate::redis::client::link::Transport;
use crate::redis::client::route::{Master, Route};
use crate::strategy::ServerAddress;

/// Opens pub/sub connections to one server.
pub(crate) struct Messages {
    route: Route,
    transport: Transport,
    errors: ErrorContext,
    probe: Rc<dyn Probe>,
}

impl std::fmt::Debug for Messages {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.errors.fmt(f)
    }
}

impl Messages {
    /// Prepares connections to `address` without opening any. Fails with [`LockError::Unreachable`]
    /// if the URL is invalid.
    pub(crate) fn new(
        address: &ServerAddress,
        transport: Transport,
        probe: Rc<dyn Probe>,
    ) -> Result<Self, LockError> {
        let mut errors = ErrorContext { server: address.to_string(), secrets: Vec::new() };
        let (route, _) =
            Route::of(address).map_err(|error| errors.explain(&error, Phase::Connecting))?;
        errors.secrets.extend(address.secrets());
        Ok(Self { route, transport, errors, probe })
    }

    /// Makes all connections lead to `master`, if there is one.
    pub(crate) fn following(mut self, master: Option<Master>) -> Self {
        self.route.follow(master);
        self
    }

    /// Waits until the last connection no longer leads to the master that it follows.
    pub(crate) async fn moved(&self) {
        self.route.moved().await;
    }

    /// Connects, and returns the sink for subscribing and the stream of messages. They close
    /// together.
    pub(crate) async fn connect(&self) -> Result<(PubSubSink, PubSubStream), LockError> {
        let limit = self.transport.connect_timeout;
        let attempt = async {
            let server = Box::pin(self.route.find(limit)).await?;
            Box::pin(dial::subscriber(&server, self.transport.nodelay)).await
        };
        match tokio::time::timeout(limit, attempt).await {
            Ok(Ok(connection)) => Ok(connection.split()),
            Ok(Err(error)) => Err(self.errors.explain(&error, Phase::Connecting)),
            Err(_) => Err(self.late("no pub/sub connection", limit)),
        }
    }

    /// Reports a subscription failure to the probe, for background work that has no caller to
    /// return the error to.
    pub(crate) fn report(&self, error: &LockError) {
        self.probe.failed(Request::Subscription, error);
    }

    /// Converts the error of a failed subscription. Subscribing cannot acquire a lock, so the error
    /// is classed like a failure to connect, as having had no effect.
    pub(crate) fn failed(&self, error: &RedisError) -> LockError {
        self.errors.explain(error, Phase::Connecting)
    }

    /// The error for a timeout while waiting for `what`.
    pub(crate) fn late(&self, what: &str, limit: std::time::Duration) -> LockError {
        let reason = format!("{what} within {}", humantime::format_duration(limit));
        LockError::Unreachable { server: self.errors.server.clone(), reason }
    }
}
