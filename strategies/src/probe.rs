//! What a strategy tells that no return value can.

use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use crate::lock::LockError;

/// A named place in the code of a strategy or a caller, where a crash or a pause shows what it is worth.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Point {
    /// Between SETNX and EXPIRE.
    AfterSetnx,
    /// Between the GET that compares the owner and the DEL.
    BetweenGetAndDel,
    /// The grant is here, the caller has not begun.
    AfterGrant,
    /// The caller looked at its lease and is about to write.
    BeforeWrite,
    /// The work is done, release not yet sent.
    BeforeRelease,
}

impl Point {
    /// Every point.
    pub const ALL: [Self; 5] = [
        Self::AfterSetnx,
        Self::BetweenGetAndDel,
        Self::AfterGrant,
        Self::BeforeWrite,
        Self::BeforeRelease,
    ];

    /// The name used in scenarios and histories.
    pub const fn name(self) -> &'static str {
        match self {
            Self::AfterSetnx => "after-setnx",
            Self::BetweenGetAndDel => "between-get-and-del",
            Self::AfterGrant => "after-grant",
            Self::BeforeWrite => "before-write",
            Self::BeforeRelease => "before-release",
        }
    }
}

/// What woke a waiter that was then granted the lock.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum WakeUp {
    /// A message that the lock was given back.
    Message,
    /// The end of the lease that it had seen.
    LeaseEnd,
}

/// A request whose failure is not returned to the caller.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Request {
    /// A lease renewal or session keep-alive.
    Renewal,
    /// A request to one node of a quorum.
    Node,
    /// A request that was sent again.
    Retried,
    /// A rollback, or the removal of a queue entry or helper key.
    Cleanup,
    /// A reconnect or resubscription for release notifications.
    Subscription,
}

impl Request {
    /// The name used in reports.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Renewal => "renewal",
            Self::Node => "node",
            Self::Retried => "retried",
            Self::Cleanup => "cleanup",
            Self::Subscription => "subscription",
        }
    }

    /// Reports the error in `result`, if any, to `probe`.
    pub(crate) fn report<T>(self, probe: &dyn Probe, result: &Result<T, LockError>) {
        if let Err(error) = result {
            probe.failed(self, error);
        }
    }
}

/// What a caller has to wait for at a point; almost always nothing, which costs nothing.
#[must_use = "a halt holds up nobody who does not await it"]
pub struct Halt<'a>(Option<Pin<Box<dyn Future<Output = ()> + 'a>>>);

impl<'a> Halt<'a> {
    /// Nobody has to wait.
    pub const NONE: Self = Self(None);

    /// Until `over` is ready.
    pub fn until(over: impl Future<Output = ()> + 'a) -> Self {
        Self(Some(Box::pin(over)))
    }
}

impl Future for Halt<'_> {
    type Output = ();

    #[inline]
    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        self.0.as_mut().map_or(Poll::Ready(()), |over| over.as_mut().poll(cx))
    }
}

/// Listens to a strategy. Outside lockbench every method does nothing.
pub trait Probe {
    /// A named point was reached; the probe may crash the process here, or have the caller wait.
    fn point(&self, _point: Point) -> Halt<'_> {
        Halt::NONE
    }

    /// A connection had to be waited for.
    fn pool_wait(&self, _waited: Duration) {}

    /// The waiter got this place in the lock's own queue.
    fn enqueued(&self, _place: u64) {}

    /// The waiter lost its place in the queue and starts over.
    fn dequeued(&self) {}

    /// The server applied the current release and replied that the lock is still held.
    fn still_held(&self) {}

    /// A request failed, and no return value reports it.
    fn failed(&self, _request: Request, _error: &LockError) {}

    /// A waiter was granted the lock after this had woken it. Nothing is told of grants without sleep.
    fn woken(&self, _by: WakeUp) {}

    /// A renewal was answered; `false` if the lock was not ours any more.
    fn renewed(&self, _ours: bool) {}

    /// A script had to be loaded again because the server did not know it.
    fn script_reloaded(&self) {}
}

/// A probe that does nothing.
#[derive(Debug, Clone, Copy, Default)]
pub struct Silent;

impl Probe for Silent {}
