//! A common interface for a lockbench worker and a thread of the upstream library.

use std::num::NonZeroU32;
use std::rc::Rc;
use std::time::Duration;

use async_trait::async_trait;
use serde_json::Value;
use strategies::lock::{
    AcquireRequest, Acquisition, Lease, LeasePolicy, LockClient, LockInstance, Mode, Release,
};
use strategies::probe::{Probe, Silent};
use strategies::strategy::{Endpoints, ServerAddress};

use crate::peers::peer::Peer;
use crate::support::{World, entry, open, request};

/// The timeout of all watchdogs, in milliseconds.
pub(crate) const WATCHDOG: u64 = 4_000;

/// A lock and mode, with its names in both implementations.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Kind {
    /// The name in lockbench's catalogue.
    pub(crate) strategy: &'static str,
    pub(crate) mode: Mode,
    /// The name in the Java peer.
    pub(crate) upstream: &'static str,
}

impl Kind {
    pub(crate) const fn exclusive(strategy: &'static str, upstream: &'static str) -> Self {
        Self { strategy, mode: Mode::Exclusive, upstream }
    }

    /// A worker of a new lockbench instance.
    pub(crate) async fn native(self, world: &World, key: &str, probe: Rc<dyn Probe>) -> Native {
        let instance = world.instance(entry(self.strategy), &Value::Null, probe).await;
        self.workers(instance, key, 1).await.remove(0)
    }

    /// Like `native`, for the server at `url`.
    pub(crate) async fn native_at(self, url: &str, key: &str) -> Native {
        let endpoints = Endpoints { redis: Some(ServerAddress::new(url)), ..Endpoints::default() };
        let entry = entry(self.strategy);
        let instance = open(entry, &Value::Null, endpoints, "i", Rc::new(Silent)).await.unwrap();
        self.workers(instance, key, 1).await.remove(0)
    }

    /// `count` workers of one lockbench instance.
    pub(crate) async fn workers(
        self,
        instance: Box<dyn LockInstance>,
        key: &str,
        count: u32,
    ) -> Vec<Native> {
        let mut clients = Vec::new();
        for worker in 1..=count {
            clients.push(instance.client(worker).await.unwrap());
        }
        let instance: Rc<dyn LockInstance> = Rc::from(instance);
        let native = |client| Native {
            _instance: Rc::clone(&instance),
            client,
            mode: self.mode,
            key: key.into(),
            held: Vec::new(),
        };
        clients.into_iter().map(native).collect()
    }

    /// A thread of the upstream library.
    pub(crate) fn upstream(self, peer: &Rc<Peer>, worker: u32, key: &str) -> Upstream {
        let lock = match self.mode {
            Mode::Permit { of } => format!("{}/{of} {key}", self.upstream),
            Mode::Exclusive | Mode::Shared => format!("{} {key}", self.upstream),
        };
        Upstream { peer: Rc::clone(peer), worker, lock }
    }
}

/// A semaphore whose permits do not expire.
pub(crate) const fn semaphore(permits: u32) -> Kind {
    let mode = Mode::Permit { of: NonZeroU32::new(permits).unwrap() };
    Kind { mode, ..Kind::exclusive("redisson-semaphore", "semaphore") }
}
pub(crate) const fn permit_semaphore(permits: u32) -> Kind {
    Kind {
        strategy: "redisson-permit-semaphore",
        upstream: "permit-semaphore",
        ..semaphore(permits)
    }
}

/// The basic exclusive lock.
pub(crate) const LOCK: Kind = Kind::exclusive("redisson-lock", "lock");
pub(crate) const FAIR_LOCK: Kind = Kind::exclusive("redisson-fair-lock", "fair-lock");

/// A lock on several servers.
pub(crate) const MULTI_LOCK: Kind = Kind::exclusive("redisson-multi-lock", "multi-lock");
pub(crate) const RED_LOCK: Kind = Kind::exclusive("redisson-red-lock", "red-lock");

/// Spring's lock registry.
pub(crate) const REGISTRY: Kind = Kind::exclusive("redis-pubsub-lock", "registry-lock");

/// The write side of the read-write lock.
pub(crate) const WRITER: Kind = Kind::exclusive("redisson-read-write-lock", "write-lock");
pub(crate) const READER: Kind = Kind { mode: Mode::Shared, upstream: "read-lock", ..WRITER };

/// A lease short enough to expire within a test, in milliseconds.
const SHORT: u64 = 1_500;

/// The lease of an acquire.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Length {
    /// A minute.
    Fixed,
    /// A second and a half.
    Short,
    /// Renewed by the watchdog.
    Renewed,
}

/// A caller of one lock.
#[async_trait(?Send)]
pub(crate) trait Caller {
    /// Returns whether the lock was acquired within `patience` milliseconds. Zero makes one
    /// attempt.
    async fn acquire(&mut self, patience: u64, length: Length) -> bool;

    /// Releases the lock and returns whether it was held.
    async fn release(&mut self) -> bool;

    /// Waits until thread `worker` of the same client is asleep waiting for the lock. lockbench's
    /// client needs no such wait, because it does not miss earlier messages.
    async fn wait_until_asleep(&mut self, _worker: u32) {}
}

/// A worker of a lockbench instance.
pub(crate) struct Native {
    /// Keeps the instance alive for its workers.
    _instance: Rc<dyn LockInstance>,
    client: Box<dyn LockClient>,
    mode: Mode,
    key: Rc<str>,
    held: Vec<Lease>,
}

#[async_trait(?Send)]
impl Caller for Native {
    async fn acquire(&mut self, patience: u64, length: Length) -> bool {
        let wanted = request(&self.key, patience, 60_000);
        let lease = match length {
            // Permits cannot be renewed.
            Length::Renewed if matches!(self.mode, Mode::Permit { .. }) => wanted.lease,
            Length::Renewed => LeasePolicy::Renewed(Duration::from_millis(WATCHDOG)),
            Length::Fixed => wanted.lease,
            Length::Short => LeasePolicy::Fixed(Duration::from_millis(SHORT)),
        };
        let wanted = AcquireRequest { lease, mode: self.mode, ..wanted };
        match self.client.acquire(&wanted).await.unwrap() {
            Acquisition::Granted(lease) => {
                self.held.push(lease);
                true
            }
            Acquisition::Denied => false,
        }
    }

    async fn release(&mut self) -> bool {
        let lease = self.held.pop().unwrap();
        self.client.release(lease).await.unwrap() == Release::Removed
    }
}

/// A thread of the upstream library.
pub(crate) struct Upstream {
    peer: Rc<Peer>,
    worker: u32,
    /// Kind and name, such as `lock item`.
    lock: String,
}

#[async_trait(?Send)]
impl Caller for Upstream {
    async fn acquire(&mut self, patience: u64, length: Length) -> bool {
        let wanted = match (patience, length) {
            (_, Length::Fixed) => format!("{patience} 60000"),
            (_, Length::Short) => format!("{patience} {SHORT}"),
            (0, Length::Renewed) => String::new(),
            (_, Length::Renewed) => format!("{patience} -1"),
        };
        match &*self.peer.ask(self.worker, "try-lock", &self.lock, &wanted).await {
            "ok" => true,
            "denied" => false,
            other => panic!("expected a grant or a denial, got: {other}"),
        }
    }

    async fn release(&mut self) -> bool {
        match &*self.peer.ask(self.worker, "unlock", &self.lock, "").await {
            "ok" => true,
            error if error.contains("not locked by current thread") => false,
            other => panic!("expected a release, got: {other}"),
        }
    }

    async fn wait_until_asleep(&mut self, worker: u32) {
        let seen = self.peer.ask(self.worker, "see-asleep", &worker.to_string(), "").await;
        assert_eq!(seen, "ok");
    }
}
