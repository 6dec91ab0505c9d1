//! `mysql-get-lock`: a named lock that is held by a session.

use std::rc::Rc;
use std::time::Duration;

use async_trait::async_trait;
use serde_json::Value;

use crate::clock::Moment;
use crate::entry_base::BASE;
use crate::lock::{
    AcquireRequest, Acquisition, Extension, Lease, LeasePolicy, LockClient, LockError,
    LockInstance, Modes, Release,
};
use crate::options;
use crate::probe::Probe;
use crate::sql::connection::Cause;
use crate::sql::names;
use crate::sql::options::SqlOptions;
use crate::sql::session::SqlSession;
use crate::sql::session::source::SessionSource;
use crate::strategy::{BackendKind, Claims, Entry, InstanceSetup, Strategy};
use crate::units::Period;

pub(super) const ENTRY: Entry = Entry {
    name: "mysql-get-lock",
    summary: "MySQL named lock with GET_LOCK, held by a session; waiters block on the server",
    page: PAGE,
    claims: Claims { mutual_exclusion: true, no_leak: true, wake_up: true, ..Claims::NONE },
    renews: true,
    needs: &[BackendKind::MySql],
    schema: options::schema::<SqlOptions>,
    build: |block| Ok(Box::new(GetLock(SqlOptions::read(block)?))),
    ..BASE
};

const PAGE: &str = "\
A MySQL or MariaDB lock on a name. Waiters block on the server, which frees the lock on release or when the holder's
connection closes. The lock can be re-entered, is never written to disk and needs no renewal, so any lease policy is accepted.

**On the wire.** Each worker has its own connection, or with `connections: { pool: n }` borrows one from its acquire to its
release. Acquire is `SELECT GET_LOCK(name, seconds)` and release is
`SELECT RELEASE_LOCK(name)`, 1 round trip each. MySQL counts that timeout in whole seconds, so the acquire timeout is also sent
as the time limit of the statement. That limit can coincide with the acquisition, so `RELEASE_LOCK` follows it. A name of more
than 64 characters is replaced by its hash.

**Based on.** The locking functions in the MySQL manual.

**Limitations.** No fencing tokens, no lease and no guaranteed order of waiters. Every holder and waiter occupies a
connection, and a pool must not hand it to another thread before the release. A commit or a rollback does not release the
lock. A paused holder keeps it, and a silently partitioned one keeps it until `wait_timeout`, 8 hours by default. A holder
learns of a closed connection only from its next statement. The lock exists on one server only: a restart or a failover loses
it, and the primaries of a cluster do not share it. The server ends a deadlock at once by rejecting one acquire.
";

struct GetLock(SqlOptions);

#[async_trait(?Send)]
impl Strategy for GetLock {
    async fn open(
        &self,
        setup: &InstanceSetup,
        probe: Rc<dyn Probe>,
    ) -> Result<Box<dyn LockInstance>, LockError> {
        let address = setup.endpoints.service(BackendKind::MySql)?;
        let SqlOptions { response_timeout: Period(timeout), connections } = self.0;
        let sessions =
            SessionSource::open(address, timeout, connections, setup.workers, &probe).await?;
        Ok(Box::new(Instance { probe, sessions }))
    }

    fn options(&self) -> Value {
        options::filled(&self.0)
    }

    fn objects(&self, key: &str) -> Vec<String> {
        vec![names::plain(key)]
    }

    fn occupied_pool(&self) -> Option<u32> {
        self.0.connections.pool_size()
    }

    fn lapses(&self) -> bool {
        false
    }

    /// The server wakes the next waiter.
    fn wake_bound(&self, _lease: LeasePolicy) -> Option<Duration> {
        Some(Duration::ZERO)
    }
}

struct Instance {
    probe: Rc<dyn Probe>,
    sessions: SessionSource,
}

#[async_trait(?Send)]
impl LockInstance for Instance {
    async fn client(&self, worker: u32) -> Result<Box<dyn LockClient>, LockError> {
        Ok(Box::new(Client {
            session: self.sessions.session().await?,
            owner: format!("worker {worker}").into(),
            probe: Rc::clone(&self.probe),
            held: Vec::new(),
        }))
    }

    async fn close(self: Box<Self>) -> Result<(), LockError> {
        Ok(())
    }
}

struct Client {
    session: SqlSession,
    owner: Rc<str>,
    probe: Rc<dyn Probe>,
    /// The keys that the caller holds, once per acquisition.
    held: Vec<Rc<str>>,
}

impl Client {
    /// Releases one hold of `key`, and returns whether this session had one.
    async fn release_key(&self, key: &str) -> Result<bool, LockError> {
        let statement = format!("SELECT RELEASE_LOCK('{}')", names::plain(key));
        let reply = self.session.query(&statement).await;
        // Closing the connection is the only other way to release the lock.
        Ok(reply.inspect_err(|_| self.session.close())?.first() == Some("1"))
    }

    /// A lock belongs to its connection, which therefore stays out of the pool until the last release.
    fn return_connection_if_idle(&self) {
        if self.held.is_empty() {
            self.session.return_connection();
        }
    }

    async fn get_lock(&mut self, request: &AcquireRequest) -> Result<Acquisition, LockError> {
        let key = &request.key;
        let name = names::plain(&request.key);
        // A re-entry does not wait, so it never needs the release after a timeout.
        let wait = if self.held.contains(key) { Duration::ZERO } else { request.patience };
        let statement = if wait.is_zero() {
            format!("SELECT GET_LOCK('{name}', 0)")
        } else {
            let call = format!("GET_LOCK('{name}', {})", wait.as_secs() + 1);
            self.session.dialect().select_within(wait, &call)
        };

        let sent = Moment::now();
        match self.session.wait_for(&statement, wait).await {
            Ok(reply) if reply.first() == Some("1") => {
                self.held.push(Rc::clone(key));
                let lease = Lease::endless(Rc::clone(key), Rc::clone(&self.owner), sent);
                return Ok(Acquisition::Granted(lease.watched_by(self.session.loss())));
            }
            Ok(reply) if reply.first() == Some("0") => {}
            Err(error) if error.cause != Cause::Timeout => return Err(error.into()),
            // The statement was interrupted, which MariaDB reports as NULL.
            _ if !wait.is_zero() => drop(self.release_key(key).await?),
            _ => {}
        }
        self.probe.rejected(Moment::now().since(sent).saturating_sub(wait));
        Ok(Acquisition::Denied)
    }
}

#[async_trait(?Send)]
impl LockClient for Client {
    async fn acquire(&mut self, request: &AcquireRequest) -> Result<Acquisition, LockError> {
        Modes::EXCLUSIVE.admit(request.mode)?;
        if self.session.loss().given().is_some() {
            self.held.clear();
        }

        self.session.keep_connection().await?;
        let acquired = self.get_lock(request).await;
        self.return_connection_if_idle();
        acquired
    }

    async fn extend(&mut self, lease: &mut Lease, _ttl: Duration) -> Result<Extension, LockError> {
        Ok(if lease.lost() { Extension::Gone } else { Extension::Extended })
    }

    async fn release(&mut self, lease: Lease) -> Result<Release, LockError> {
        if lease.lost() {
            // A new session holds none of the previous session's locks.
            return Ok(Release::NotHeld);
        }

        if let Some(index) = self.held.iter().position(|it| *it == lease.key) {
            self.held.swap_remove(index);
        }
        let was_held = self.release_key(&lease.key).await;
        self.return_connection_if_idle();
        Ok(if was_held? { Release::Removed } else { Release::NotHeld })
    }
}
