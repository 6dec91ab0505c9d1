//! Options and permit initialization shared by both Redisson semaphores.

use std::cell::RefCell;
use std::collections::HashSet;
use std::num::NonZeroU32;
use std::rc::Rc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::call::Call;
use super::hash_lock::{AcquireArgs, PUBLISH, Wire};
use super::names;
use super::options::RedissonOptions;
use super::strategy::RedissonStrategy;
use crate::lock::{LockError, Mode};
use crate::options;
use crate::redis::client::links::Connections;
use crate::redis::client::script::Script;
use crate::strategy::{OptionError, Strategy};
use crate::units::Period;

/// Options of a semaphore.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub(crate) struct SemaphoreOptions {
    /// Command connections per instance: `per-worker`, `{ shared: n }` or `{ pool: n }`.
    connections: Connections,
    /// Sets `TCP_NODELAY`.
    nodelay: bool,
    /// Response timeout, after which the outcome is unknown.
    response_timeout: Period,
    /// Connection timeout.
    connect_timeout: Period,
    /// Subscription timeout.
    subscription_timeout: Period,
    /// Channels per upstream pub/sub connection.
    subscriptions_per_connection: NonZeroU32,
    /// Maximum upstream pub/sub connections. Multiplied by the channels per connection, it limits how many locks or semaphores a client can wait on.
    subscription_connection_pool_size: NonZeroU32,
    /// Timeout for replicas to acknowledge a script, added to the response timeout. Applies only if the master has replicas.
    slaves_sync_timeout: Period,
}

impl Default for SemaphoreOptions {
    fn default() -> Self {
        let client = RedissonOptions::default();
        Self {
            connections: client.connections,
            nodelay: client.nodelay,
            response_timeout: client.response_timeout,
            connect_timeout: client.connect_timeout,
            subscription_timeout: client.subscription_timeout,
            subscriptions_per_connection: client.subscriptions_per_connection,
            subscription_connection_pool_size: client.subscription_connection_pool_size,
            slaves_sync_timeout: client.slaves_sync_timeout,
        }
    }
}

impl SemaphoreOptions {
    const fn client(&self, others: RedissonOptions) -> RedissonOptions {
        RedissonOptions {
            connections: self.connections,
            nodelay: self.nodelay,
            response_timeout: self.response_timeout,
            connect_timeout: self.connect_timeout,
            subscription_timeout: self.subscription_timeout,
            subscriptions_per_connection: self.subscriptions_per_connection,
            subscription_connection_pool_size: self.subscription_connection_pool_size,
            slaves_sync_timeout: self.slaves_sync_timeout,
            ..others
        }
    }
}

/// Builds the semaphore that sends the commands of `wire`, with the options in `block`.
pub(crate) fn build<W: Wire>(block: &Value, wire: W) -> Result<Box<dyn Strategy>, OptionError> {
    let semaphore: SemaphoreOptions = options::read(block)?;
    let client = semaphore.client(RedissonOptions::default());
    RedissonStrategy::with(wire, client, options::filled(&semaphore))
}

/// Sets the number of permits and returns 1, or returns 0 if the semaphore exists.
const INITIALIZE: &str = "if redis.call('GET', KEYS[1]) ~= false then return 0 end \
     redis.call('SET', KEYS[1], ARGV[1]) \
     redis.call(ARGV[2], KEYS[2], ARGV[1]) \
     return 1";

/// Tracks which semaphores this client has initialized.
#[derive(Clone)]
pub(crate) struct Permits {
    initialize: Script,
    seen: Rc<RefCell<HashSet<Rc<str>>>>,
}

impl Permits {
    pub(crate) fn new() -> Self {
        Self { initialize: Script::new(INITIALIZE), seen: Rc::default() }
    }

    /// Whether this client has yet to initialize `key`.
    pub(crate) fn is_new(&self, key: &str) -> bool {
        !self.seen.borrow().contains(key)
    }

    /// Initializes the semaphore, as an application does at start-up.
    pub(crate) async fn initialize(
        &self,
        call: &Call<'_>,
        args: &AcquireArgs,
    ) -> Result<(), LockError> {
        let key = &args.key;
        let count = match args.mode {
            Mode::Permit { of } => of,
            Mode::Exclusive | Mode::Shared => NonZeroU32::MIN,
        };
        let arguments = [&*count.to_string(), PUBLISH];
        call.run::<redis::Value>(&self.initialize, &[key, &channel(key)], &arguments).await?;
        self.seen.borrow_mut().insert(Rc::clone(key));
        Ok(())
    }
}

/// The channel on which a semaphore publishes its number of free permits.
pub(crate) fn channel(key: &str) -> String {
    names::prefixed("redisson_sc", key)
}
