//! A lock on a row with `SELECT … FOR UPDATE`, held by a transaction.

use std::cell::RefCell;
use std::collections::HashSet;
use std::rc::Rc;
use std::time::Duration;

use async_trait::async_trait;
use serde_json::Value;
use tokio::sync::Mutex;

use crate::clock::Moment;
use crate::lock::{
    AcquireRequest, Acquisition, Extension, Lease, LeasePolicy, LockClient, LockError,
    LockInstance, Modes, Release,
};
use crate::probe::Probe;
use crate::sql::connection::Cause;
use crate::sql::dialect::Dialect;
use crate::sql::names::{self, ROW_LOCKS};
use crate::sql::options::SqlOptions;
use crate::sql::session::source::SessionSource;
use crate::sql::session::{SqlError, SqlSession};
use crate::strategy::{Claims, Entry, InstanceSetup, OptionError, Strategy};
use crate::units::Period;
use crate::{entry_base, options};

/// The acquire timeout that stands in for 0 on a server without `NOWAIT`. A time limit can also end
/// a statement that waits for no lock, so it must be well above the time that one takes.
pub const SHORTEST_WAIT: Duration = Duration::from_millis(10);

pub(crate) const BASE: Entry = Entry {
    claims: Claims { mutual_exclusion: true, no_leak: true, wake_up: true, ..Claims::NONE },
    renews: true,
    schema: options::schema::<SqlOptions>,
    ..entry_base::BASE
};

pub(crate) fn build(dialect: Dialect, block: &Value) -> Result<Box<dyn Strategy>, OptionError> {
    Ok(Box::new(RowLock { dialect, options: SqlOptions::read(block)? }))
}

struct RowLock {
    dialect: Dialect,
    options: SqlOptions,
}

#[async_trait(?Send)]
impl Strategy for RowLock {
    async fn open(
        &self,
        setup: &InstanceSetup,
        probe: Rc<dyn Probe>,
    ) -> Result<Box<dyn LockInstance>, LockError> {
        let address = setup.endpoints.service(self.dialect.backend())?;
        let SqlOptions { response_timeout: Period(timeout), connections } = self.options;
        let sessions =
            SessionSource::open(address, timeout, connections, setup.workers, &probe).await?;
        let spare = Mutex::new(SqlSession::new(address, timeout)?.counted());
        let shared = Shared { sessions, probe, spare, existing: RefCell::default() };
        Ok(Box::new(Instance(Rc::new(shared))))
    }

    fn options(&self) -> Value {
        options::filled(&self.options)
    }

    fn objects(&self, key: &str) -> Vec<String> {
        vec![names::row(key, ROW_LOCKS).0]
    }

    fn keeps(&self, key: &str) -> Vec<String> {
        self.objects(key)
    }

    fn connections_aside(&self) -> u32 {
        1
    }

    fn occupied_pool(&self) -> Option<u32> {
        self.options.connections.pool_size()
    }

    fn lapses(&self) -> bool {
        false
    }

    fn is_transaction(&self) -> bool {
        true
    }

    /// The server wakes the next waiter.
    fn wake_bound(&self, _lease: LeasePolicy) -> Option<Duration> {
        Some(Duration::ZERO)
    }
}

/// State shared by the workers of an instance.
struct Shared {
    sessions: SessionSource,
    probe: Rc<dyn Probe>,
    /// Creates the rows for workers that are in a transaction. Created there, a row would vanish on
    /// rollback, and MySQL's gap locks would cause deadlocks that the caller has no part in.
    spare: Mutex<SqlSession>,
    /// The keys whose rows are known to exist.
    existing: RefCell<HashSet<Rc<str>>>,
}

struct Instance(Rc<Shared>);

#[async_trait(?Send)]
impl LockInstance for Instance {
    async fn client(&self, worker: u32) -> Result<Box<dyn LockClient>, LockError> {
        Ok(Box::new(Client {
            shared: Rc::clone(&self.0),
            session: Rc::new(self.0.sessions.session().await?),
            owner: format!("worker {worker}").into(),
            holds: 0,
        }))
    }

    async fn close(self: Box<Self>) -> Result<(), LockError> {
        Ok(())
    }
}

struct Client {
    shared: Rc<Shared>,
    session: Rc<SqlSession>,
    owner: Rc<str>,
    /// The acquisitions of the open transaction that are not released yet.
    holds: u32,
}

/// Creates the row of `key`, and its table, unless they exist.
async fn create_row(session: &SqlSession, key: &str) -> Result<(), SqlError> {
    let (table, name) = names::row(key, ROW_LOCKS);
    let dialect = session.dialect();
    // Look first, because in MySQL an insert waits for the holder of an existing row.
    match session.query(&format!("SELECT 1 FROM {table} WHERE name = '{name}'")).await {
        Ok(reply) if !reply.rows.is_empty() => return Ok(()),
        Err(error) if error.cause != Cause::NoTable => return Err(error),
        Err(_) => {
            let columns = format!("name {} PRIMARY KEY", dialect.name_type());
            session.create_table(&table, &columns).await?;
        }
        Ok(_) => {}
    }

    session.insert_if_absent(&format!("{table} (name) VALUES ('{name}')")).await
}

impl Client {
    async fn ensure_row(&self, key: &Rc<str>) -> Result<(), SqlError> {
        if self.shared.existing.borrow().contains(key) {
            return Ok(());
        }
        if self.session.in_transaction() {
            create_row(&*self.shared.spare.lock().await, key).await?;
        } else {
            create_row(&self.session, key).await?;
        }
        self.shared.existing.borrow_mut().insert(Rc::clone(key));
        Ok(())
    }

    async fn lock_row(&self, request: &AcquireRequest) -> Result<(), SqlError> {
        let session = &*self.session;
        let key = &request.key;
        let patience = request.patience;
        self.ensure_row(key).await?;

        let (table, name) = names::row(key, ROW_LOCKS);
        let selection = format!("1 FROM {table} WHERE name = '{name}' FOR UPDATE");
        session.begin().await?;

        let statement = match patience {
            Duration::ZERO if session.has_nowait() => format!("SELECT {selection} NOWAIT"),
            Duration::ZERO => session.dialect().select_within(SHORTEST_WAIT, &selection),
            _ => session.dialect().select_within(patience, &selection),
        };
        // If this transaction holds other rows, a timeout must not abort it.
        let reply = match self.holds {
            0 => session.wait_for(&statement, patience).await,
            _ => session.attempt(&statement, patience).await,
        };

        let locked = match reply {
            Ok(reply) if reply.rows.is_empty() => Err(session.unexpected(&reply)),
            Ok(_) => Ok(()),
            Err(error) => Err(error),
        };
        // The row may be gone, so make the next acquire look for it again.
        if locked.as_ref().is_err_and(|error| error.cause != Cause::Timeout) {
            self.shared.existing.borrow_mut().remove(key);
        }
        locked
    }
}

#[async_trait(?Send)]
impl LockClient for Client {
    async fn acquire(&mut self, request: &AcquireRequest) -> Result<Acquisition, LockError> {
        Modes::EXCLUSIVE.admit(request.mode)?;
        if self.holds == 0 && self.session.loss().given().is_some() {
            // A cancelled acquire left a transaction without a connection.
            self.session.abandon();
        }

        let sent = Moment::now();
        let Err(error) = self.lock_row(request).await else {
            self.holds += 1;
            let lease = Lease::endless(Rc::clone(&request.key), Rc::clone(&self.owner), sent);
            return Ok(Acquisition::Granted(lease.watched_by(self.session.loss())));
        };

        if self.holds == 0 {
            self.session.roll_back().await;
        }
        self.shared.probe.rejected(Moment::now().since(sent).saturating_sub(request.patience));
        if error.cause == Cause::Timeout { Ok(Acquisition::Denied) } else { Err(error.into()) }
    }

    async fn extend(&mut self, lease: &mut Lease, _ttl: Duration) -> Result<Extension, LockError> {
        let gone = lease.lost() || self.session.aborted_at().is_some();
        Ok(if gone { Extension::Gone } else { Extension::Extended })
    }

    /// The last release ends the transaction, which frees all its rows.
    async fn release(&mut self, lease: Lease) -> Result<Release, LockError> {
        let gone = self.holds == 0 || lease.lost() || self.session.aborted_at().is_some();
        self.holds = self.holds.saturating_sub(1);
        if self.holds == 0 {
            let finished = self.session.finish().await;
            // If the lock was lost anyway, a failure to end its transaction is not an error.
            if !gone {
                finished?;
            }
        }
        Ok(if gone { Release::NotHeld } else { Release::Removed })
    }

    async fn prepare(&self, key: &Rc<str>) -> Result<(), LockError> {
        Ok(self.ensure_row(key).await?)
    }

    fn transaction(&self) -> Option<&Rc<SqlSession>> {
        Some(&self.session)
    }
}
