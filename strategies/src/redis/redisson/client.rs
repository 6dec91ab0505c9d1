//! A Redisson client and its workers: acquire, wait for notifications, and release.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use async_trait::async_trait;

use super::call::Call;
use super::channels::{Channels, Subscription};
use super::hash_lock::{AcquireArgs, Answer, Expiry, ReleaseArgs, Unsynced, Waiting, Wire};
use super::names;
use super::options::RedissonOptions;
use super::renewal::Renewal;
use super::replicas::Replicas;
use super::retry::is_unsynced;
use super::shared::Core;
use super::spin::Spin;
use super::tasks::Tasks;
use super::watchdog::Watchdog;
use crate::clock::Moment;
use crate::lock::{
    AcquireRequest, Acquisition, Extension, Lease, LeasePolicy, LockClient, LockError,
    LockInstance, Release,
};
use crate::probe::{Probe, Request, WakeUp};
use crate::redis::client::links::{Links, WorkerLink};
use crate::redis::client::master_poller::MasterPoller;
use crate::redis::client::messages::Messages;
use crate::redis::client::script::Script;
use crate::retry::sleep_before_retry;
use crate::strategy::ServerAddress;

/// One Redisson client.
pub(crate) struct RedissonInstance<W> {
    links: Links,
    core: Rc<Core<W>>,
}

impl<W: Wire> RedissonInstance<W> {
    /// Opens the command and pub/sub connections.
    pub(crate) async fn open(
        address: &ServerAddress,
        wire: W,
        options: RedissonOptions,
        probe: Rc<dyn Probe>,
    ) -> Result<Self, LockError> {
        let background_tasks = Tasks::default();
        let transport = options.transport();

        // With replicas, all connections follow the master that one poller finds.
        let poller = Box::pin(MasterPoller::open(address, transport, Rc::clone(&probe))).await?;
        let master = poller.as_ref().map(MasterPoller::master);
        if let Some(poller) = poller {
            background_tasks.spawn(Box::pin(poller.run()));
        }

        let links =
            Links::following(address, options.links(address), Vec::new(), master.clone()).await?;

        let link = links.worker().await?;
        let replicas = Rc::new(Replicas::new(options.slaves_sync_timeout.0));
        let new_watchdog = |renewal| {
            let replicas = Rc::clone(&replicas);
            let probe = Rc::clone(&probe);
            Rc::new(Watchdog::new(renewal, link.clone(), replicas, &options, probe))
        };
        let watchdog = new_watchdog(Renewal::Owners);
        let readers = new_watchdog(Renewal::Readers);

        let messages = Messages::new(address, transport, Rc::clone(&probe))?.following(master);
        let channels =
            Channels::open(messages, W::MESSAGE_KIND, options.channels(), &background_tasks)
                .await?;

        let core = Core {
            wire,
            options,
            id: names::client_id(),
            probe,
            channels,
            replicas,
            replicated: address.is_replicated(),
            watchdog,
            readers,
            background_tasks,
            cleanup_tasks: Tasks::default(),
        };
        Ok(Self { links, core: Rc::new(core) })
    }

    /// Creates the lock client of one worker.
    pub(crate) async fn caller(&self, worker: u32) -> Result<RedissonClient<W>, LockError> {
        Ok(RedissonClient {
            owner: format!("{}:{worker}", self.core.id).into(),
            link: self.links.worker().await?,
            core: Rc::clone(&self.core),
            still_held: Cell::new(false),
        })
    }
}

#[async_trait(?Send)]
impl<W: Wire> LockInstance for RedissonInstance<W> {
    async fn client(&self, worker: u32) -> Result<Box<dyn LockClient>, LockError> {
        Ok(Box::new(self.caller(worker).await?))
    }

    async fn close(self: Box<Self>) -> Result<(), LockError> {
        self.core.cleanup_tasks.finish().await;
        Ok(())
    }
}

/// The lock client of one worker. It corresponds to one thread in Java Redisson.
pub(crate) struct RedissonClient<W> {
    owner: Rc<str>,
    link: WorkerLink,
    core: Rc<Core<W>>,
    /// Whether the server replied to the last release that the lock is still held.
    still_held: Cell<bool>,
}

/// The result of one attempt.
enum Tried {
    Granted(Lease),
    Taken { retry_after: Option<Duration> },
}

impl<W: Wire> RedissonClient<W> {
    /// The lease that `request` would get if it succeeded.
    pub(crate) fn claim(&self, request: &AcquireRequest) -> Lease {
        let key = Rc::clone(&request.key);
        let owner = Rc::clone(&self.owner);
        match request.lease {
            LeasePolicy::Fixed(ttl) => Lease::new(key, owner, Moment::now(), ttl),
            LeasePolicy::Renewed(_) => Lease::endless(key, owner, Moment::now()),
        }
    }

    /// This client's part of a lease that spans several servers.
    pub(crate) fn part_of(&self, lease: &Lease) -> Lease {
        let key = Rc::clone(&lease.key);
        let owner = Rc::clone(&self.owner);
        let mut part = Lease::endless(key, owner, lease.request_sent);
        part.valid_until = lease.valid_until;
        part
    }

    /// Runs a script.
    pub(crate) async fn run(
        &self,
        script: &Script,
        keys: &[&str],
        arguments: &[&str],
    ) -> Result<redis::Value, LockError> {
        self.core.send(&self.link, async |call| call.run(script, keys, arguments).await).await
    }

    /// Releases one hold (one acquisition of the re-entrant lock) and stops renewing it.
    pub(crate) async fn unlock(&self, lease: &Lease) -> Result<Release, LockError> {
        let _stop_renewal =
            StopRenewal { watchdogs: [&self.core.watchdog, &self.core.readers], lease };
        self.send_release(lease, W::REPEATS_RELEASE).await
    }

    /// Whether the server replied to the last release that the lock is still held.
    pub(crate) fn still_held(&self) -> bool {
        self.still_held.get()
    }

    pub(crate) fn probe(&self) -> &dyn Probe {
        &*self.core.probe
    }

    /// Creates a semaphore on the server.
    async fn initialize(&self, args: &AcquireArgs) -> Result<(), LockError> {
        let request = async |call: &Call<'_>| self.core.wire.initialize(call, args).await;
        self.core.until_synced(true, async || self.core.send(&self.link, &request).await).await
    }

    /// Makes one attempt. [`Wire::UNSYNCED`] applies if no replica acknowledges it.
    async fn attempt(&self, args: &AcquireArgs) -> Result<Tried, LockError> {
        let once = async || {
            let tried = self.acquire_once(args).await;
            if W::UNSYNCED != Unsynced::Keep && tried.as_ref().is_err_and(is_unsynced) {
                let key = Rc::clone(&args.key);
                let owner = Rc::clone(&args.owner);
                let lease = Lease::new(key, owner, Moment::now(), args.ttl);
                // The rollback is likely to go unacknowledged too, but it still takes effect on
                // the master.
                let undone = Box::pin(self.send_release(&lease, false)).await;
                Request::Cleanup.report(self.probe(), &undone);
            }
            tried
        };
        self.core.until_synced(W::UNSYNCED == Unsynced::Retry, once).await
    }

    /// Runs the acquire script once, and registers a renewed lease with the watchdog.
    async fn acquire_once(&self, args: &AcquireArgs) -> Result<Tried, LockError> {
        let taking = self.core.send(&self.link, async |call| {
            Ok((Moment::now(), self.core.wire.take(call, args).await?))
        });
        let (sent, answer) = taking.await?;
        let token = match answer {
            Answer::Granted { token } => token,
            Answer::Taken { retry_after } => {
                self.core.probe.rejected(Moment::now().since(sent));
                return Ok(Tried::Taken { retry_after });
            }
        };

        let key = Rc::clone(&args.key);
        let owner = Rc::clone(&args.owner);
        let mut lease = if args.renewed || W::EXPIRY == Expiry::Never {
            Lease::endless(key, owner, sent)
        } else {
            Lease::new(key, owner, sent, args.ttl)
        };
        lease.token = token;

        if args.renewed && W::EXPIRY == Expiry::Watched {
            self.core.watchdog(args.mode).start_renewing(&lease, &self.core.background_tasks);
        }
        Ok(Tried::Granted(lease))
    }

    /// Waits for the lock until `deadline`, by notification or by polling.
    async fn wait(&self, args: &AcquireArgs, deadline: Moment) -> Result<Acquisition, LockError> {
        if W::QUEUED {
            // The server does not report the queue position, so report 0.
            self.core.probe.enqueued(0);
        }
        let answer = match self.core.wire.waiting(&args.key, &args.owner) {
            Waiting::Message(channel) => self.wait_for_message(args, &channel, deadline).await?,
            Waiting::Pauses => self.wait_with_backoff(args, deadline).await?,
        };
        Ok(answer.map_or(Acquisition::Denied, Acquisition::Granted))
    }

    /// Retries after each message, and when the holder's TTL, as returned by the last attempt, has
    /// elapsed.
    async fn wait_for_message(
        &self,
        args: &AcquireArgs,
        channel: &str,
        deadline: Moment,
    ) -> Result<Option<Lease>, LockError> {
        let subscription = self.subscribe(channel, deadline).await?;

        // The first attempt follows at once, because the lock may have been released before the
        // subscription began.
        let mut woken = None;
        while let Some(subscription) = &subscription
            && !left(deadline).is_zero()
        {
            let retry_after = match self.attempt(args).await? {
                Tried::Granted(lease) => {
                    if let Some(by) = woken {
                        self.core.probe.woken(by);
                    }
                    return Ok(Some(lease));
                }
                Tried::Taken { retry_after } => retry_after,
            };

            let left = left(deadline);
            let message = subscription.message(retry_after.map_or(left, |ttl| ttl.min(left))).await;
            woken = Some(if message { WakeUp::Message } else { WakeUp::LeaseEnd });
        }

        self.leave(args).await?;
        Ok(None)
    }

    /// Retries with exponential backoff. The last delay may end after `deadline`.
    async fn wait_with_backoff(
        &self,
        args: &AcquireArgs,
        deadline: Moment,
    ) -> Result<Option<Lease>, LockError> {
        let mut spin = Spin::default();
        while !left(deadline).is_zero() {
            sleep_before_retry(spin.pause(), &*self.core.probe).await;
            if let Tried::Granted(lease) = self.attempt(args).await? {
                return Ok(Some(lease));
            }
        }
        Ok(None)
    }

    /// Subscribes to `channel`. Returns `None` if the acquire times out first.
    async fn subscribe(
        &self,
        channel: &str,
        deadline: Moment,
    ) -> Result<Option<Subscription>, LockError> {
        let longest = self.core.options.subscription_timeout.0;
        let left = left(deadline);
        match self.core.channels.subscribe(channel, left.min(longest)).await? {
            None if left > longest => Err(self.core.channels.late(longest)),
            subscription => Ok(subscription),
        }
    }

    /// Tells the server that this worker has stopped waiting.
    async fn leave(&self, args: &AcquireArgs) -> Result<(), LockError> {
        self.core.send(&self.link, async |call| self.core.wire.give_up(call, args).await).await
    }

    /// Releases one hold, with `repeat` until a replica acknowledges it. The server
    /// saves the result in a temporary key (the latch), which makes the retries idempotent.
    async fn send_release(&self, lease: &Lease, repeat: bool) -> Result<Release, LockError> {
        let latch = names::latch(&lease.key, rand::random());
        let renewed = lease.valid_until == Moment::NEVER;
        let renewal = if renewed { self.core.watchdog.timeout() } else { None };
        let args = ReleaseArgs {
            lease,
            ttl: renewal.unwrap_or_else(|| lease.valid_until.since(lease.request_sent)),
            latch: &latch,
            latch_ttl: self.core.options.latch_ttl(),
        };

        let request = async |call: &Call<'_>| {
            let released = self.core.wire.release(call, &args).await;
            self.still_held.set(call.still_held.get());
            released
        };
        let once = async || self.core.send(&self.link, &request).await;
        let released = self.core.until_synced(repeat, once).await;

        if W::LATCHED && released.is_ok() {
            self.delete_latch(latch);
        }
        released
    }

    /// Deletes the key that holds the result of a release, in the background.
    fn delete_latch(&self, latch: String) {
        let link = self.link.clone();
        let probe = Rc::clone(&self.core.probe);
        self.core.cleanup_tasks.spawn(async move {
            let link = link.borrow(&*probe).await;
            // If this fails, the latch expires by itself.
            let deleted = link.query::<redis::Value>(redis::cmd("DEL").arg(latch)).await;
            Request::Cleanup.report(&*probe, &deleted);
        });
    }
}

#[async_trait(?Send)]
impl<W: Wire> LockClient for RedissonClient<W> {
    async fn acquire(&mut self, request: &AcquireRequest) -> Result<Acquisition, LockError> {
        W::MODES.admit(request.mode)?;
        let args = AcquireArgs {
            key: Rc::clone(&request.key),
            owner: self.core.wire.owner(&self.owner, request.mode),
            mode: request.mode,
            ttl: request.lease.ttl(),
            patience: request.patience,
            renewed: matches!(request.lease, LeasePolicy::Renewed(_)),
        };

        if args.renewed {
            self.core.set_lease_length(args.ttl, W::EXPIRY)?;
        }
        if self.core.wire.is_new(&args.key) {
            Box::pin(self.initialize(&args)).await?;
        }

        let deadline = Moment::now() + request.patience;
        let answer = match self.attempt(&args).await {
            Ok(Tried::Granted(lease)) => return Ok(Acquisition::Granted(lease)),
            Ok(Tried::Taken { .. }) if left(deadline).is_zero() => {
                self.leave(&args).await?;
                return Ok(Acquisition::Denied);
            }
            Ok(Tried::Taken { .. }) => Box::pin(self.wait(&args, deadline)).await,
            Err(error) => Err(error),
        };

        if answer.is_err() {
            // Leave the queue of a fair lock, because a stale entry blocks later waiters. If this
            // fails too, they stay blocked until the entry expires.
            Request::Cleanup.report(self.probe(), &self.leave(&args).await);
        }
        answer
    }

    async fn extend(&mut self, _: &mut Lease, _: Duration) -> Result<Extension, LockError> {
        Err(LockError::Unsupported("this lock cannot be extended manually: use a renewed lease"))
    }

    async fn release(&mut self, lease: Lease) -> Result<Release, LockError> {
        let released = self.unlock(&lease).await?;
        if self.still_held() {
            self.core.probe.still_held();
        }
        Ok(released)
    }
}

/// Stops renewing a lease when dropped, that is, when its release succeeds, fails or is cancelled.
struct StopRenewal<'a> {
    watchdogs: [&'a Watchdog; 2],
    lease: &'a Lease,
}

impl Drop for StopRenewal<'_> {
    fn drop(&mut self) {
        for watchdog in self.watchdogs {
            watchdog.stop_renewing(&self.lease.key, &self.lease.owner);
        }
    }
}

/// The time left until `deadline`.
fn left(deadline: Moment) -> Duration {
    deadline.since(Moment::now())
}
