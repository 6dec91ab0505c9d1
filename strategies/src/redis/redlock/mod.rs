//! Redlock: a lock that must be acquired on a majority of independent Redis servers within its
//! lease.
//!
//! Each attempt sends the same `SET` to all `Nodes`, and `Votes` counts the replies. Without a
//! majority in time, the client rolls the attempt back on every node and retries after a delay. A
//! `Recipe` selects the steps in which the deliberately incorrect variants differ.

pub(crate) mod nodes;
pub(crate) mod options;
pub(crate) mod quorum;
pub(crate) mod recipe;

use std::rc::Rc;
use std::time::Duration;

use async_trait::async_trait;
use serde_json::Value;

use crate::clock::Moment;
use crate::entry_base;
use crate::lock::{
    AcquireRequest, Acquisition, Certainty, Extension, Lease, LeasePolicy, LockClient, LockError,
    LockInstance, Modes, Release,
};
use crate::probe::Probe;
use crate::redis::client::link::RedisLink;
use crate::redis::client::script::Script;
use crate::redis::line::{Line, compare_and_delete, compare_and_expire, millis};
use crate::redis::polling::{CLAIMS, Owners, lease_of};
use crate::redis::redlock::nodes::Nodes;
use crate::redis::redlock::options::RedlockOptions;
use crate::redis::redlock::quorum::{
    Answer, Decision, Votes, certainty, may_have_applied, undecided,
};
use crate::redis::redlock::recipe::{KeyTtl, LateMajority, Quorum, Recipe, Rollback};
use crate::retry::{Pauses, sleep_before_retry};
use crate::strategy::{
    BackendKind, Claims, Entry, InstanceSetup, OptionError, ServerAddress, Strategy,
};

/// The catalogue defaults of the Redlock variants.
pub(crate) const BASE: Entry = Entry {
    // No wake-up guarantee: clients can split the vote so that none succeeds, any number of times
    // in a row.
    claims: Claims { wake_up: false, ..CLAIMS },
    needs: &[BackendKind::RedisQuorum],
    commands: |_| &["SET", "GET", "DEL", "PEXPIRE", "EVALSHA", "EVAL", "SCRIPT|LOAD"],
    schema: crate::options::schema::<RedlockOptions>,
    ..entry_base::BASE
};

/// Builds the variant `recipe` with the options in `block`.
pub(crate) fn build(block: &Value, recipe: Recipe) -> Result<Box<dyn Strategy>, OptionError> {
    let options: RedlockOptions = crate::options::read(block)?;
    options.validate()?;
    Ok(Box::new(Redlock { options, recipe }))
}

struct Redlock {
    options: RedlockOptions,
    recipe: Recipe,
}

#[async_trait(?Send)]
impl Strategy for Redlock {
    async fn open(
        &self,
        setup: &InstanceSetup,
        probe: Rc<dyn Probe>,
    ) -> Result<Box<dyn LockInstance>, LockError> {
        if setup.endpoints.redis_quorum.is_empty() {
            return Err(LockError::Unsupported("no Redis node addresses are configured"));
        }
        Ok(Box::new(RedlockInstance {
            options: self.options.clone(),
            recipe: self.recipe,
            addresses: setup.endpoints.redis_quorum.clone(),
            identity: Rc::clone(&setup.identity),
            seed: setup.seed,
            probe,
        }))
    }

    fn ignores_lease(&self) -> bool {
        matches!(self.recipe.key_ttl, KeyTtl::NodeTimeout)
            || matches!(self.recipe.rollback, Rollback::AnyKey)
    }

    fn options(&self) -> Value {
        crate::options::filled(&self.options)
    }

    fn objects(&self, key: &str) -> Vec<String> {
        vec![key.to_owned()]
    }

    fn node_patience(&self) -> Option<Duration> {
        Some(self.options.node_timeout.0)
    }

    fn suits(&self, lease: LeasePolicy) -> Result<(), OptionError> {
        self.options.suits(lease.ttl())
    }

    fn wake_bound(&self, _lease: LeasePolicy) -> Option<Duration> {
        None
    }
}

struct RedlockInstance {
    options: RedlockOptions,
    recipe: Recipe,
    addresses: Vec<ServerAddress>,
    identity: Rc<str>,
    seed: u64,
    probe: Rc<dyn Probe>,
}

#[async_trait(?Send)]
impl LockInstance for RedlockInstance {
    async fn client(&self, worker: u32) -> Result<Box<dyn LockClient>, LockError> {
        let compare_and_delete = compare_and_delete();
        let extend_script = if self.options.set_nx_on_extend {
            Script::new(EXPIRE_OR_SET)
        } else {
            compare_and_expire()
        };
        let scripts = [compare_and_delete.clone(), extend_script.clone()];
        let request_options = self.options.request_options();
        let transport = self.options.transport();

        Ok(Box::new(RedlockClient {
            nodes: Nodes::open(
                &self.addresses,
                request_options,
                transport,
                &scripts,
                Rc::clone(&self.probe),
            )
            .await?,
            options: self.options.clone(),
            recipe: self.recipe,
            compare_and_delete,
            extend_script,
            probe: Rc::clone(&self.probe),
            pauses: Pauses::new(self.options.retry, self.seed, worker),
            owners: Owners::new(format!("{}:{worker}", self.identity)),
        }))
    }

    async fn close(self: Box<Self>) -> Result<(), LockError> {
        // Connections end with the workers that own them.
        Ok(())
    }
}

/// Resets the TTL if the owner matches, or sets the key if it is absent. Returns 1, or 0 if another
/// client holds it.
const EXPIRE_OR_SET: &str = "local owner = redis.call('GET', KEYS[1]) \
     if owner == ARGV[1] then return redis.call('PEXPIRE', KEYS[1], ARGV[2]) end \
     if owner == false then redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2]) return 1 end \
     return 0";

struct RedlockClient {
    nodes: Nodes,
    options: RedlockOptions,
    recipe: Recipe,
    compare_and_delete: Script,
    extend_script: Script,
    probe: Rc<dyn Probe>,
    pauses: Pauses,
    owners: Owners,
}

#[async_trait(?Send)]
impl LockClient for RedlockClient {
    async fn acquire(&mut self, request: &AcquireRequest) -> Result<Acquisition, LockError> {
        Modes::EXCLUSIVE.admit(request.mode)?;
        let ttl = lease_of(request, true)?;
        if self.options.suits(ttl).is_err() {
            return Err(LockError::Unsupported("`node-timeout` must be shorter than the lease"));
        }

        let began = Moment::now();
        let mut tries = 0;
        let mut unknown_outcome = None;
        loop {
            let failure = match self.attempt(&request.key, ttl).await {
                Ok(Some(lease)) => return Ok(Acquisition::Granted(lease)),
                Ok(None) => Ok(Acquisition::Denied),
                Err(error) => Err(error),
            };

            // The algorithm retries after both node failures and contention.
            let Some(pause) = self.pauses.next(tries, began, request.patience) else {
                return unknown_outcome.map_or(failure, Err);
            };

            // Remember an unknown outcome, because a later attempt does not undo what this one may
            // have left locked.
            unknown_outcome = unknown_outcome
                .or(failure.err().filter(|error| error.certainty() == Certainty::Unknown));
            sleep_before_retry(pause, &*self.probe).await;
            tries += 1;
        }
    }

    async fn extend(&mut self, lease: &mut Lease, ttl: Duration) -> Result<Extension, LockError> {
        if lease.extensions >= self.options.extensions {
            return Err(LockError::Unsupported("the lease has reached its `extensions` limit"));
        }
        if lease.valid_until <= Moment::now() {
            return Ok(Extension::Gone);
        }

        let valid_until = Moment::now() + self.options.validity(ttl);
        let milliseconds = millis(ttl).to_string();
        let script = &self.extend_script;
        let answers = self
            .nodes
            .ask(async |link| self.line(link).run(script, lease, &[&milliseconds]).await)
            .await;

        match Votes::of(&answers).decision() {
            Decision::Yes if Moment::now() < valid_until => {
                lease.valid_until = valid_until;
                lease.extensions += 1;
                Ok(Extension::Extended)
            }
            Decision::Yes | Decision::No => Ok(Extension::Gone),
            Decision::Open => Err(undecided(&answers, certainty(&answers))),
        }
    }

    async fn release(&mut self, lease: Lease) -> Result<Release, LockError> {
        let answers = self.delete_if_owner(&lease).await;
        match Votes::of(&answers).decision() {
            Decision::Yes => Ok(Release::Removed),
            Decision::No => Ok(Release::NotHeld),
            Decision::Open => Err(undecided(&answers, certainty(&answers))),
        }
    }
}

impl RedlockClient {
    /// Makes one attempt on all nodes, and rolls it back unless a majority accepts in time. Each
    /// attempt has its own owner value, so that leftover keys are not mistaken for those of the
    /// next.
    async fn attempt(&mut self, key: &Rc<str>, ttl: Duration) -> Result<Option<Lease>, LockError> {
        let started = self.recipe.clock.start();
        let mut lease = Lease::new(Rc::clone(key), self.owners.next(), Moment::now(), ttl);
        let set = self.set_nx(&lease, ttl);
        let taken = self.nodes.ask(async |link| self.line(link).set(&set).await).await;
        lease.valid_until = started.end_of(self.options.validity(ttl));

        let votes = Votes::of(&taken);
        let enough = match self.recipe.quorum {
            Quorum::Majority => votes.decision() == Decision::Yes,
            Quorum::Two => votes.yes() >= 2,
        };
        let in_time = Moment::now() < lease.valid_until
            || matches!(self.recipe.late_majority, LateMajority::Granted);
        if enough && in_time {
            return Ok(Some(lease));
        }

        // The outcome is unknown if the rollback may have left a majority of the nodes locked.
        let rolled_back = self.roll_back(&lease).await;
        if still_held(&taken, &rolled_back) >= votes.quorum() {
            return Err(undecided(&rolled_back, Certainty::Unknown));
        }
        if !votes.is_quorate() {
            return Err(undecided(&taken, Certainty::NotApplied));
        }
        Ok(None)
    }

    fn set_nx(&self, lease: &Lease, ttl: Duration) -> redis::Cmd {
        let key_ttl = match self.recipe.key_ttl {
            KeyTtl::Lease => ttl,
            KeyTtl::NodeTimeout => self.options.node_timeout.0,
        };
        let mut command = redis::Cmd::with_capacity(6, 32 + lease.key.len() + lease.owner.len());
        command.arg("SET").arg(&*lease.key).arg(&*lease.owner).arg("NX").arg("PX");
        command.arg(millis(key_ttl));
        command
    }

    /// Rolls back an attempt on all nodes, including those that appeared to fail.
    async fn roll_back(&self, lease: &Lease) -> Vec<Answer> {
        match self.recipe.rollback {
            Rollback::OwnKey => self.delete_if_owner(lease).await,
            Rollback::AnyKey => {
                let mut delete = redis::cmd("DEL");
                delete.arg(&*lease.key);
                self.nodes.ask(async |link| self.line(link).done(&delete).await).await
            }
        }
    }

    async fn delete_if_owner(&self, lease: &Lease) -> Vec<Answer> {
        let script = &self.compare_and_delete;
        self.nodes.ask(async |link| self.line(link).run(script, lease, &[]).await).await
    }

    fn line<'a>(&'a self, link: &'a RedisLink) -> Line<'a> {
        Line { link, probe: &*self.probe }
    }
}

/// The number of nodes that may still be locked after a rollback.
fn still_held(taken: &[Answer], rolled_back: &[Answer]) -> usize {
    let both = taken.iter().zip(rolled_back);
    both.filter(|(taken, rolled_back)| may_have_applied(taken) && rolled_back.is_err()).count()
}
