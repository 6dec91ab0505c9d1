//! `redis-lua-wait`: `redis-lua` in which an acquire succeeds only once replicas acknowledge it.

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
use crate::redis::polling::{
    AcquireArgs, BASE, CLAIMS, PollingOptions, PollingStrategy, Wire, set_nx,
};
use crate::retry::Retry;
use crate::strategy::{BackendKind, Entry, OptionError};
use crate::units::Period;

pub(super) const ENTRY: Entry = Entry {
    name: "redis-lua-wait",
    summary: "redis-lua on replicated Redis, with WAIT after each acquisition",
    page: PAGE,
    claims: CLAIMS,
    needs: &[BackendKind::RedisReplicated],
    commands: |_| &["SET", "WAIT", "GET", "DEL", "PEXPIRE", "EVALSHA", "EVAL", "SCRIPT|LOAD"],
    schema: options::schema::<WaitOptions>,
    build: |block| {
        let wait: WaitOptions = options::read(block)?;
        wait.validate()?;
        let options = options::filled(&wait);
        Ok(Box::new(PollingStrategy {
            wire: ReplicatedLock::new(&wait),
            polling: wait.polling(),
            options,
        }))
    },
    ..BASE
};

const PAGE: &str = "\
The usual mitigation for locks lost in a failover: after acquiring, the client waits for replicas to acknowledge the lock.

**On the wire.** Acquire: `SET key owner NX PX milliseconds` (1 round trip per attempt). On success,
`WAIT replicas milliseconds` follows on the same connection (1 round trip plus replication lag). If too few replicas
acknowledge in time, the client releases the lock and returns an error, since no other client holds it. Extend: as in
`redis-lua`, followed by the same `WAIT`. The wait counts against the lease, so keep `replicas-timeout` well below it.
Release: as in `redis-lua`, without `WAIT`, because a lost release costs only time. Waiters poll.

**Based on.** The `WAIT` documentation, applied to `redis-lua`. Redisson waits for all replicas, but accepts one
acknowledgement.

**Limitations.** `WAIT` does not make Redis strongly consistent: if `replicas` is less than the number of replicas, one
without the lock can be promoted. No acquire succeeds while the replicas are partitioned. Work that outlives the lease
overlaps with the next holder. With `backend: redis-cluster`, a lock acquired during slot migration may be released as
unconfirmed.
";

/// Options of `redis-lua-wait`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
struct WaitOptions {
    /// Delay between attempts.
    retry: Retry,
    /// Connections per instance: `per-worker`, `{ shared: n }` or `{ pool: n }`.
    connections: Connections,
    /// Sets `TCP_NODELAY`.
    nodelay: bool,
    /// Response timeout, after which the outcome is unknown.
    response_timeout: Period,
    /// Connection timeout.
    connect_timeout: Period,
    /// Number of replicas that must acknowledge the lock.
    replicas: u32,
    /// Timeout for replica acknowledgements.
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

    fn validate(&self) -> Result<(), OptionError> {
        self.polling().validate()?;
        let refused = |path: &str, message: &str| {
            Err(OptionError { path: path.to_owned(), message: message.to_owned() })
        };
        if self.replicas == 0 {
            return refused(
                "replicas",
                "must be at least 1: use `redis-lua` to skip waiting for replicas",
            );
        }
        if self.replicas_timeout.0.is_zero() {
            return refused(
                "replicas-timeout",
                "0 would wait forever: use a positive timeout, for example 1s",
            );
        }
        if self.replicas_timeout >= self.response_timeout {
            return refused("replicas-timeout", "must be less than response-timeout");
        }
        Ok(())
    }
}

#[derive(Clone)]
struct ReplicatedLock {
    replicas: u32,
    limit: Duration,
    compare_and_delete: Script,
    compare_and_expire: Script,
}

impl ReplicatedLock {
    fn new(options: &WaitOptions) -> Self {
        Self {
            replicas: options.replicas,
            limit: options.replicas_timeout.0,
            compare_and_delete: compare_and_delete(),
            compare_and_expire: compare_and_expire(),
        }
    }

    /// Sends `WAIT` and returns how many replicas acknowledged the write to `key`, which was sent
    /// when the link's `generation` counter had the given value. Returns 0 if the counter has
    /// changed since, because of a reconnect or a redirect.
    async fn acknowledgements(
        &self,
        line: &Line<'_>,
        key: &str,
        generation: u64,
    ) -> Result<u32, LockError> {
        let mut wait = redis::cmd("WAIT");
        wait.arg(self.replicas).arg(millis(self.limit));
        let waited = line.link.at(key, async |link| link.query(&wait).await).await;
        // The write was already applied, so an error here has an unknown outcome.
        let replicas =
            waited.map_err(|error: LockError| error.after_an_effect(line.link.server()))?;
        // A new connection may reach another master, whose replicas never saw the write, so its
        // acknowledgements do not count.
        Ok(if line.link.generation() == generation { replicas } else { 0 })
    }

    /// The error for too few acknowledgements.
    fn unconfirmed(&self, replicas: u32, certainty: Certainty) -> LockError {
        LockError::NoQuorum {
            answered: replicas as usize,
            nodes: self.replicas as usize,
            reason: "too few replicas acknowledged the lock in time".to_owned(),
            certainty,
        }
    }
}

impl Wire for ReplicatedLock {
    fn scripts(&self) -> Vec<Script> {
        vec![self.compare_and_delete.clone(), self.compare_and_expire.clone()]
    }

    async fn take(&self, line: &Line<'_>, args: &AcquireArgs) -> Result<Option<Lease>, LockError> {
        let generation = line.link.generation();
        let Some(lease) = set_nx(line, args).await? else { return Ok(None) };

        let replicas = self.acknowledgements(line, &args.key, generation).await?;
        // Acknowledgements that arrive after the lease has expired do not count.
        let replicas = if Moment::now() < lease.valid_until { replicas } else { 0 };
        if replicas >= self.replicas {
            return Ok(Some(lease));
        }

        // Too few replicas have the lock, so undo the acquisition.
        let released = line.run(&self.compare_and_delete, &lease, &[]).await;
        Request::Cleanup.report(line.probe, &released);
        let certainty = if released.is_ok() { Certainty::NotApplied } else { Certainty::Unknown };
        Err(self.unconfirmed(replicas, certainty))
    }

    async fn extend(
        &self,
        line: &Line<'_>,
        lease: &mut Lease,
        ttl: Duration,
    ) -> Result<Extension, LockError> {
        let generation = line.link.generation();
        let before = lease.valid_until;
        let extension = extend(line, &self.compare_and_expire, lease, ttl).await?;
        if extension == Extension::Gone {
            return Ok(extension);
        }

        // The new expiry counts only once the replicas have acknowledged it.
        let until = std::mem::replace(&mut lease.valid_until, before);
        let replicas = self.acknowledgements(line, &lease.key, generation).await?;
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
