//! `redis-lua-wait`: `redis-lua` that believes in a grant only when replicas have it.

use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::clock::Moment;
use crate::lock::{Certainty, Extension, Lease, LockError, Release};
use crate::options;
use crate::probe::Request;
use crate::redis::client::links::Connections;
use crate::redis::client::script::Script;
use crate::redis::line::{Line, compare_and_delete, compare_and_expire, extend, millis};
use crate::redis::polling::{Ask, CLAIMS, PollingOptions, PollingStrategy, Wire, set_nx};
use crate::retry::Retry;
use crate::strategy::{BackendKind, Entry, OptionError, Role};
use crate::units::Period;

/// The entry of the catalogue.
pub(super) const ENTRY: Entry = Entry {
    name: "redis-lua-wait",
    summary: "redis-lua on a replicated Redis, with a WAIT for its replicas after each grant",
    page: PAGE,
    role: Role::Lock,
    claims: CLAIMS,
    renews: false,
    needs: &[BackendKind::RedisReplicated],
    commands: |_| &["SET", "WAIT", "GET", "DEL", "PEXPIRE", "EVALSHA", "EVAL", "SCRIPT|LOAD"],
    one_process: false,
    calibration: None,
    schema: options::schema::<WaitOptions>,
    build: |block| {
        let wait: WaitOptions = options::read(block)?;
        wait.validate()?;
        let options = options::filled(&wait);
        Ok(Box::new(PollingStrategy { wire: Waited::new(&wait), polling: wait.polling(), options }))
    },
};

const PAGE: &str = "\
The usual cure for locks that a failover loses: who was granted one waits until replicas have it too.

**On the wire.** Acquire: `SET key owner NX PX milliseconds` (1 round trip per try) and, if that took the lock,
`WAIT replicas milliseconds` on the same connection (1 round trip, as slow as the replicas). If fewer have it in time, the lock is
given back and the caller gets an error, since nobody else has the lock. Extend: as `redis-lua`, with the same `WAIT` after it.
What the replicas take is taken from the lease: keep `replicas-timeout` well below it.
Release: as `redis-lua`, without one: a release that a failover loses costs time and not the lock. A waiter polls.

**Follows.** The advice in the documentation of `WAIT`, around the commands of `redis-lua`. Redisson does the same with all replicas, and
is content with one of them.

**Does not promise.** `WAIT` does not make Redis consistent: it says how many replicas have the lock, and not that one of these will be the next master.
With fewer `replicas` than there are, one that never heard of the lock can be promoted. As long as replicas are
cut off nobody is granted anything. Work that outlives the lease overlaps with the next holder. In a Cluster (`backend: redis-cluster`) a
grant that was made while its slot moved may be given back as not confirmed.
";

/// Options of `redis-lua-wait`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
struct WaitOptions {
    /// The pause between two tries; `fixed: 5ms` if left out.
    retry: Retry,
    /// Connections of an instance: `per-worker`, `{ shared: n }` or `{ pool: n }`; `per-worker` if left out.
    connections: Connections,
    /// `TCP_NODELAY`; true if left out.
    nodelay: bool,
    /// How long to wait for an answer before the outcome is unknown; 2s if left out.
    response_timeout: Period,
    /// How long connecting may take; 2s if left out.
    connect_timeout: Period,
    /// How many replicas must have the lock; 1 if left out.
    replicas: u32,
    /// How long they may take; 1s if left out.
    replicas_timeout: Period,
}

impl Default for WaitOptions {
    fn default() -> Self {
        let PollingOptions { retry, connections, nodelay, response_timeout, connect_timeout } =
            PollingOptions::default();
        Self {
            retry,
            connections,
            nodelay,
            response_timeout,
            connect_timeout,
            replicas: 1,
            replicas_timeout: Period::millis(1_000),
        }
    }
}

impl WaitOptions {
    fn polling(&self) -> PollingOptions {
        let Self { retry, connections, nodelay, response_timeout, connect_timeout, .. } = *self;
        PollingOptions { retry, connections, nodelay, response_timeout, connect_timeout }
    }

    /// Whether the numbers make sense.
    fn validate(&self) -> Result<(), OptionError> {
        self.polling().validate()?;
        let refused = |path: &str, message: &str| {
            Err(OptionError { path: path.to_owned(), message: message.to_owned() })
        };
        if self.replicas == 0 {
            return refused("replicas", "to wait for 0 replicas is `redis-lua`: write 1 or more");
        }
        if self.replicas_timeout.0.is_zero() {
            return refused("replicas-timeout", "0 would wait for ever: write 1s or so");
        }
        if self.replicas_timeout >= self.response_timeout {
            return refused("replicas-timeout", "it must be below response-timeout");
        }
        Ok(())
    }
}

#[derive(Clone)]
struct Waited {
    replicas: u32,
    limit: Duration,
    compare_and_delete: Script,
    compare_and_expire: Script,
}

impl Waited {
    fn new(options: &WaitOptions) -> Self {
        Self {
            replicas: options.replicas,
            limit: options.replicas_timeout.0,
            compare_and_delete: compare_and_delete(),
            compare_and_expire: compare_and_expire(),
        }
    }

    /// How many replicas have what was done to `key` over the connection `generation`, once they are enough or too late.
    async fn confirmed(
        &self,
        line: &Line<'_>,
        (key, generation): (&str, u64),
    ) -> Result<u32, LockError> {
        let mut wait = redis::cmd("WAIT");
        wait.arg(self.replicas).arg(millis(self.limit));
        let waited = line.link.at(key, async |link| link.query(&wait).await).await;
        // What they were to confirm has been done.
        let replicas =
            waited.map_err(|error: LockError| error.after_an_effect(line.link.server()))?;
        // A new connection may lead to another master, whose replicas know nothing of ours.
        Ok(if line.link.generation() == generation { replicas } else { 0 })
    }

    /// The error for replicas that did not confirm.
    fn unconfirmed(&self, replicas: u32, certainty: Certainty) -> LockError {
        LockError::NoQuorum {
            answered: replicas as usize,
            nodes: self.replicas as usize,
            reason: "the replicas did not have it in time".to_owned(),
            certainty,
        }
    }
}

impl Wire for Waited {
    const BACKEND: BackendKind = BackendKind::Redis;

    fn scripts(&self) -> Vec<Script> {
        vec![self.compare_and_delete.clone(), self.compare_and_expire.clone()]
    }

    async fn take(&self, line: &Line<'_>, ask: &Ask) -> Result<Option<Lease>, LockError> {
        let generation = line.link.generation();
        let Some(lease) = set_nx(line, ask).await? else { return Ok(None) };
        let replicas = self.confirmed(line, (&ask.key, generation)).await?;
        // Replicas that have it when its lease is over have nothing.
        let replicas = if Moment::now() < lease.valid_until { replicas } else { 0 };
        if replicas >= self.replicas {
            return Ok(Some(lease));
        }
        let given_back = line.run(&self.compare_and_delete, &lease, &[]).await;
        Request::Cleanup.report(line.probe, &given_back);
        let certainty = if given_back.is_ok() { Certainty::NotApplied } else { Certainty::Unknown };
        Err(self.unconfirmed(replicas, certainty))
    }

    async fn extend(
        &self,
        line: &Line<'_>,
        lease: &mut Lease,
        ttl: Duration,
    ) -> Result<Extension, LockError> {
        let (generation, before) = (line.link.generation(), lease.valid_until);
        let extension = extend(line, &self.compare_and_expire, lease, ttl).await?;
        if extension == Extension::Gone {
            return Ok(extension);
        }
        let until = std::mem::replace(&mut lease.valid_until, before);
        let replicas = self.confirmed(line, (&lease.key, generation)).await?;
        if replicas < self.replicas {
            return Err(self.unconfirmed(replicas, Certainty::Unknown));
        }
        lease.valid_until = until;
        Ok(extension)
    }

    async fn release(&self, line: &Line<'_>, lease: &Lease) -> Result<Release, LockError> {
        let removed = line.run(&self.compare_and_delete, lease, &[]).await?;
        Ok(if removed { Release::Removed } else { Release::NotHeld })
    }
}
