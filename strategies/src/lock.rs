//! The lock interface: acquire, extend, release, and leases.

use std::cell::OnceCell;
use std::num::NonZeroU32;
use std::rc::Rc;
use std::time::Duration;

use async_trait::async_trait;

use crate::clock::Moment;
pub use crate::lock_error::{Certainty, LockError};
pub use crate::loss_notice::LossNotice;
use crate::sql::session::SqlSession;

/// The mode in which a lock is requested.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mode {
    /// A single holder.
    Exclusive,
    /// Shared with other readers, excluding any exclusive holder.
    Shared,
    /// One permit of a semaphore.
    Permit {
        /// The total number of permits. All clients of a lock must pass the same number.
        of: NonZeroU32,
    },
}

/// The modes that a lock supports. Requests in any other mode are rejected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Modes {
    /// [`Mode::Exclusive`].
    pub exclusive: bool,
    /// [`Mode::Shared`].
    pub shared: bool,
    /// [`Mode::Permit`], with any number of permits.
    pub permits: bool,
}

impl Modes {
    /// A plain lock.
    pub const EXCLUSIVE: Self = Self { exclusive: true, shared: false, permits: false };
    /// A read-write lock.
    pub const READ_WRITE: Self = Self { shared: true, ..Self::EXCLUSIVE };
    /// A semaphore. An exclusive request treats it as having one permit.
    pub const PERMITS: Self = Self { permits: true, ..Self::EXCLUSIVE };
    /// All modes.
    pub const ALL: Self = Self { exclusive: true, shared: true, permits: true };

    /// Returns the reason if `mode` is not supported.
    pub const fn lack(self, mode: Mode) -> Option<&'static str> {
        match mode {
            Mode::Exclusive if !self.exclusive => Some("this lock does not support exclusive mode"),
            Mode::Shared if !self.shared => Some("this lock does not support shared mode"),
            Mode::Permit { .. } if !self.permits => Some("this lock does not support permits"),
            _ => None,
        }
    }

    /// Fails if `mode` is not supported.
    pub(crate) fn admit(self, mode: Mode) -> Result<(), LockError> {
        self.lack(mode).map_or(Ok(()), |why| Err(LockError::Unsupported(why)))
    }
}

/// How long an acquired lock stays valid.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LeasePolicy {
    /// Expires after this duration.
    Fixed(Duration),
    /// Expires this long after the last renewal. The client renews it while its process is alive.
    Renewed(Duration),
}

impl LeasePolicy {
    /// The lease duration, counted from the acquisition or the last renewal.
    pub const fn ttl(self) -> Duration {
        match self {
            Self::Fixed(ttl) | Self::Renewed(ttl) => ttl,
        }
    }
}

/// A request to acquire a lock.
#[derive(Debug, Clone)]
pub struct AcquireRequest {
    /// Full name of the lock on its server, prefix included.
    pub key: Rc<str>,
    /// Exclusive, shared or semaphore mode.
    pub mode: Mode,
    /// The acquire timeout. Zero makes a single attempt.
    pub patience: Duration,
    /// The lease duration, and whether it is renewed.
    pub lease: LeasePolicy,
}

/// The result of an acquire.
#[derive(Debug)]
pub enum Acquisition {
    /// The lock was acquired.
    Granted(Lease),
    /// The acquire timed out, and this client certainly does not hold the lock.
    Denied,
}

/// An acquired lock. Releasing needs the network, so it does not happen on drop: pass the lease to
/// [`LockClient::release`].
#[derive(Debug)]
#[must_use = "a dropped lease is a lock that stays taken until its lease ends"]
pub struct Lease {
    /// The lock's key.
    pub key: Rc<str>,
    /// The value that identifies this holder on the server.
    pub owner: Rc<str>,
    /// Fencing token, where the lock has one.
    pub token: Option<u64>,
    /// When the successful request was sent, or [`Moment::BEGINNING`] if none was needed.
    pub request_sent: Moment,
    /// When the lease expires, counted from *before* the request was sent. Holders must rely on
    /// this time rather than count the TTL from the reply.
    pub valid_until: Moment,
    /// The number of extensions so far, for locks that limit it.
    pub(crate) extensions: u32,
    /// The notice of a lost lease. It is created on demand, because most locks cannot detect a lost
    /// lease.
    loss: OnceCell<LossNotice>,
}

impl Lease {
    /// A lease on `key` that is valid for `ttl` after `request_sent`.
    pub fn new(key: Rc<str>, owner: Rc<str>, request_sent: Moment, ttl: Duration) -> Self {
        let valid_until = request_sent + ttl;
        let loss = OnceCell::new();
        Self { key, owner, token: None, request_sent, valid_until, extensions: 0, loss }
    }

    /// A lease that never expires.
    pub fn endless(key: Rc<str>, owner: Rc<str>, request_sent: Moment) -> Self {
        Self { valid_until: Moment::NEVER, ..Self::new(key, owner, request_sent, Duration::ZERO) }
    }

    /// Attaches `notice`, so that the lease is lost when it fires.
    pub fn watched_by(self, notice: LossNotice) -> Self {
        Self { loss: notice.into(), ..self }
    }

    /// Whether the client has learned that the lease is gone. Never true for clients that cannot
    /// learn it.
    pub fn lost(&self) -> bool {
        self.lost_at().is_some()
    }

    /// When the client learned that the lease is gone, if it has.
    pub fn lost_at(&self) -> Option<Moment> {
        self.loss.get()?.given()
    }

    /// The notice behind [`Lease::lost`], for a renewal task to fire.
    pub fn loss_notice(&self) -> LossNotice {
        self.loss.get_or_init(LossNotice::default).clone()
    }
}

/// The result of an extend.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Extension {
    /// The lease was extended, and its `valid_until` updated.
    Extended,
    /// The lock was no longer held.
    Gone,
}

/// The result of a release.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Release {
    /// The server removed a hold. It may be another client's if the release does not check the
    /// owner.
    Removed,
    /// The lock was no longer held, because the lease had expired.
    NotHeld,
    /// This lock does not report the result.
    Unverified,
}

/// One sequential user of a lock, like a thread in Java. Locks are owned by clients.
#[async_trait(?Send)]
pub trait LockClient {
    /// Tries to acquire `request.key`, waiting at most `request.patience`.
    ///
    /// # Outcome
    ///
    /// | result | state of the lock |
    /// | --- | --- |
    /// | `Ok(Granted(lease))` | held until `valid_until` |
    /// | `Ok(Denied)` | held by another client |
    /// | `Err`, certainty `NotApplied` | not held |
    /// | `Err`, certainty `Unknown` | may be held until its TTL expires |
    ///
    /// # Errors
    ///
    /// [`LockError::Unreachable`] if no request was sent, and [`LockError::Lost`] if one was sent
    /// but not answered in time.
    ///
    /// # Cancellation
    ///
    /// If the future is dropped after its first poll, the outcome is unknown: the key may stay
    /// locked for one TTL.
    async fn acquire(&mut self, request: &AcquireRequest) -> Result<Acquisition, LockError>;

    /// Extends `lease` to `ttl` from now. Updates `valid_until` only if the server confirms.
    async fn extend(&mut self, lease: &mut Lease, ttl: Duration) -> Result<Extension, LockError>;

    /// Releases the lock.
    ///
    /// # Cancellation
    ///
    /// If the future is dropped after its first poll, the lock may stay held until its lease
    /// expires.
    async fn release(&mut self, lease: Lease) -> Result<Release, LockError>;

    /// Creates what the first acquire of `key` would create. A transaction whose snapshot is older
    /// than the row of its lock cannot lock it.
    async fn prepare(&self, _key: &Rc<str>) -> Result<(), LockError> {
        Ok(())
    }

    /// For a lock that is held by a transaction, the session of that transaction. Statements that
    /// run in it during a hold commit together with the release.
    fn transaction(&self) -> Option<&Rc<SqlSession>> {
        None
    }
}

/// The per-process state of a client library: connections, subscriptions, watchdog and session.
///
/// An instance and its clients run on one thread.
#[async_trait(?Send)]
pub trait LockInstance {
    /// Creates a client. `worker` is unique within the trial. May be called concurrently.
    async fn client(&self, worker: u32) -> Result<Box<dyn LockClient>, LockError>;

    /// The session timeout that the server granted, after which it releases an unresponsive
    /// instance's locks. `None` if the lock has no sessions.
    fn session_timeout(&self) -> Option<Duration> {
        None
    }

    /// Ends watchdogs, subscriptions, sessions and connections.
    async fn close(self: Box<Self>) -> Result<(), LockError>;
}
