//! The `Probe` trait: callbacks through which a strategy reports events that its return values
//! cannot carry, and at which faults can be injected.

use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use crate::clock::Moment;
use crate::lock_error::LockError;

/// A named point in a strategy or workload at which a crash or pause can be injected.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Point {
    /// Between SETNX and EXPIRE.
    AfterSetnx,
    /// Between the GET that compares the owner and the DEL.
    BetweenGetAndDel,
    /// The lock is acquired, and the work has not started.
    AfterGrant,
    /// The client has checked its lease and is about to write.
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

    /// The name used in scenario files and in recorded operation histories.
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

/// What woke a waiter that then acquired the lock.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum WakeUp {
    /// A release notification.
    Message,
    /// A timer, set to the time at which the waiter expected the holder's lease to expire.
    LeaseEnd,
}

/// A request whose failure is not returned to the caller.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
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
    /// A periodic query for the current master.
    Topology,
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
            Self::Topology => "topology",
        }
    }

    /// Reports the error in `result`, if any, to `probe`.
    pub(crate) fn report<T>(self, probe: &dyn Probe, result: &Result<T, LockError>) {
        if let Err(error) = result {
            probe.failed(self, error);
        }
    }
}

/// A future that pauses the caller at a fault point. It is usually ready at once, at no cost.
#[must_use = "a halt holds up nobody who does not await it"]
pub struct Halt<'a>(Option<Pin<Box<dyn Future<Output = ()> + 'a>>>);

impl<'a> Halt<'a> {
    /// No pause.
    pub const NONE: Self = Self(None);

    /// Pauses until `over` completes.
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

/// Receives events from a strategy. Every method does nothing by default.
pub trait Probe {
    /// A fault point was reached. The probe may crash the process or pause the caller.
    fn point(&self, _point: Point) -> Halt<'_> {
        Halt::NONE
    }

    /// A worker waited for a pooled connection.
    fn pool_wait(&self, _waited: Duration) {}

    /// A waiter of a lock that polls slept for this long between two acquire attempts, or until its
    /// acquire was cancelled. A wait for a notification is not reported, even if it times out.
    fn slept(&self, _length: Duration) {}

    /// A request of an acquire has just been answered without the lock, after this long. The time
    /// that the server was asked to wait does not count.
    fn rejected(&self, _after: Duration) {}

    /// The waiter entered the lock's queue at this position.
    fn enqueued(&self, _place: u64) {}

    /// The waiter lost its place in the queue and starts over.
    fn dequeued(&self) {}

    /// The server applied the current release and replied that the lock is still held, as it is
    /// after the release of a nested acquisition.
    fn still_held(&self) {}

    /// A request failed, and no return value reports it.
    fn failed(&self, _request: Request, _error: &LockError) {}

    /// A waiter acquired the lock after this wake-up. Not called if it never slept.
    fn woken(&self, _by: WakeUp) {}

    /// A renewal was answered. The argument is `false` if the lock was no longer held.
    fn renewed(&self, _still_held: bool) {}

    /// A script was reloaded because it was missing from the server's cache.
    fn script_reloaded(&self) {}
}

/// A probe that does nothing.
#[derive(Debug, Clone, Copy, Default)]
pub struct Silent;

impl Probe for Silent {}

/// Awaits a connection of an exhausted pool, and reports the wait.
pub(crate) async fn wait_for_pool<T>(probe: &dyn Probe, connection: impl Future<Output = T>) -> T {
    let asked = Moment::now();
    let connection = connection.await;
    probe.pool_wait(Moment::now().since(asked));
    connection
}
