//! An instance of Spring's lock registry: one owner ID on the server, and local locks among its
//! workers.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use tokio::sync::{Mutex, OwnedMutexGuard};
use tokio::task::JoinSet;
use uuid::Uuid;

use crate::clock::Moment;
use crate::lock::{
    AcquireRequest, Acquisition, Extension, Lease, LeasePolicy, LockClient, LockError,
    LockInstance, LossNotice, Modes, Release,
};
use crate::probe::{Probe, Request, WakeUp};
use crate::redis::client::links::{LinkOptions, Links, WorkerLink};
use crate::redis::client::messages::Messages;
use crate::redis::client::script::Script;
use crate::redis::line::{Line, compare_and_expire, extend, millis};
use crate::redis::polling::lease_of;
use crate::redis::spring::notices::Notices;
use crate::strategy::ServerAddress;

/// The channel on which a registry publishes the release of `key`.
pub(crate) fn channel(registry_key: &str, key: &str) -> String {
    format!("{registry_key}-channel:{key}")
}

/// Sets a free key, or resets its TTL if this instance owns it. Returns 1, or 0 if another instance
/// owns it.
const TAKE: &str = "local holder = redis.call('GET', KEYS[1]) \
     if holder == ARGV[1] then redis.call('PEXPIRE', KEYS[1], ARGV[2]) return 1 end \
     if holder == false then redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2]) return 1 end \
     return 0";

/// Unlinks the key, publishes its name and returns 1 if this instance owns it, otherwise returns 0.
const RELEASE: &str = "if redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('UNLINK', KEYS[1]) == 1 then \
     redis.call('PUBLISH', ARGV[2], KEYS[1]) return 1 end \
     return 0";

/// State shared by the workers of an instance.
struct Registry {
    /// The owner value of all its keys.
    id: Rc<str>,
    notices: Notices,
    /// The local lock of each key. Only its holder contacts the server.
    local_locks: RefCell<HashMap<Rc<str>, Arc<Mutex<()>>>>,
    /// The registry key, which prefixes its channels.
    name: String,
    /// Whether to try `SET ... IFEQ` (Redis 8.4). Cleared when the server rejects it.
    supports_ifeq: Cell<bool>,
    probe: Rc<dyn Probe>,
    take: Script,
    renew: Script,
    release_script: Script,
}

/// The registry of one application instance.
pub(crate) struct RegistryInstance {
    links: Links,
    registry: Rc<Registry>,
}

impl RegistryInstance {
    /// Opens the command connections. The subscription starts with the first wait.
    pub(crate) async fn open(
        address: &ServerAddress,
        registry_key: &str,
        options: LinkOptions,
        probe: Rc<dyn Probe>,
    ) -> Result<Self, LockError> {
        let messages = Messages::new(address, options.transport, Rc::clone(&probe))?;
        let registry = Registry {
            id: Uuid::new_v4().to_string().into(),
            name: registry_key.to_owned(),
            notices: Notices::new(messages, channel(registry_key, "*")),
            local_locks: RefCell::default(),
            supports_ifeq: Cell::new(true),
            probe,
            take: Script::new(TAKE),
            renew: compare_and_expire(),
            release_script: Script::new(RELEASE),
        };
        let links = Links::open(address, options, Vec::new()).await?;
        Ok(Self { links, registry: Rc::new(registry) })
    }
}

#[async_trait(?Send)]
impl LockInstance for RegistryInstance {
    async fn client(&self, _worker: u32) -> Result<Box<dyn LockClient>, LockError> {
        let link = self.links.worker().await?;
        let registry = Rc::clone(&self.registry);
        Ok(Box::new(RegistryClient { link, registry, held: HashMap::new() }))
    }

    async fn close(self: Box<Self>) -> Result<(), LockError> {
        // Connections close when their last user drops them, and need no shutdown command.
        Ok(())
    }
}

struct RegistryClient {
    link: WorkerLink,
    registry: Rc<Registry>,
    held: HashMap<Rc<str>, Held>,
}

/// A lock that this worker holds.
struct Held {
    hold_count: u32,
    loss: LossNotice,
    /// The task that renews the lease. The set is empty for a fixed lease.
    renewal: JoinSet<()>,
    _local_lock: OwnedMutexGuard<()>,
}

#[async_trait(?Send)]
impl LockClient for RegistryClient {
    async fn acquire(&mut self, request: &AcquireRequest) -> Result<Acquisition, LockError> {
        Modes::EXCLUSIVE.admit(request.mode)?;
        let ttl = lease_of(request, false)?;
        let deadline = Moment::now() + request.patience;

        // A nested acquire holds the local lock already, but still goes to the server.
        let nested = self.held.contains_key(&request.key);
        let local_lock = if nested { None } else { self.registry.local_lock(request).await };
        if !nested && local_lock.is_none() {
            return Ok(Acquisition::Denied);
        }

        let Some(lease) = self.take(&request.key, ttl, deadline).await? else {
            drop(local_lock);
            self.registry.remove_if_unused(&request.key);
            return Ok(Acquisition::Denied);
        };

        let renewed = matches!(request.lease, LeasePolicy::Renewed(_));
        if let Some(local_lock) = local_lock {
            let loss = lease.loss_notice();
            let renewal = if renewed { self.renewal(&lease, ttl) } else { JoinSet::new() };
            let held = Held { hold_count: 0, loss, renewal, _local_lock: local_lock };
            self.held.insert(Rc::clone(&request.key), held);
        }
        let held = self.held.get_mut(&request.key).expect("it was there or was put there");
        held.hold_count += 1;

        let lease = if renewed {
            Lease::endless(Rc::clone(&lease.key), Rc::clone(&lease.owner), lease.request_sent)
        } else {
            lease
        };
        Ok(Acquisition::Granted(lease.watched_by(held.loss.clone())))
    }

    async fn extend(&mut self, lease: &mut Lease, ttl: Duration) -> Result<Extension, LockError> {
        let borrowed = self.link.borrow(&*self.registry.probe).await;
        let line = Line { link: &borrowed, probe: &*self.registry.probe };
        extend(&line, &self.registry.renew, lease, ttl).await
    }

    async fn release(&mut self, lease: Lease) -> Result<Release, LockError> {
        let Some(held) = self.held.get_mut(&lease.key) else { return Ok(Release::NotHeld) };
        held.hold_count -= 1;
        if held.hold_count > 0 {
            return Ok(Release::Removed);
        }

        // The local lock is released only after the server has replied or the request has failed.
        let mut held = self.held.remove(&lease.key).expect("it was there");
        held.renewal.abort_all();
        let borrowed = self.link.borrow(&*self.registry.probe).await;
        let line = Line { link: &borrowed, probe: &*self.registry.probe };
        let channel = channel(&self.registry.name, &lease.key);
        let removed = line.run(&self.registry.release_script, &lease, &[&channel]).await;

        drop(held);
        self.registry.remove_if_unused(&lease.key);
        Ok(if removed? { Release::Removed } else { Release::NotHeld })
    }
}

impl RegistryClient {
    /// Makes one acquire attempt.
    async fn attempt(&self, key: &Rc<str>, ttl: Duration) -> Result<Option<Lease>, LockError> {
        let borrowed = self.link.borrow(&*self.registry.probe).await;
        let line = Line { link: &borrowed, probe: &*self.registry.probe };
        let lease = Lease::new(Rc::clone(key), Rc::clone(&self.registry.id), Moment::now(), ttl);
        let taken = line.run(&self.registry.take, &lease, &[&millis(ttl).to_string()]).await?;
        if !taken {
            self.registry.probe.rejected(Moment::now().since(lease.request_sent));
        }
        Ok(taken.then_some(lease))
    }

    /// Tries to acquire the lock until `deadline`. Between attempts, waits for a release
    /// notification, for at most `ttl`.
    async fn take(
        &self,
        key: &Rc<str>,
        ttl: Duration,
        deadline: Moment,
    ) -> Result<Option<Lease>, LockError> {
        if let Some(lease) = self.attempt(key, ttl).await? {
            return Ok(Some(lease));
        }

        let left = || deadline.since(Moment::now());
        let notices = &self.registry.notices;
        if left().is_zero() {
            return Ok(None);
        }
        match tokio::time::timeout(left(), notices.listen()).await {
            Ok(listening) => listening?,
            Err(_) => return Ok(None),
        }

        while !left().is_zero() {
            let notice = notices.register_waiter(key);
            // The lock may have been released before this waiter registered.
            if let Some(lease) = self.attempt(key, ttl).await? {
                return Ok(Some(lease));
            }

            let message = notice.within(left().min(ttl)).await;
            if let Some(lease) = self.attempt(key, ttl).await? {
                let woken = if message { WakeUp::Message } else { WakeUp::LeaseEnd };
                self.registry.probe.woken(woken);
                return Ok(Some(lease));
            }
        }
        Ok(None)
    }

    /// Renews `lease` at once, and then every third of its length.
    fn renewal(&self, lease: &Lease, ttl: Duration) -> JoinSet<()> {
        let worker_link = self.link.clone();
        let registry = Rc::clone(&self.registry);
        let held_lease =
            Lease::endless(Rc::clone(&lease.key), Rc::clone(&lease.owner), Moment::now())
                .watched_by(lease.loss_notice());

        let mut task = JoinSet::new();
        task.spawn_local(async move {
            let milliseconds = millis(ttl).to_string();
            loop {
                let borrowed = worker_link.borrow(&*registry.probe).await;
                let line = Line { link: &borrowed, probe: &*registry.probe };
                // After a failure, the next renewal tries again.
                let renewal = registry.renew(&line, &held_lease, &milliseconds).await;
                Request::Renewal.report(&*registry.probe, &renewal);
                if let Ok(renewed) = renewal {
                    registry.probe.renewed(renewed);
                    if !renewed {
                        return held_lease.loss_notice().give();
                    }
                }

                drop(borrowed);
                tokio::time::sleep(ttl / 3).await;
            }
        });
        task
    }
}

impl Registry {
    /// Resets the TTL, without a script if the server supports it. Returns whether the lock is
    /// still held.
    async fn renew(
        &self,
        line: &Line<'_>,
        held_lease: &Lease,
        ttl: &str,
    ) -> Result<bool, LockError> {
        if self.supports_ifeq.get() {
            // Spring uses `EX` for whole seconds.
            let seconds = ttl.strip_suffix("000").map(|seconds| ["EX", seconds]);
            let mut set = redis::cmd("SET");
            set.arg(&*held_lease.key).arg(&*held_lease.owner).arg(&seconds.unwrap_or(["PX", ttl]));
            set.arg("IFEQ").arg(&*held_lease.owner);
            match line.set(&set).await {
                Err(LockError::Refused { .. }) => self.supports_ifeq.set(false),
                answer => return answer,
            }
        }
        line.run(&self.renew, held_lease, &[ttl]).await
    }

    /// Acquires the local lock of the key. Returns `None` on timeout.
    async fn local_lock(&self, request: &AcquireRequest) -> Option<OwnedMutexGuard<()>> {
        let local_lock =
            Arc::clone(self.local_locks.borrow_mut().entry(Rc::clone(&request.key)).or_default());
        if request.patience.is_zero() {
            return local_lock.try_lock_owned().ok();
        }
        tokio::time::timeout(request.patience, local_lock.lock_owned()).await.ok()
    }

    /// Removes the local lock of `key` if no worker holds or awaits it.
    fn remove_if_unused(&self, key: &str) {
        let mut local_locks = self.local_locks.borrow_mut();
        if local_locks.get(key).is_some_and(|local_lock| Arc::strong_count(local_lock) == 1) {
            local_locks.remove(key);
        }
    }
}
