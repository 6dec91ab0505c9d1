//! How long a holder can pause before it loses a renewed lease or a session.

use std::time::Duration;

/// What is left of a lease at the worst moment, which is just before a renewal.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Renewal {
    /// The share of the lease that is left when a renewal is due.
    pub share_left: f64,
    /// How much later the client's timer may send it.
    pub delay: Duration,
}

impl Renewal {
    pub(crate) const EVERY_THIRD: Self = Self::leaving(2.0 / 3.0);

    /// A ZooKeeper client pings after up to a third of its session, and drops a connection that was
    /// silent for about twice as long. It may not reconnect before the session ends.
    pub(crate) const ZOOKEEPER: Self = Self::leaving(0.3);

    pub(crate) const fn leaving(share_left: f64) -> Self {
        Self { share_left, delay: Duration::ZERO }
    }
}
