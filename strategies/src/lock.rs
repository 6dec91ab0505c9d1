//! The contract of a lock: acquire, extend, release, and the lease in between.

use std::cell::{Cell, OnceCell};
use std::num::NonZeroU32;
use std::rc::Rc;
use std::time::Duration;

use async_trait::async_trait;

use crate::clock::Moment;

/// How a lock is wanted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mode {
    /// Alone.
    Exclusive,
    /// Together with other readers, and with nobody who has it alone.
    Shared,
    /// As one of at most so many at once.
    Permit {
        /// How many permits there are. Whoever asks for a lock of this name says the same number.
        of: NonZeroU32,
    },
}

/// The modes in which a lock can be had. What its strategy declares here is what it serves, and nothing else.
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
    /// A lock for writers and readers.
    pub const READ_WRITE: Self = Self { shared: true, ..Self::EXCLUSIVE };
    /// A semaphore; one that has it alone has the only permit.
    pub const PERMITS: Self = Self { permits: true, ..Self::EXCLUSIVE };
    /// Every mode there is.
    pub const ALL: Self = Self { exclusive: true, shared: true, permits: true };

    /// Why the lock cannot be had in this mode, if it cannot.
    pub const fn lack(self, mode: Mode) -> Option<&'static str> {
        match mode {
            Mode::Exclusive if !self.exclusive => Some("this lock does not support exclusive mode"),
            Mode::Shared if !self.shared => Some("this lock does not support shared mode"),
            Mode::Permit { .. } if !self.permits => Some("this lock does not support permits"),
            _ => None,
        }
    }

    /// Refuses what the lock does not have.
    pub(crate) fn admit(self, mode: Mode) -> Result<(), LockError> {
        self.lack(mode).map_or(Ok(()), |why| Err(LockError::Unsupported(why)))
    }
}

/// How long a grant is good.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LeasePolicy {
    /// For this long, whatever happens.
    Fixed(Duration),
    /// For this long after each renewal; the client renews while its process lives.
    Renewed(Duration),
}

impl LeasePolicy {
    /// The length of the lease, fixed or from one renewal to its end.
    pub const fn ttl(self) -> Duration {
        match self {
            Self::Fixed(ttl) | Self::Renewed(ttl) => ttl,
        }
    }
}

/// What is asked of a lock.
#[derive(Debug, Clone)]
pub struct AcquireRequest {
    /// Full name of the lock on its server, prefix included.
    pub key: Rc<str>,
    /// Alone, with other readers, or as one of so many.
    pub mode: Mode,
    /// How long to wait for it; zero is one try.
    pub patience: Duration,
    /// How long the grant is to last.
    pub lease: LeasePolicy,
}

/// The answer to an acquire.
#[derive(Debug)]
pub enum Acquisition {
    /// The lock is ours.
    Granted(Lease),
    /// The lock is certainly not ours; patience ran out.
    Denied,
}

/// Proof of a grant. It cannot release on drop: releasing needs the network, so [`LockClient::release`] consumes it.
#[derive(Debug)]
#[must_use = "a dropped lease is a lock that stays taken until its lease ends"]
pub struct Lease {
    /// The key it stands for.
    pub key: Rc<str>,
    /// The value that marks the grant as ours on the server.
    pub owner: Rc<str>,
    /// Fencing token, where the lock has one.
    pub token: Option<u64>,
    /// When the request that won was sent; [`Moment::BEGINNING`] if none was needed.
    pub request_sent: Moment,
    /// Until when the grant is good, counted from *before* the request left: trust this, not the TTL.
    pub valid_until: Moment,
    /// How often it was extended, where the lock limits that.
    pub(crate) extensions: u32,
    /// Made when somebody asks for it: most leases have nobody who could give it.
    loss: OnceCell<LossNotice>,
}

/// How the holder of a lease hears that it is gone; clones are the same notice.
#[derive(Debug, Clone, Default)]
pub struct LossNotice(Rc<Notice>);

#[derive(Debug, Default)]
struct Notice {
    given: Cell<Option<Moment>>,
    /// When it gives itself, unless that is put off before.
    due: Cell<Option<Moment>>,
    /// For a lease that stands on several: their notices.
    parts: Vec<LossNotice>,
    /// How many of these can be lost without harm.
    spare: usize,
}

impl LossNotice {
    /// The notice for a lease that is gone when more than `spare` of these were given.
    pub(crate) fn of(parts: Vec<Self>, spare: usize) -> Self {
        Self(Rc::new(Notice { parts, spare, ..Notice::default() }))
    }

    /// Gives notice, now. Only the first counts.
    pub fn give(&self) {
        self.0.given.set(self.own().or_else(|| Some(Moment::now())));
    }

    /// Has the notice give itself at `due`. A later one puts that off, unless it has happened.
    pub(crate) fn give_at(&self, due: Moment) {
        if self.own().is_none() {
            self.0.due.set(self.0.due.get().max(Some(due)));
        }
    }

    /// When it was given, if it was.
    pub fn given(&self) -> Option<Moment> {
        let Notice { parts, spare, .. } = &*self.0;
        let own = self.own();
        if own.is_some() || parts.is_empty() {
            return own;
        }
        let mut lost: Vec<Moment> = parts.iter().filter_map(Self::given).collect();
        lost.sort_unstable();
        lost.get(*spare).copied()
    }

    /// The same without its parts.
    fn own(&self) -> Option<Moment> {
        let overdue = || self.0.due.get().filter(|due| *due <= Moment::now());
        self.0.given.get().or_else(overdue)
    }
}

impl Lease {
    /// A lease on `key`, good for `ttl` after `request_sent`.
    pub fn new(key: Rc<str>, owner: Rc<str>, request_sent: Moment, ttl: Duration) -> Self {
        let valid_until = request_sent + ttl;
        let loss = OnceCell::new();
        Self { key, owner, token: None, request_sent, valid_until, extensions: 0, loss }
    }

    /// A lease that never ends.
    pub fn endless(key: Rc<str>, owner: Rc<str>, request_sent: Moment) -> Self {
        Self { valid_until: Moment::NEVER, ..Self::new(key, owner, request_sent, Duration::ZERO) }
    }

    /// The same lease, lost as soon as whoever watches over it gives `notice`.
    pub fn watched_by(self, notice: LossNotice) -> Self {
        Self { loss: notice.into(), ..self }
    }

    /// Whether the client has learned that the lease is gone. Never true for clients that cannot learn it.
    pub fn lost(&self) -> bool {
        self.lost_at().is_some()
    }

    /// When the client learned that the lease is gone, if it has.
    pub fn lost_at(&self) -> Option<Moment> {
        self.loss.get()?.given()
    }

    /// The notice behind [`Lease::lost`], for the renewal task that may give it.
    pub fn loss_notice(&self) -> LossNotice {
        self.loss.get_or_init(LossNotice::default).clone()
    }
}

/// The answer to an extend.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Extension {
    /// The lease is good for the new length, and its valid-until moved.
    Extended,
    /// The lock was not ours any more.
    Gone,
}

/// The answer to a release.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Release {
    /// The server removed a grant (ours, if the release checks the owner).
    Removed,
    /// There was nothing of ours to remove: the lease had ended.
    NotHeld,
    /// This lock has no way to tell.
    Unverified,
}

/// Whether an operation that failed may have had an effect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Certainty {
    /// Certainly not.
    NotApplied,
    /// Perhaps: the lock may be held.
    Unknown,
}

/// Why a lock operation could not be carried out. A denial is not an error.
#[derive(Debug, Clone, thiserror::Error)]
#[non_exhaustive]
pub enum LockError {
    /// No request left this machine.
    #[error("could not reach {server}: {reason}")]
    Unreachable {
        /// Which server, without credentials.
        server: String,
        /// What went wrong.
        reason: String,
    },
    /// A request left and no answer came back in time, or the connection broke.
    #[error("no response from {server}: {reason}")]
    Lost {
        /// Which server, without credentials.
        server: String,
        /// What went wrong.
        reason: String,
    },
    /// The server understood and refused: it had no effect.
    #[error("{server} refused: {reason}")]
    Refused {
        /// Which server, without credentials.
        server: String,
        /// The server's words.
        reason: String,
    },
    /// The server answered something that the protocol of this lock does not know.
    #[error("unexpected response from {server}: {answer}")]
    Unexpected {
        /// Which server, without credentials.
        server: String,
        /// What it said, shortened.
        answer: String,
    },
    /// Too few of several independent servers answered to decide the matter.
    #[error("{answered} of {nodes} nodes answered: {reason}")]
    NoQuorum {
        /// How many answered.
        answered: usize,
        /// How many there are.
        nodes: usize,
        /// What was wrong with the first of the others, without credentials.
        reason: String,
        /// Whether those that were asked may have been enough.
        certainty: Certainty,
    },
    /// The strategy does not support what was asked.
    #[error("{0}")]
    Unsupported(&'static str),
    /// A driver crashed, hung or broke its protocol.
    #[error("the driver {0}")]
    Driver(String),
}

impl LockError {
    /// Whether the operation may have had an effect. When in doubt, `Unknown`.
    pub const fn certainty(&self) -> Certainty {
        match self {
            Self::Unreachable { .. } | Self::Refused { .. } | Self::Unsupported(_) => {
                Certainty::NotApplied
            }
            Self::Lost { .. } | Self::Driver(_) | Self::Unexpected { .. } => Certainty::Unknown,
            Self::NoQuorum { certainty, .. } => *certainty,
        }
    }

    /// The same error of a later step, after an earlier one was carried out: what became of the whole is not known.
    pub(crate) fn after_an_effect(self, server: &str) -> Self {
        match self.certainty() {
            Certainty::Unknown => self,
            Certainty::NotApplied => {
                Self::Lost { server: server.to_owned(), reason: format!("partly applied: {self}") }
            }
        }
    }

    /// A short name of the class, for counting: `unreachable`, `lost`, `refused`, `unexpected`, `no-quorum`,
    /// `unsupported`, `driver`.
    pub const fn class(&self) -> &'static str {
        match self {
            Self::Unreachable { .. } => "unreachable",
            Self::Lost { .. } => "lost",
            Self::Refused { .. } => "refused",
            Self::Unexpected { .. } => "unexpected",
            Self::NoQuorum { .. } => "no-quorum",
            Self::Unsupported(_) => "unsupported",
            Self::Driver(_) => "driver",
        }
    }
}

/// One caller of a lock (a "thread"). Locks are owned by callers.
#[async_trait(?Send)]
pub trait LockClient {
    /// Tries to take `request.key`, waiting at most `request.patience`.
    ///
    /// # Outcome
    ///
    /// | returned                      | the lock is                 |
    /// | ----------------------------- | --------------------------- |
    /// | `Ok(Granted(lease))`          | ours until `valid_until`    |
    /// | `Ok(Denied)`                  | someone else's              |
    /// | `Err`, certainty `NotApplied` | certainly not ours          |
    /// | `Err`, certainty `Unknown`    | perhaps ours, until its TTL |
    ///
    /// # Errors
    ///
    /// [`LockError::Unreachable`] when no request left this machine, [`LockError::Lost`] when one did and no
    /// answer came back in time.
    ///
    /// # Cancellation
    ///
    /// Dropping the future after its first poll is an `Unknown`: the key may stay taken for one TTL.
    async fn acquire(&mut self, request: &AcquireRequest) -> Result<Acquisition, LockError>;

    /// Makes `lease` last `ttl` from now; its `valid_until` moves only when the server agreed.
    async fn extend(&mut self, lease: &mut Lease, ttl: Duration) -> Result<Extension, LockError>;

    /// Gives the lock back.
    ///
    /// # Cancellation
    ///
    /// Dropping the future after its first poll leaves the lock released or not; its lease ends it.
    async fn release(&mut self, lease: Lease) -> Result<Release, LockError>;
}

/// What a real client library owns once per process: connections, subscriptions, watchdog, session.
///
/// Lives on one thread together with its clients.
#[async_trait(?Send)]
pub trait LockInstance {
    /// A caller of its own; `worker` is unique within the trial. Several may be asked for at the same time.
    async fn client(&self, worker: u32) -> Result<Box<dyn LockClient>, LockError>;

    /// How long its servers wait for a sign of life before they free what it holds, as they granted it; `None` where
    /// no server watches over it.
    fn session_timeout(&self) -> Option<Duration> {
        None
    }

    /// Ends watchdogs, subscriptions, sessions and connections.
    async fn close(self: Box<Self>) -> Result<(), LockError>;
}
