//! Helpers shared by the Redisson tests.

use std::cell::{Cell, RefCell};
use std::time::Duration;

use strategies::lock::{AcquireRequest, LeasePolicy, LockError};
use strategies::probe::{Probe, Request, WakeUp};
use test_servers::RedisServer;

use super::{World, request};

/// A probe that records a lock's events.
#[derive(Debug, Default)]
pub(crate) struct RecordingProbe {
    pub(crate) woken: RefCell<Vec<WakeUp>>,
    pub(crate) renewed: Cell<u32>,
    pub(crate) gone: Cell<u32>,
    pub(crate) failures: RefCell<Vec<(Request, String)>>,
    pub(crate) still_held: Cell<u32>,
}

impl RecordingProbe {
    /// How many requests of this kind failed with this error code.
    pub(crate) fn failed_with(&self, request: Request, code: &str) -> usize {
        self.failures
            .borrow()
            .iter()
            .filter(|(kind, why)| *kind == request && why.contains(code))
            .count()
    }
}

impl Probe for RecordingProbe {
    fn failed(&self, request: Request, error: &LockError) {
        self.failures.borrow_mut().push((request, error.to_string()));
    }

    fn still_held(&self) {
        self.still_held.set(self.still_held.get() + 1);
    }

    fn woken(&self, by: WakeUp) {
        self.woken.borrow_mut().push(by);
    }

    fn renewed(&self, still_owned: bool) {
        let count = if still_owned { &self.renewed } else { &self.gone };
        count.set(count.get() + 1);
    }
}

/// A request for a renewed lease; times in milliseconds.
pub(crate) fn renewed(key: &str, patience: u64, lease: u64) -> AcquireRequest {
    let lease = LeasePolicy::Renewed(Duration::from_millis(lease));
    AcquireRequest { lease, ..request(key, patience, 0) }
}

/// The keys on the server, except unlock latches (keys that make a retried release idempotent). A
/// client that dies before deleting a latch leaves it until it expires.
pub(crate) fn left(server: &RedisServer) -> Vec<String> {
    server.keys().into_iter().filter(|key| !key.contains("latch")).collect()
}

/// The number of subscribers to the channel of `key`.
pub(crate) fn listeners(world: &World, key: &str) -> u64 {
    listeners_of(world, &format!("redisson_lock__channel:{{{key}}}"))
}

/// The number of subscribers to `channel`.
pub(crate) fn listeners_of(world: &World, channel: &str) -> u64 {
    world.server.ask::<(String, u64)>(&["PUBSUB", "NUMSUB", channel]).1
}
