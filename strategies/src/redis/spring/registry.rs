//! What an instance of Spring's lock registry is made of: one name on the server, and turns among its workers.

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

/// The channel on which a registry tells of the release of `key`.
pub(crate) fn channel(registry_key: &str, key: &str) -> String {
    format!("{registry_key}-channel:{key}")
}

/// Takes the key, or sets its time to live if this instance has it: 1; or 0.
const TAKE: &str = "local holder = redis.call('GET', KEYS[1]) \
     if holder == ARGV[1] then redis.call('PEXPIRE', KEYS[1], ARGV[2]) return 1 end \
     if holder == false then redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2]) return 1 end \
     return 0";

/// Unlinks the key and says so if this instance has it: 1; or 0.
const GIVE_BACK: &str = "if redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('UNLINK', KEYS[1]) == 1 then \
     redis.call('PUBLISH', ARGV[2], KEYS[1]) return 1 end \
     return 0";

/// What an instance owns once.
struct Registry {
    /// The value of all its keys.
    id: Rc<str>,
    notices: Notices,
    /// Which worker asks the server for which key.
    turns: RefCell<HashMap<Rc<str>, Arc<Mutex<()>>>>,
    /// What its channel is named after.
    name: String,
    /// Whether the server may know how to set a key only if it has a certain value, which came with Redis 8.4.
    compares: Cell<bool>,
    probe: Rc<dyn Probe>,
    take: Script,
    renew: Script,
    give_back: Script,
}

/// One registry, as an application has one.
pub(crate) struct RegistryInstance {
    links: Links,
    registry: Rc<Registry>,
}

impl RegistryInstance {
    /// Connects; messages are heard when somebody waits.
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
            turns: RefCell::default(),
            compares: Cell::new(true),
            probe,
            take: Script::new(TAKE),
            renew: compare_and_expire(),
            give_back: Script::new(GIVE_BACK),
        };
        let links = Links::open(address, options, Vec::new()).await?;
        Ok(Self { links, registry: Rc::new(registry) })
    }
}

#[async_trait(?Send)]
impl LockInstance for RegistryInstance {
    async fn client(&self, _worker: u32) -> Result<Box<dyn LockClient>, LockError> {
        let (link, registry) = (self.links.worker().await?, Rc::clone(&self.registry));
        Ok(Box::new(RegistryClient { link, registry, held: HashMap::new() }))
    }

    async fn close(self: Box<Self>) -> Result<(), LockError> {
        // Connections end when their last user drops them; there is nobody to say goodbye to.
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
    times: u32,
    loss: LossNotice,
    /// Empty for a fixed lease.
    renewal: JoinSet<()>,
    _turn: OwnedMutexGuard<()>,
}

#[async_trait(?Send)]
impl LockClient for RegistryClient {
    async fn acquire(&mut self, request: &AcquireRequest) -> Result<Acquisition, LockError> {
        Modes::EXCLUSIVE.admit(request.mode)?;
        let ttl = lease_of(request, false)?;
        let give_up = Moment::now() + request.patience;
        let inside = self.held.contains_key(&request.key);
        let turn = if inside { None } else { self.registry.turn(request).await };
        if !inside && turn.is_none() {
            return Ok(Acquisition::Denied);
        }
        let Some(lease) = self.take(&request.key, ttl, give_up).await? else {
            drop(turn);
            self.registry.tidy(&request.key);
            return Ok(Acquisition::Denied);
        };
        let renewed = matches!(request.lease, LeasePolicy::Renewed(_));
        if let Some(turn) = turn {
            let loss = lease.loss_notice();
            let renewal = if renewed { self.renewal(&lease, ttl) } else { JoinSet::new() };
            let held = Held { times: 0, loss, renewal, _turn: turn };
            self.held.insert(Rc::clone(&request.key), held);
        }
        let held = self.held.get_mut(&request.key).expect("it was there or was put there");
        held.times += 1;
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
        held.times -= 1;
        if held.times > 0 {
            return Ok(Release::Removed);
        }
        // The turn ends with the answer, whatever it is.
        let mut held = self.held.remove(&lease.key).expect("it was there");
        held.renewal.abort_all();
        let borrowed = self.link.borrow(&*self.registry.probe).await;
        let line = Line { link: &borrowed, probe: &*self.registry.probe };
        let channel = channel(&self.registry.name, &lease.key);
        let removed = line.run(&self.registry.give_back, &lease, &[&channel]).await;
        drop(held);
        self.registry.tidy(&lease.key);
        Ok(if removed? { Release::Removed } else { Release::NotHeld })
    }
}

impl RegistryClient {
    /// One try.
    async fn attempt(&self, key: &Rc<str>, ttl: Duration) -> Result<Option<Lease>, LockError> {
        let borrowed = self.link.borrow(&*self.registry.probe).await;
        let line = Line { link: &borrowed, probe: &*self.registry.probe };
        let lease = Lease::new(Rc::clone(key), Rc::clone(&self.registry.id), Moment::now(), ttl);
        let taken = line.run(&self.registry.take, &lease, &[&millis(ttl).to_string()]).await?;
        Ok(taken.then_some(lease))
    }

    /// Tries, and sleeps until a message or the end of a lease, until `give_up`.
    async fn take(
        &self,
        key: &Rc<str>,
        ttl: Duration,
        give_up: Moment,
    ) -> Result<Option<Lease>, LockError> {
        if let Some(lease) = self.attempt(key, ttl).await? {
            return Ok(Some(lease));
        }
        let left = || give_up.since(Moment::now());
        let notices = &self.registry.notices;
        if left().is_zero() {
            return Ok(None);
        }
        match tokio::time::timeout(left(), notices.listen()).await {
            Ok(listening) => listening?,
            Err(_) => return Ok(None),
        }
        while !left().is_zero() {
            let notice = notices.about(key);
            // It may have been given back before anybody listened.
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
        let (way, registry) = (self.link.clone(), Rc::clone(&self.registry));
        let ours = Lease::endless(Rc::clone(&lease.key), Rc::clone(&lease.owner), Moment::now())
            .watched_by(lease.loss_notice());
        let mut task = JoinSet::new();
        task.spawn_local(async move {
            let milliseconds = millis(ttl).to_string();
            loop {
                let borrowed = way.borrow(&*registry.probe).await;
                let line = Line { link: &borrowed, probe: &*registry.probe };
                // A failure is for the next time to make good.
                let renewal = registry.renew(&line, &ours, &milliseconds).await;
                Request::Renewal.report(&*registry.probe, &renewal);
                if let Ok(renewed) = renewal {
                    registry.probe.renewed(renewed);
                    if !renewed {
                        return ours.loss_notice().give();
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
    /// Gives our key a new time to live, by a plain command where the server has one; whether it is still ours.
    async fn renew(&self, line: &Line<'_>, ours: &Lease, ttl: &str) -> Result<bool, LockError> {
        if self.compares.get() {
            // The original tells whole seconds as such.
            let seconds = ttl.strip_suffix("000").map(|seconds| ["EX", seconds]);
            let mut set = redis::cmd("SET");
            set.arg(&*ours.key).arg(&*ours.owner).arg(&seconds.unwrap_or(["PX", ttl]));
            set.arg("IFEQ").arg(&*ours.owner);
            match line.set(&set).await {
                Err(LockError::Refused { .. }) => self.compares.set(false),
                answer => return answer,
            }
        }
        line.run(&self.renew, ours, &[ttl]).await
    }

    /// The right to ask the server for a lock, which one worker has at a time; `None` if patience ends first.
    async fn turn(&self, request: &AcquireRequest) -> Option<OwnedMutexGuard<()>> {
        let turn = Arc::clone(self.turns.borrow_mut().entry(Rc::clone(&request.key)).or_default());
        if request.patience.is_zero() {
            return turn.try_lock_owned().ok();
        }
        tokio::time::timeout(request.patience, turn.lock_owned()).await.ok()
    }

    /// Forgets a lock that no worker holds or waits for.
    fn tidy(&self, key: &str) {
        let mut turns = self.turns.borrow_mut();
        if turns.get(key).is_some_and(|turn| Arc::strong_count(turn) == 1) {
            turns.remove(key);
        }
    }
}
