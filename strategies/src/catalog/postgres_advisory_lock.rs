//! `postgres-advisory-lock`: a lock on a numeric key, scoped to a session or a transaction.

use std::rc::Rc;
use std::time::Duration;

use async_trait::async_trait;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tokio::time::{sleep, timeout};
use tokio_postgres::Error;
use tokio_postgres::error::SqlState;

use crate::clock::Moment;
use crate::entry_base::BASE;
use crate::lock::{
    AcquireRequest, Acquisition, Extension, Lease, LeasePolicy, LockClient, LockError,
    LockInstance, Modes, Release,
};
use crate::net::diagnosis;
use crate::options;
use crate::postgres::session::PostgresSession;
use crate::probe::Probe;
use crate::sql::names;
use crate::sql::options::check_response_timeout;
use crate::sql::pool::{Pool, Slot, SqlConnections};
use crate::strategy::{BackendKind, Claims, Entry, InstanceSetup, ServerAddress, Strategy};
use crate::units::Period;

pub(super) const ENTRY: Entry = Entry {
    name: "postgres-advisory-lock",
    summary: "PostgreSQL advisory lock at session or transaction level; \
        waiters queue on the server",
    page: PAGE,
    claims: Claims {
        mutual_exclusion: true,
        no_leak: true,
        fifo: true,
        no_starvation: true,
        wake_up: true,
        tokens: false,
    },
    renews: true,
    needs: &[BackendKind::Postgres],
    schema: options::schema::<PostgresOptions>,
    build: |block| {
        let options: PostgresOptions = options::read(block)?;
        check_response_timeout(options.response_timeout)?;
        Ok(Box::new(PostgresAdvisoryLock { options }))
    },
    ..BASE
};

const PAGE: &str = "\
A PostgreSQL lock on an application-defined number. Waiters block on the server in arrival order, without polling. The server
frees the lock on release or when the holder's connection closes. The lock is never written to disk and needs no renewal, so
any lease policy is accepted.

**On the wire.** Each worker has its own connection, or with `connections: { pool: n }` borrows one from its acquire to its
release. The number is the 64-bit FNV-1a hash of the lock name. With
`level: session`, acquire is `SELECT pg_advisory_lock(number)`, or `pg_try_advisory_lock` if the acquire timeout is 0, and
release is `SELECT pg_advisory_unlock(number)`. Each takes 1 round trip and is prepared on connect. The acquire timeout is
sent as `lock_timeout` whenever it changes. A timeout can coincide with the acquisition, so `pg_advisory_unlock` follows
every timeout (the server logs a warning if nothing was held). With `level: transaction`, acquire is
`BEGIN; SET LOCAL lock_timeout = n; SELECT pg_advisory_xact_lock(number)` in one message, and release is `COMMIT`.

**Based on.** The advisory lock functions in the PostgreSQL manual. Tests verify mutual exclusion against direct calls with
the same numbers.

**Limitations.** No fencing tokens and no lease. A paused holder keeps the lock; a silently partitioned one keeps it until
the server's TCP connection times out, hours by default (`tcp_keepalives_idle`). A server crash loses all locks, and a
promoted standby has none. Behind a transaction-mode pooler such as PgBouncer, a session-level acquire and its release reach
different sessions: use `level: transaction`. At that level, all locks of a worker share one transaction and are freed
together by the last release. A worker that is cancelled while waiting loses its connection and every lock held on it.
";

/// Minimum delay after a failed connection attempt.
const RECONNECT_DELAY: Duration = Duration::from_millis(100);

/// Options of the lock.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
struct PostgresOptions {
    /// Lock scope: `session` (held until released) or `transaction` (held until it ends).
    level: Level,
    /// Timeout for connecting, and for a reply beyond the acquire timeout, after which the outcome is unknown.
    response_timeout: Period,
    /// Connections per instance: `per-worker` (the default) or `{ pool: n }`.
    #[serde(skip_serializing_if = "SqlConnections::is_per_worker")]
    connections: SqlConnections,
}

/// The scope of a lock.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum Level {
    /// Held by the session until released.
    #[default]
    Session,
    /// Held until the transaction ends.
    Transaction,
}

impl Default for PostgresOptions {
    fn default() -> Self {
        Self {
            level: Level::default(),
            response_timeout: Period(Duration::from_secs(10)),
            connections: SqlConnections::PerWorker,
        }
    }
}

/// The advisory lock key for a name: its 64-bit FNV-1a hash.
fn number(name: &str) -> i64 {
    names::hash(name).cast_signed()
}

struct PostgresAdvisoryLock {
    options: PostgresOptions,
}

#[async_trait(?Send)]
impl Strategy for PostgresAdvisoryLock {
    async fn open(
        &self,
        setup: &InstanceSetup,
        probe: Rc<dyn Probe>,
    ) -> Result<Box<dyn LockInstance>, LockError> {
        let address = setup.endpoints.service(BackendKind::Postgres)?.clone();
        let shared = Shared { address, options: self.options, probe, pool: None };
        let connect = || shared.open_session();
        let pool =
            Pool::open(self.options.connections, setup.workers, &shared.probe, connect).await?;
        Ok(Box::new(Instance(Rc::new(Shared { pool, ..shared }))))
    }

    fn options(&self) -> Value {
        options::filled(&self.options)
    }

    fn objects(&self, key: &str) -> Vec<String> {
        vec![number(key).to_string()]
    }

    fn occupied_pool(&self) -> Option<u32> {
        self.options.connections.pool_size()
    }

    fn lapses(&self) -> bool {
        false
    }

    fn releases_together(&self) -> bool {
        self.options.level == Level::Transaction
    }

    /// The server wakes the next waiter.
    fn wake_bound(&self, _lease: LeasePolicy) -> Option<Duration> {
        Some(Duration::ZERO)
    }
}

/// State shared by the workers of an instance.
struct Shared {
    address: ServerAddress,
    options: PostgresOptions,
    probe: Rc<dyn Probe>,
    pool: Option<Rc<Pool<PostgresSession>>>,
}

/// The session of a worker, with its place in the pool if it is borrowed.
struct WorkerSession {
    session: PostgresSession,
    slot: Option<Slot>,
}

impl Shared {
    /// Borrows a session from the pool, or else opens one.
    async fn worker_session(&self) -> Result<WorkerSession, LockError> {
        let Some(pool) = &self.pool else {
            return Ok(WorkerSession { session: self.open_session().await?, slot: None });
        };

        let (slot, idle) = pool.borrow(self.options.response_timeout.0).await.map_err(|error| {
            LockError::Unreachable { server: self.address.to_string(), reason: error.to_string() }
        })?;
        let session = match idle.filter(PostgresSession::is_open) {
            Some(session) => session,
            None => self.open_session().await?,
        };
        Ok(WorkerSession { session, slot: Some(slot) })
    }

    async fn open_session(&self) -> Result<PostgresSession, LockError> {
        let patience = self.options.response_timeout.0;
        let opening = async {
            let session = PostgresSession::open(&self.address, patience).await?;
            if matches!(self.options.level, Level::Session) {
                session.prepared().await?;
            }
            Ok::<_, tokio_postgres::Error>(session)
        };

        let server = self.address.to_string();
        let reason = match timeout(patience, opening).await {
            Ok(Ok(session)) => return Ok(session),
            Ok(Err(error)) if error.code() == Some(&SqlState::DUPLICATE_PSTATEMENT) => {
                "sessions are shared, as by a transaction-mode pooler; use `level: transaction`"
                    .to_owned()
            }
            Ok(Err(error)) if error.code() == Some(&SqlState::TOO_MANY_CONNECTIONS) => format!(
                "{}; raise max_connections or the CONNECTION LIMIT, or lower `clients`",
                error_message(&error)
            ),
            Ok(Err(error)) => error_message(&error),
            Err(_) => format!("timed out after {} ms", patience.as_millis()),
        };

        // Without this delay, a rejected worker would retry immediately.
        sleep(RECONNECT_DELAY).await;
        Err(LockError::Unreachable { server, reason })
    }

    /// Converts an error that occurred after a request was sent.
    fn explain(&self, error: &Error) -> LockError {
        let server = self.address.to_string();
        let reason = error_message(error);
        // A rejection by the server has an error code; anything else is a connection failure.
        match error.as_db_error() {
            Some(reply) if *reply.code() == SqlState::T_R_DEADLOCK_DETECTED => {
                LockError::Deadlock { server, reason }
            }
            Some(_) => LockError::Refused { server, reason },
            None => LockError::Lost { server, reason },
        }
    }
}

/// The error message, using the server's text if there is one.
fn error_message(error: &Error) -> String {
    match (error.as_db_error(), diagnosis::io_cause(error)) {
        (Some(reply), _) => reply.message().to_owned(),
        (_, Some(io)) => diagnosis::explain(io).unwrap_or_else(|| format!("{error}: {io}")),
        _ => error.to_string(),
    }
}

struct Instance(Rc<Shared>);

#[async_trait(?Send)]
impl LockInstance for Instance {
    async fn client(&self, worker: u32) -> Result<Box<dyn LockClient>, LockError> {
        let session = match self.0.pool {
            Some(_) => None,
            None => Some(self.0.worker_session().await?),
        };
        let owner = format!("worker {worker}").into();
        Ok(Box::new(PostgresClient { shared: Rc::clone(&self.0), session, owner }))
    }

    async fn close(self: Box<Self>) -> Result<(), LockError> {
        Ok(())
    }
}

/// A worker. The connection that it has closes when it is dropped.
struct PostgresClient {
    shared: Rc<Shared>,
    /// The worker's session. Each call takes it out until the reply arrives, so that cancelling the
    /// call closes the connection instead of leaving it in an unknown state.
    session: Option<WorkerSession>,
    owner: Rc<str>,
}

impl PostgresClient {
    /// Waits up to `patience` for the server's reply, and drops the connection on timeout.
    async fn ask<T>(
        &mut self,
        own: WorkerSession,
        patience: Duration,
        request: impl AsyncFnOnce(&PostgresSession) -> Result<T, Error>,
    ) -> Result<T, LockError> {
        let answer = timeout(patience, request(&own.session)).await;
        let Ok(answer) = answer else {
            let server = self.shared.address.to_string();
            let reason = format!("timed out after {} ms", patience.as_millis());
            return Err(LockError::Lost { server, reason });
        };

        let answer = answer.map_err(|error| self.shared.explain(&error));
        if !matches!(answer, Err(LockError::Lost { .. })) && own.session.is_open() {
            match &self.shared.pool {
                Some(pool) if !own.session.holds_locks() => pool.give_back(own.session, own.slot),
                _ => self.session = Some(own),
            }
        }
        answer
    }
}

#[async_trait(?Send)]
impl LockClient for PostgresClient {
    async fn acquire(&mut self, request: &AcquireRequest) -> Result<Acquisition, LockError> {
        Modes::EXCLUSIVE.admit(request.mode)?;
        let own = match self.session.take().filter(|last| last.session.is_open()) {
            Some(own) => own,
            None => self.shared.worker_session().await?,
        };
        let loss = own.session.loss().clone();

        let sent = Moment::now();
        let key = number(&request.key);
        let patience = request.patience;
        let PostgresOptions { level, response_timeout, .. } = self.shared.options;
        let taking = async |session: &PostgresSession| match level {
            Level::Session => session.take(key, patience).await,
            Level::Transaction => session.take_in_transaction(key, patience).await,
        };
        if !self.ask(own, patience + response_timeout.0, taking).await? {
            self.shared.probe.rejected(Moment::now().since(sent).saturating_sub(patience));
            return Ok(Acquisition::Denied);
        }

        let lease = Lease::endless(Rc::clone(&request.key), Rc::clone(&self.owner), sent);
        Ok(Acquisition::Granted(lease.watched_by(loss)))
    }

    async fn extend(&mut self, lease: &mut Lease, _ttl: Duration) -> Result<Extension, LockError> {
        Ok(if lease.lost() { Extension::Gone } else { Extension::Extended })
    }

    async fn release(&mut self, lease: Lease) -> Result<Release, LockError> {
        if lease.lost() {
            // A new session holds none of the previous session's locks.
            self.session.take_if(|last| !last.session.is_open());
            return Ok(Release::NotHeld);
        }
        let Some(own) = self.session.take() else { return Ok(Release::NotHeld) };

        let key = number(&lease.key);
        let level = self.shared.options.level;
        let releasing = async |session: &PostgresSession| match level {
            Level::Session => session.release(key).await,
            Level::Transaction => session.end_transaction().await.map(|()| true),
        };
        let held = self.ask(own, self.shared.options.response_timeout.0, releasing).await?;
        Ok(if held { Release::Removed } else { Release::NotHeld })
    }
}
