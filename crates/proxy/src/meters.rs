//! The counters of one proxy, written by the proxy's thread and read by other threads.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::condition::Direction;
use crate::counts::{Connections, Counts, Traffic};
use crate::recording::Track;

/// A counter.
#[derive(Debug, Default)]
pub(crate) struct Meter(AtomicU64);

impl Meter {
    pub(crate) fn add(&self, amount: u64) {
        self.0.fetch_add(amount, Ordering::Relaxed);
    }

    fn read(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }
}

/// All counters of a proxy.
#[derive(Debug, Default)]
pub(crate) struct Meters {
    pub(crate) listening: AtomicBool,
    /// Set by `Proxy::refuse`: new connections are refused, even if the proxy's `Condition` (its
    /// injected network behaviour) would accept them.
    pub(crate) refusing: AtomicBool,
    /// How often the condition was set to reset connections. The proxy's thread sees only the
    /// latest condition, so it would miss a brief one.
    pub(crate) ordered_resets: AtomicU64,
    pub(crate) accepted: Meter,
    pub(crate) reset: Meter,
    pub(crate) unreachable: Meter,
    pub(crate) ended: Meter,
    /// Maps the source port of each client connection to the source port that the server sees.
    source_ports: Mutex<BTreeMap<u16, u16>>,
    /// Where new connections are recorded, if anywhere.
    track: Mutex<Option<Track>>,
    to_server: TrafficMeters,
    to_client: TrafficMeters,
}

/// The counters of one direction.
#[derive(Debug, Default)]
pub(crate) struct TrafficMeters {
    pub(crate) received: Meter,
    pub(crate) forwarded: Meter,
    pub(crate) held: Meter,
    pub(crate) dropped: Meter,
}

impl Meters {
    pub(crate) fn track(&self) -> MutexGuard<'_, Option<Track>> {
        self.track.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn source_ports(&self) -> MutexGuard<'_, BTreeMap<u16, u16>> {
        self.source_ports.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The counters of `direction`.
    pub(crate) const fn of(&self, direction: Direction) -> &TrafficMeters {
        match direction {
            Direction::ToServer => &self.to_server,
            Direction::ToClient => &self.to_client,
        }
    }

    /// A snapshot of all counters.
    pub(crate) fn counts(&self) -> Counts {
        Counts {
            listening: self.listening.load(Ordering::Relaxed),
            connections: Connections {
                accepted: self.accepted.read(),
                reset: self.reset.read(),
                unreachable: self.unreachable.read(),
                ended: self.ended.read(),
            },
            to_server: self.to_server.read(),
            to_client: self.to_client.read(),
        }
    }
}

impl TrafficMeters {
    fn read(&self) -> Traffic {
        Traffic {
            received: self.received.read(),
            forwarded: self.forwarded.read(),
            held: self.held.read(),
            dropped: self.dropped.read(),
        }
    }
}
