//! `redis-lua`: compare and delete in one atomic step on the server.

use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::lock::{Extension, Lease, LockError, Release};
use crate::options;
use crate::redis::client::link::RedisLink;
use crate::redis::client::links::Connections;
use crate::redis::client::script::Script;
use crate::redis::line::{Line, compare_and_delete, compare_and_expire, extend};
use crate::redis::polling::{
    AcquireArgs, BASE, CLAIMS, PollingOptions, PollingStrategy, Wire, set_nx,
};
use crate::retry::Retry;
use crate::strategy::Entry;
use crate::units::Period;

pub(super) const ENTRY: Entry = Entry {
    name: "redis-lua",
    summary: "SET NX PX, released by an atomic compare-and-delete, as in most libraries",
    page: PAGE,
    claims: CLAIMS,
    commands,
    schema: options::schema::<LuaOptions>,
    build: |block| {
        let lua: LuaOptions = options::read(block)?;
        let polling = lua.polling();
        polling.validate()?;
        let options = options::filled(&lua);
        Ok(Box::new(PollingStrategy { wire: Lua::new(lua.delete), polling, options }))
    },
    ..BASE
};

fn commands(block: &Value) -> &'static [&'static str] {
    match options::read(block).unwrap_or_else(|_| LuaOptions::default()).delete {
        Delete::Script => &["SET", "GET", "DEL", "PEXPIRE", "EVALSHA", "EVAL", "SCRIPT|LOAD"],
        Delete::Delex => {
            &["SET", "GET", "DELEX", "PEXPIRE", "EVALSHA", "EVAL", "SCRIPT|LOAD", "COMMAND|INFO"]
        }
        Delete::Delifeq => {
            &["SET", "GET", "DELIFEQ", "PEXPIRE", "EVALSHA", "EVAL", "SCRIPT|LOAD", "COMMAND|INFO"]
        }
    }
}

const PAGE: &str = "\
The lock that most libraries implement: both acquire and release are atomic.

**On the wire.** Acquire: `SET key owner NX PX milliseconds` (1 round trip per attempt). Release: `EVALSHA` of a script that
deletes the key only if it still holds the client's owner value (1 round trip). Extend: `EVALSHA` of a script that resets the
TTL under the same condition (1 round trip). Both scripts are loaded on connect. If the server loses them (restart,
`SCRIPT FLUSH`), one `EVAL` reloads the script and is counted separately. `delete: delex` releases with
`DELEX key IFEQ owner` (Redis 8.4), and `delete: delifeq` with `DELIFEQ key owner` (Valkey 9); a server without the command
is rejected before the trial. Waiters poll.

**Based on.** The commands of redis-py `Lock` (`34817ce2`), and the single-server release of redsync (v4.17.0) and redlock-rb
(2.0.6). Unlike redis-py's defaults, there is always a lease, extending replaces the TTL instead of adding to it, and the
retry delay is an option (redis-py: 100 ms).

**Limitations.** It never deletes another client's lock, but the lease is not renewed, so work that outlives it overlaps with
the next holder. A promoted asynchronous replica may not have the lock. Waiters notice a free lock only at their next poll,
in no particular order. Not re-entrant: a nested acquire blocks on its own lock.
";

/// The atomic compare-and-delete used to release the lock.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum Delete {
    /// A Lua script: works on every server.
    #[default]
    Script,
    /// `DELEX key IFEQ owner`: Redis 8.4 or newer.
    Delex,
    /// `DELIFEQ key owner`: Valkey 9 or newer.
    Delifeq,
}

/// Options of `redis-lua`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
struct LuaOptions {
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
    /// Release method: `script`, `delex` or `delifeq`.
    delete: Delete,
}

impl Default for LuaOptions {
    fn default() -> Self {
        let PollingOptions { retry, connections, nodelay, response_timeout, connect_timeout } =
            PollingOptions::default();
        let delete = Delete::default();
        Self { retry, connections, nodelay, response_timeout, connect_timeout, delete }
    }
}

impl LuaOptions {
    fn polling(&self) -> PollingOptions {
        let Self { retry, connections, nodelay, response_timeout, connect_timeout, delete: _ } =
            *self;
        PollingOptions { retry, connections, nodelay, response_timeout, connect_timeout }
    }
}

#[derive(Clone)]
struct Lua {
    delete: Delete,
    compare_and_delete: Script,
    compare_and_expire: Script,
}

impl Lua {
    fn new(delete: Delete) -> Self {
        Self {
            delete,
            compare_and_delete: compare_and_delete(),
            compare_and_expire: compare_and_expire(),
        }
    }
}

impl Wire for Lua {
    fn scripts(&self) -> Vec<Script> {
        vec![self.compare_and_delete.clone(), self.compare_and_expire.clone()]
    }

    async fn check(&self, link: &RedisLink) -> Result<(), LockError> {
        match self.delete {
            Delete::Delex if !has_command(link, "DELEX").await? => Err(LockError::Unsupported(
                "the server does not support DELEX (added in Redis 8.4): use `delete: script`",
            )),
            Delete::Delifeq if !has_command(link, "DELIFEQ").await? => Err(LockError::Unsupported(
                "the server does not support DELIFEQ (added in Valkey 9): use `delete: script`",
            )),
            Delete::Script | Delete::Delex | Delete::Delifeq => Ok(()),
        }
    }

    async fn take(&self, line: &Line<'_>, args: &AcquireArgs) -> Result<Option<Lease>, LockError> {
        set_nx(line, args).await
    }

    async fn extend(
        &self,
        line: &Line<'_>,
        lease: &mut Lease,
        ttl: Duration,
    ) -> Result<Extension, LockError> {
        extend(line, &self.compare_and_expire, lease, ttl).await
    }

    async fn release(&self, line: &Line<'_>, lease: &Lease) -> Result<Release, LockError> {
        let key = &*lease.key;
        let owner = &*lease.owner;
        let removed = match self.delete {
            Delete::Script => line.run(&self.compare_and_delete, lease, &[]).await?,
            Delete::Delex => line.done(redis::cmd("DELEX").arg(key).arg("IFEQ").arg(owner)).await?,
            Delete::Delifeq => line.done(redis::cmd("DELIFEQ").arg(key).arg(owner)).await?,
        };
        Ok(if removed { Release::Removed } else { Release::NotHeld })
    }
}

/// Whether the server supports the command `name`.
async fn has_command(link: &RedisLink, name: &str) -> Result<bool, LockError> {
    let answer: redis::Value = link.query(redis::cmd("COMMAND").arg("INFO").arg(name)).await?;
    match answer {
        redis::Value::Array(commands) => {
            Ok(commands.first().is_some_and(|command| *command != redis::Value::Nil))
        }
        answer => Err(link.unexpected(&answer)),
    }
}
