//! `mysql-lease-table`: a row with an owner and an expiry time.

use std::cell::RefCell;
use std::collections::HashSet;
use std::rc::Rc;
use std::time::Duration;

use async_trait::async_trait;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::clock::Moment;
use crate::entry_base::BASE;
use crate::lock::{
    AcquireRequest, Acquisition, Extension, Lease, LeasePolicy, LockClient, LockError,
    LockInstance, Modes, Release,
};
use crate::options;
use crate::probe::Probe;
use crate::redis::polling::{Owners, lease_of};
use crate::retry::{Pauses, Retry, sleep_before_retry};
use crate::sql::connection::Cause;
use crate::sql::names::{self, LEASES};
use crate::sql::options::check_response_timeout;
use crate::sql::pool::SqlConnections;
use crate::sql::session::source::SessionSource;
use crate::sql::session::{RESPONSE_TIMEOUT, SqlError, SqlSession};
use crate::strategy::{BackendKind, Claims, Entry, InstanceSetup, Strategy};
use crate::units::Period;

pub(super) const ENTRY: Entry = Entry {
    name: "mysql-lease-table",
    summary: "a MySQL row with an owner and an expiry, as in ShedLock; waiters poll",
    page: PAGE,
    claims: Claims { mutual_exclusion: true, no_leak: true, wake_up: true, ..Claims::NONE },
    needs: &[BackendKind::MySql],
    schema: options::schema::<Options>,
    build: |block| {
        let options: Options = options::read(block)?;
        options.retry.validate("retry")?;
        check_response_timeout(options.response_timeout)?;
        Ok(Box::new(LeaseTable(options)))
    },
    ..BASE
};

const PAGE: &str = "\
Each lock is a row with its owner and the time at which it expires, by the server's clock. The lock holds no connection or
transaction, and survives a restart of the server. Waiters poll.

**On the wire.** Each statement commits on its own, so every acquisition and every release waits for the disk. Acquire is
`UPDATE … SET owner = me, expires = now + lease WHERE name = ? AND expires <= now`, preceded by `INSERT IGNORE` on the first use
of a key in an instance. Release is `UPDATE … SET expires = now WHERE name = ? AND owner = me AND expires > now`. The rows stay
in a table that lockbench creates for each trial. With `connections: { pool: n }`, each attempt and each release borrows a
connection.

**Based on.** The scheme of ShedLock's JDBC provider with `usingDbTime()`. Spring's `JdbcLockRegistry` keeps a similar row,
but deletes it on release. The statements are not those of either library.

**Limitations.** No fencing tokens, renewal, reentrancy or order of waiters. A holder that outlasts its lease overlaps with the
next, as does one whose lease is cut short by a forward step of the server's clock. A failover to an asynchronous replica can
lose the row, and so can a crash unless `innodb_flush_log_at_trx_commit` is 1.
";

/// Options of the lock.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
struct Options {
    /// Delay between the attempts of a waiter.
    retry: Retry,
    /// Timeout for connecting, and for a reply, after which the outcome is unknown.
    response_timeout: Period,
    /// Connections per instance: `per-worker` (the default) or `{ pool: n }`.
    #[serde(skip_serializing_if = "SqlConnections::is_per_worker")]
    connections: SqlConnections,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            retry: Retry::default(),
            response_timeout: Period(RESPONSE_TIMEOUT),
            connections: SqlConnections::PerWorker,
        }
    }
}

struct LeaseTable(Options);

#[async_trait(?Send)]
impl Strategy for LeaseTable {
    async fn open(
        &self,
        setup: &InstanceSetup,
        probe: Rc<dyn Probe>,
    ) -> Result<Box<dyn LockInstance>, LockError> {
        let address = setup.endpoints.service(BackendKind::MySql)?;
        let Options { response_timeout: Period(timeout), connections, .. } = self.0;
        let sessions =
            SessionSource::open(address, timeout, connections, setup.workers, &probe).await?;
        Ok(Box::new(Instance {
            probe,
            sessions,
            options: self.0,
            identity: Rc::clone(&setup.identity),
            seed: setup.seed,
            existing: Rc::default(),
        }))
    }

    fn options(&self) -> Value {
        options::filled(&self.0)
    }

    fn objects(&self, key: &str) -> Vec<String> {
        vec![names::row(key, LEASES).0]
    }

    fn keeps(&self, key: &str) -> Vec<String> {
        self.objects(key)
    }

    fn outlives_session(&self) -> bool {
        true
    }

    fn wake_bound(&self, _lease: LeasePolicy) -> Option<Duration> {
        Some(self.0.retry.longest())
    }
}

/// The keys whose rows are known to exist.
type Existing = Rc<RefCell<HashSet<Rc<str>>>>;

struct Instance {
    probe: Rc<dyn Probe>,
    sessions: SessionSource,
    options: Options,
    identity: Rc<str>,
    seed: u64,
    existing: Existing,
}

#[async_trait(?Send)]
impl LockInstance for Instance {
    async fn client(&self, worker: u32) -> Result<Box<dyn LockClient>, LockError> {
        Ok(Box::new(Client {
            session: self.sessions.session().await?,
            pauses: Pauses::new(self.options.retry, self.seed, worker),
            probe: Rc::clone(&self.probe),
            owners: Owners::new(format!("{}:{worker}", self.identity)),
            existing: Rc::clone(&self.existing),
        }))
    }

    async fn close(self: Box<Self>) -> Result<(), LockError> {
        Ok(())
    }
}

struct Client {
    session: SqlSession,
    pauses: Pauses,
    probe: Rc<dyn Probe>,
    owners: Owners,
    existing: Existing,
}

impl Client {
    /// Makes one attempt, and returns when the successful request was sent.
    async fn take(
        &self,
        key: &Rc<str>,
        owner: &str,
        ttl: Duration,
    ) -> Result<Option<Moment>, SqlError> {
        let (table, name) = names::row(key, LEASES);
        let dialect = self.session.dialect();
        let now = dialect.now();
        let owner = names::plain(owner);
        let expires = format!("{now} + {}", micros(ttl));

        // Runs a statement that acquires the lock if it matches the row, and returns its send time
        // if so.
        let try_with = async |statement: &str| {
            let sent = Moment::now();
            let taken = self.session.query(statement).await?.matched == 1;
            if !taken {
                self.probe.rejected(Moment::now().since(sent));
            }
            Ok::<_, SqlError>(taken.then_some(sent))
        };

        // On the first use of a key, the row may be missing. Inserting it also acquires the lock.
        if !self.existing.borrow().contains(key) {
            let row = format!("{table} VALUES ('{name}', '{owner}', {expires})");
            let insert = dialect.insert_if_absent(&row);
            let inserted = match try_with(&insert).await {
                Err(error) if error.cause == Cause::NoTable => {
                    let text = dialect.name_type();
                    let columns = format!("name {text} PRIMARY KEY, owner {text}, expires BIGINT");
                    self.session.create_table(&table, &columns).await?;
                    try_with(&insert).await?
                }
                inserted => inserted?,
            };
            self.existing.borrow_mut().insert(Rc::clone(key));
            if inserted.is_some() {
                return Ok(inserted);
            }
        }

        try_with(&format!(
            "UPDATE {table} SET owner = '{owner}', expires = {expires} \
             WHERE name = '{name}' AND expires <= {now}"
        ))
        .await
    }

    /// Lets `lease` expire `ttl` from now, and returns whether it was still valid.
    async fn expire_in(&self, lease: &Lease, ttl: Duration) -> Result<bool, SqlError> {
        let (table, name) = names::row(&lease.key, LEASES);
        let now = self.session.dialect().now();
        let statement = format!(
            "UPDATE {table} SET expires = {now} + {} \
             WHERE name = '{name}' AND owner = '{}' AND expires > {now}",
            micros(ttl),
            names::plain(&lease.owner)
        );
        Ok(self.session.query(&statement).await?.matched == 1)
    }
}

/// Rounds up, so that the server never ends a lease before the client does.
fn micros(duration: Duration) -> u128 {
    duration.as_nanos().div_ceil(1000)
}

#[async_trait(?Send)]
impl LockClient for Client {
    async fn acquire(&mut self, request: &AcquireRequest) -> Result<Acquisition, LockError> {
        Modes::EXCLUSIVE.admit(request.mode)?;
        let ttl = lease_of(request, true)?;
        let owner = self.owners.next();

        let began = Moment::now();
        for tries in 0.. {
            // The lease does not begin during the wait for a connection.
            self.session.keep_connection().await?;
            let taken = self.take(&request.key, &owner, ttl).await;
            self.session.return_connection();

            if let Some(sent) = taken? {
                let key = Rc::clone(&request.key);
                return Ok(Acquisition::Granted(Lease::new(key, owner, sent, ttl)));
            }
            match self.pauses.next(tries, began, request.patience) {
                Some(pause) => sleep_before_retry(pause, &*self.probe).await,
                None => break,
            }
        }
        Ok(Acquisition::Denied)
    }

    async fn extend(&mut self, lease: &mut Lease, ttl: Duration) -> Result<Extension, LockError> {
        let sent = Moment::now();
        if !self.expire_in(lease, ttl).await? {
            return Ok(Extension::Gone);
        }
        lease.valid_until = sent + ttl;
        Ok(Extension::Extended)
    }

    async fn release(&mut self, lease: Lease) -> Result<Release, LockError> {
        let held = self.expire_in(&lease, Duration::ZERO).await?;
        Ok(if held { Release::Removed } else { Release::NotHeld })
    }
}
