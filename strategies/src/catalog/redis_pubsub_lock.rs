//! `redis-pubsub-lock`: a string on the server, a lock in the process, and a message between them: Spring's registry.

use std::rc::Rc;
use std::time::Duration;

use async_trait::async_trait;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::lock::{LeasePolicy, LockError, LockInstance};
use crate::options;
use crate::probe::Probe;
use crate::redis::client::link::Transport;
use crate::redis::client::links::{Connections, LinkOptions};
use crate::redis::polling::CLAIMS;
use crate::redis::spring::registry::{RegistryInstance, channel};
use crate::strategy::{BackendKind, Entry, InstanceSetup, OptionError, Role, Strategy};
use crate::units::Period;

/// The entry of the catalogue.
pub(super) const ENTRY: Entry = Entry {
    name: "redis-pubsub-lock",
    summary: "a string, a lock in the process before it, and a message for waiters: Spring's RedisLockRegistry",
    page: PAGE,
    role: Role::Lock,
    claims: CLAIMS,
    renews: true,
    needs: &[BackendKind::Redis],
    commands: |_| &["EVALSHA", "EVAL", "GET", "SET", "PEXPIRE", "UNLINK", "PUBLISH", "PSUBSCRIBE"],
    one_process: false,
    calibration: None,
    schema: options::schema::<RegistryOptions>,
    build: |block| {
        let options: RegistryOptions = options::read(block)?;
        options.validate()?;
        Ok(Box::new(PubSubLock { options }))
    },
};

const PAGE: &str = "\
The middle step between polling and Redisson: a plain string as in `redis-lua`, and a message that wakes waiters.

**On the wire.** Workers of an instance first settle among themselves who asks the server: only one of them does. Acquire: `EVALSHA` of a script that sets
the key to the name of the *instance* if it is free, or its time to live if it is that already (1 round trip). The first time that somebody waits, the instance subscribes to
`<registry-key>-channel:*`, once for all locks and for ever. A waiter tries again, sleeps until the message about its lock comes or one lease is over, tries
again, and so on. Release: `EVALSHA` of a script that unlinks the key if it is ours and publishes its name (1 round trip). Every instance hears of every release.

**Leases.** A renewed one is renewed at once and then every third of its length, for each lock apart: by `SET ... IFEQ` where the server knows that (Redis 8.4), else by a script. Re-entry is counted in the process; the server hears of each
grant and of the last release.

**Follows.** `RedisLockRegistry` of Spring Integration 7.2.0 with `PUB_SUB_LOCK`, held against it command by command: see [fidelity](fidelity.md). Departs from it in three
waits: patience counts once, not once for the process and once for the server; without patience there is one try, not up to three; and a waiter looks again after one lease, where the
original sleeps through all its patience if the holder dies without a message.

**Does not promise.** With a fixed lease, work that outlives it overlaps with the next holder. The server cannot tell the workers of an instance apart: a worker that never gives back
keeps the others of its instance out for ever, even when the lease has ended. A message is sent once. Waiters are served in no order; no tokens.
";

/// Options of `redis-pubsub-lock`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
struct RegistryOptions {
    /// What the channel is named after, as the original's keys are: those of a scenario begin with its `prefix`; `lockbench` if left out.
    registry_key: String,
    /// Connections of an instance for commands: `per-worker`, `{ shared: n }` or `{ pool: n }`; `per-worker` if left out.
    connections: Connections,
    /// `TCP_NODELAY`; true if left out.
    nodelay: bool,
    /// How long to wait for an answer before the outcome is unknown; 2s if left out.
    response_timeout: Period,
    /// How long connecting may take; 2s if left out.
    connect_timeout: Period,
}

impl Default for RegistryOptions {
    fn default() -> Self {
        let Transport { nodelay, response_timeout, connect_timeout } = Transport::default();
        Self {
            registry_key: "lockbench".to_owned(),
            connections: Connections::default(),
            nodelay,
            response_timeout: Period(response_timeout),
            connect_timeout: Period(connect_timeout),
        }
    }
}

impl RegistryOptions {
    fn validate(&self) -> Result<(), OptionError> {
        let complain = |path: &str, message: &str| {
            Err(OptionError { path: path.to_owned(), message: message.to_owned() })
        };
        if self.registry_key.is_empty() || self.registry_key.contains(['*', '?', '[', '\\']) {
            return complain("registry-key", "it stands in a pattern: write a plain name");
        }
        if self.response_timeout.0.is_zero() {
            return complain("response-timeout", "a time-out of 0 would fail every command");
        }
        if self.connect_timeout.0.is_zero() {
            return complain("connect-timeout", "a time-out of 0 would fail every connection");
        }
        Ok(())
    }

    fn transport(&self) -> Transport {
        Transport {
            nodelay: self.nodelay,
            response_timeout: self.response_timeout.0,
            connect_timeout: self.connect_timeout.0,
        }
    }
}

struct PubSubLock {
    options: RegistryOptions,
}

#[async_trait(?Send)]
impl Strategy for PubSubLock {
    async fn open(
        &self,
        setup: &InstanceSetup,
        probe: Rc<dyn Probe>,
    ) -> Result<Box<dyn LockInstance>, LockError> {
        let address = setup.endpoints.redis.as_ref();
        let address = address.ok_or(LockError::Unsupported("no address of its Redis was given"))?;
        let links = LinkOptions {
            connections: self.options.connections,
            transport: self.options.transport(),
        };
        let registry_key = &self.options.registry_key;
        Ok(Box::new(RegistryInstance::open(address, registry_key, links, probe).await?))
    }

    fn connections_aside(&self) -> u32 {
        1
    }

    fn options(&self) -> Value {
        options::filled(&self.options)
    }

    fn objects(&self, key: &str) -> Vec<String> {
        vec![key.to_owned()]
    }

    fn channels(&self, _key: &str) -> Vec<String> {
        vec![channel(&self.options.registry_key, "*")]
    }

    fn lapses(&self) -> bool {
        // On the server they do, but not among the workers of an instance.
        false
    }

    fn wake_bound(&self, lease: LeasePolicy) -> Option<Duration> {
        Some(lease.ttl())
    }
}
