//! A lock made of Redisson locks on several independent servers, acquired in sequence.

use std::rc::Rc;
use std::time::Duration;

use async_trait::async_trait;
use serde_json::Value;

use super::client::{RedissonClient, RedissonInstance};
use super::hash_lock::Wire;
use super::names;
use super::options::RedissonOptions;
use super::plain_lock::PlainLock;
use super::strategy::{self, CLAIMS};
use crate::clock::Moment;
use crate::lock::{
    AcquireRequest, Acquisition, Certainty, Extension, Lease, LeasePolicy, LockClient, LockError,
    LockInstance, LossNotice, Release,
};
use crate::options;
use crate::probe::{Probe, Request};
use crate::redis::client::script::Script;
use crate::redis::line::millis;
use crate::redis::redlock::quorum::{Answer, undecided};
use crate::renewal::Renewal;
use crate::strategy::{BackendKind, Claims, Entry, InstanceSetup, OptionError, Strategy};

/// How many of the nodes must be locked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Needed {
    /// Every one.
    All,
    /// More than half.
    Majority,
}

impl Needed {
    /// How many of `locks` nodes may fail.
    const fn spare(self, locks: usize) -> usize {
        match self {
            Self::All => 0,
            Self::Majority => locks - (locks / 2 + 1),
        }
    }

    /// The acquire timeout for each of `locks` nodes, given the total timeout `whole`.
    fn node_timeout(self, whole: Duration, locks: usize) -> Duration {
        match self {
            Self::All => whole,
            Self::Majority if whole.is_zero() => whole,
            Self::Majority => {
                let locks = u32::try_from(locks).unwrap_or(u32::MAX);
                (whole / locks).max(Duration::from_millis(1))
            }
        }
    }
}

/// The catalogue defaults of the multi-locks.
pub(crate) const BASE: Entry = Entry {
    // No wake-up guarantee: a waiter on one node gets no notifications from the others.
    claims: Claims { wake_up: false, ..CLAIMS },
    needs: &[BackendKind::RedisQuorum],
    ..strategy::BASE
};

/// Builds a multi-lock with the options in `block`.
pub(crate) fn build(needed: Needed, block: &Value) -> Result<Box<dyn Strategy>, OptionError> {
    let options: RedissonOptions = options::read(block)?;
    options.validate()?;
    Ok(Box::new(MultiLock { needed, options }))
}

struct MultiLock {
    needed: Needed,
    options: RedissonOptions,
}

#[async_trait(?Send)]
impl Strategy for MultiLock {
    async fn open(
        &self,
        setup: &InstanceSetup,
        probe: Rc<dyn Probe>,
    ) -> Result<Box<dyn LockInstance>, LockError> {
        if setup.endpoints.redis_quorum.is_empty() {
            return Err(LockError::Unsupported("no Redis node addresses are configured"));
        }

        let lock = PlainLock::new();
        let mut nodes = Vec::new();
        for address in &setup.endpoints.redis_quorum {
            let node =
                RedissonInstance::open(address, lock.clone(), self.options, Rc::clone(&probe));
            nodes.push(node.await?);
        }
        Ok(Box::new(MultiLockInstance { needed: self.needed, nodes }))
    }

    fn needs_every_server(&self) -> bool {
        self.needed == Needed::All
    }

    fn connections_aside(&self) -> u32 {
        2
    }

    fn options(&self) -> Value {
        options::filled(&self.options)
    }

    fn objects(&self, key: &str) -> Vec<String> {
        vec![key.to_owned()]
    }

    fn passing(&self, key: &str) -> Vec<String> {
        vec![names::latches(key)]
    }

    fn channels(&self, key: &str) -> Vec<String> {
        vec![names::channel(key)]
    }

    fn suits(&self, lease: LeasePolicy) -> Result<(), OptionError> {
        self.options.suits(lease)
    }

    fn renewal(&self) -> Option<Renewal> {
        Some(Renewal::EVERY_THIRD)
    }

    fn wake_bound(&self, _lease: LeasePolicy) -> Option<Duration> {
        None
    }
}

/// One client for each server.
struct MultiLockInstance {
    needed: Needed,
    nodes: Vec<RedissonInstance<PlainLock>>,
}

#[async_trait(?Send)]
impl LockInstance for MultiLockInstance {
    async fn client(&self, worker: u32) -> Result<Box<dyn LockClient>, LockError> {
        let mut nodes = Vec::new();
        for node in &self.nodes {
            nodes.push(node.caller(worker).await?);
        }
        Ok(Box::new(MultiLockClient { needed: self.needed, nodes, expire: Script::new(EXPIRE) }))
    }

    async fn close(self: Box<Self>) -> Result<(), LockError> {
        for node in self.nodes {
            Box::new(node).close().await?;
        }
        Ok(())
    }
}

/// Resets the TTL of each key. Returns 1 if any of them exists.
const EXPIRE: &str = "local there = 0 \
     for _, key in ipairs(KEYS) do \
     if redis.call('PEXPIRE', key, ARGV[1]) == 1 then there = 1 end end \
     return there";

/// The condition argument for `PEXPIRE`. Empty means unconditional.
const ALWAYS: &str = "";

struct MultiLockClient {
    needed: Needed,
    /// In locking order, which is the same for all workers.
    nodes: Vec<RedissonClient<PlainLock>>,
    expire: Script,
}

/// A node whose lock this client has acquired.
struct LockedNode {
    /// Its position in `MultiLockClient::nodes`.
    index: usize,
    lease: Lease,
}

/// The result of one pass over the nodes.
enum Round {
    /// Enough nodes are locked.
    Won(Vec<LockedNode>),
    /// Too many nodes failed, and the others were released.
    Lost(Refusals),
}

/// The nodes that could not be locked in one round.
#[derive(Default)]
struct Refusals {
    count: usize,
    /// Whether any was held by another client.
    denied: bool,
    /// The first error.
    error: Option<LockError>,
    /// Whether any may still be locked, because both its acquire and its rollback failed.
    unknown_outcome: bool,
}

#[async_trait(?Send)]
impl LockClient for MultiLockClient {
    async fn acquire(&mut self, request: &AcquireRequest) -> Result<Acquisition, LockError> {
        PlainLock::MODES.admit(request.mode)?;
        let deadline = Moment::now() + request.patience;

        let mut unknown_outcome = None;
        loop {
            let failure = match self.round(request, deadline).await {
                Round::Won(held) => {
                    return self.combined_lease(request, held).await.map(Acquisition::Granted);
                }
                Round::Lost(refusals) => refusals.answer(self.nodes.len()),
            };
            if left(deadline).is_zero() {
                return unknown_outcome.map_or(failure, Err);
            }

            // Remember an unknown outcome, because a later round does not undo what this one may
            // have left locked.
            unknown_outcome = unknown_outcome
                .or(failure.err().filter(|error| error.certainty() == Certainty::Unknown));
        }
    }

    async fn extend(&mut self, _: &mut Lease, _: Duration) -> Result<Extension, LockError> {
        Err(LockError::Unsupported("this lock cannot be extended manually: use a renewed lease"))
    }

    async fn release(&mut self, lease: Lease) -> Result<Release, LockError> {
        let mut answers: Vec<Answer> = Vec::new();
        for node in &self.nodes {
            // Release on every node, because the reply to a successful acquire may have been lost.
            let part = node.part_of(&lease);
            let released = node.unlock(&part).await;
            Request::Node.report(node.probe(), &released);
            answers.push(released.map(|release| release == Release::Removed));
        }

        let spare = self.needed.spare(answers.len());
        let gone = answers.iter().filter(|answer| matches!(answer, Ok(false))).count();
        let removed = answers.iter().filter(|answer| matches!(answer, Ok(true))).count();
        if removed + spare >= answers.len() {
            if self.nodes.iter().filter(|node| node.still_held()).count() > spare {
                self.nodes[0].probe().still_held();
            }
            Ok(Release::Removed)
        } else if gone > spare {
            Ok(Release::NotHeld)
        } else {
            Err(undecided(&answers, Certainty::Unknown))
        }
    }
}

impl MultiLockClient {
    /// Locks the nodes in order. Stops early if a node fails when just enough are held, if too many
    /// have failed, or if the deadline has passed.
    async fn round(&mut self, request: &AcquireRequest, deadline: Moment) -> Round {
        let count = self.nodes.len();
        let spare = self.needed.spare(count);
        let longest = self.needed.node_timeout(request.patience, count);

        let mut held = Vec::new();
        let mut refusals = Refusals::default();
        for (index, node) in self.nodes.iter_mut().enumerate() {
            let patience = longest.min(left(deadline));
            let wanted =
                AcquireRequest { patience, lease: provisional_lease(request), ..request.clone() };
            match node.acquire(&wanted).await {
                Ok(Acquisition::Granted(lease)) => held.push(LockedNode { index, lease }),
                refusal => {
                    refusals.record(node, &wanted, refusal).await;
                    if count - held.len() == spare {
                        return Round::Won(held);
                    }
                }
            }

            let late = !request.patience.is_zero() && left(deadline).is_zero();
            if late || refusals.count > spare {
                self.release_all(held).await;
                return Round::Lost(refusals);
            }
        }
        Round::Won(held)
    }

    /// Builds the combined lease. For a fixed lease, first replaces the provisional TTL on each
    /// locked node with the requested one.
    async fn combined_lease(
        &mut self,
        request: &AcquireRequest,
        held: Vec<LockedNode>,
    ) -> Result<Lease, LockError> {
        let key = Rc::clone(&request.key);
        let owner = Rc::clone(&held[0].lease.owner);
        let sent = Moment::now();

        let LeasePolicy::Fixed(ttl) = request.lease else {
            let spare = held.len() + self.needed.spare(self.nodes.len()) - self.nodes.len();
            let parts = held.iter().map(|node| node.lease.loss_notice()).collect();
            return Ok(Lease::endless(key, owner, sent).watched_by(LossNotice::of(parts, spare)));
        };

        for node in &held {
            let milliseconds = millis(ttl).to_string();
            let reply =
                self.nodes[node.index].run(&self.expire, &[&key], &[&milliseconds, ALWAYS]).await;
            if let Err(error) = reply {
                self.release_all(held).await;
                return Err(error);
            }
        }
        Ok(Lease::new(key, owner, sent, ttl))
    }

    async fn release_all(&mut self, held: Vec<LockedNode>) {
        for LockedNode { index, lease } in held {
            // If this fails, the lock expires with its lease.
            let node = &self.nodes[index];
            Request::Cleanup.report(node.probe(), &node.unlock(&lease).await);
        }
    }
}

impl Refusals {
    /// Records a failed node, and releases its lock if the outcome is unknown.
    async fn record(
        &mut self,
        node: &mut RedissonClient<PlainLock>,
        wanted: &AcquireRequest,
        refusal: Result<Acquisition, LockError>,
    ) {
        self.count += 1;
        let Err(error) = refusal else {
            self.denied = true;
            return;
        };

        node.probe().failed(Request::Node, &error);
        if error.certainty() == Certainty::Unknown {
            let possible_lease = node.claim(wanted);
            let undone = node.unlock(&possible_lease).await;
            Request::Cleanup.report(node.probe(), &undone);
            self.unknown_outcome |= undone.is_err();
        }
        self.error = self.error.take().or(Some(error));
    }

    /// The result of the round: denied if another client holds a node, and an error if nodes only
    /// failed or one may still be locked.
    fn answer(self, nodes: usize) -> Result<Acquisition, LockError> {
        match self.error {
            Some(error) if !self.denied || self.unknown_outcome => Err(LockError::NoQuorum {
                answered: nodes - self.count,
                nodes,
                reason: error.to_string(),
                certainty: if self.unknown_outcome {
                    Certainty::Unknown
                } else {
                    Certainty::NotApplied
                },
            }),
            _ => Ok(Acquisition::Denied),
        }
    }
}

/// The lease of each node until all are locked. A fixed lease must outlast the wait for the other
/// nodes.
fn provisional_lease(request: &AcquireRequest) -> LeasePolicy {
    match request.lease {
        LeasePolicy::Fixed(_) if !request.patience.is_zero() => {
            LeasePolicy::Fixed(request.patience * 2)
        }
        lease => lease,
    }
}

/// The time left until `deadline`.
fn left(deadline: Moment) -> Duration {
    deadline.since(Moment::now())
}
