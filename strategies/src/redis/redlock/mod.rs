//! Redlock: one lock on several independent Redis servers, held by who holds a majority of them in time.

pub(crate) mod nodes;
pub(crate) mod options;
pub(crate) mod quorum;
pub(crate) mod recipe;

use std::rc::Rc;
use std::time::Duration;

use async_trait::async_trait;
use serde_json::Value;

use crate::clock::Moment;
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
use crate::redis::redlock::recipe::{Enough, KeysLive, Late, Recipe, TakingBack};
use crate::retry::Pauses;
use crate::strategy::{
    BackendKind, Claims, Entry, InstanceSetup, OptionError, Role, ServerAddress, Strategy,
};

/// The entry of a Redlock, whatever its recipe.
pub(crate) const fn entry(
    name: &'static str,
    summary: &'static str,
    page: &'static str,
    build: fn(&Value) -> Result<Box<dyn Strategy>, OptionError>,
) -> Entry {
    Entry {
        name,
        summary,
        page,
        role: Role::Lock,
        // Callers that divide the nodes among themselves leave all of them without the lock, as often as chance has it.
        claims: Claims { wake_up: false, ..CLAIMS },
        renews: false,
        needs: &[BackendKind::RedisQuorum],
        commands: |_| &["SET", "GET", "DEL", "PEXPIRE", "EVALSHA", "EVAL", "SCRIPT|LOAD"],
        one_process: false,
        calibration: None,
        schema: crate::options::schema::<RedlockOptions>,
        build,
    }
}

/// A Redlock by this recipe with the options in `block`.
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
        let prolong = if self.options.set_nx_on_extend {
            Script::new(EXPIRE_OR_SET)
        } else {
            compare_and_expire()
        };
        let scripts = [compare_and_delete.clone(), prolong.clone()];
        let (asking, transport) = (self.options.asking(), self.options.transport());
        Ok(Box::new(RedlockClient {
            nodes: Nodes::open(
                &self.addresses,
                asking,
                transport,
                &scripts,
                Rc::clone(&self.probe),
            )
            .await?,
            options: self.options.clone(),
            recipe: self.recipe,
            compare_and_delete,
            prolong,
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

/// Gives the lock a new time to live if it is ours, or takes it where nobody has it: 1, or 0.
const EXPIRE_OR_SET: &str = "local owner = redis.call('GET', KEYS[1]) \
     if owner == ARGV[1] then return redis.call('PEXPIRE', KEYS[1], ARGV[2]) end \
     if owner == false then redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2]) return 1 end \
     return 0";

struct RedlockClient {
    nodes: Nodes,
    options: RedlockOptions,
    recipe: Recipe,
    compare_and_delete: Script,
    prolong: Script,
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
        let (began, mut tries, mut doubt) = (Moment::now(), 0, None);
        loop {
            let in_vain = match self.attempt(&request.key, ttl).await {
                Ok(Some(lease)) => return Ok(Acquisition::Granted(lease)),
                Ok(None) => Ok(Acquisition::Denied),
                Err(error) => Err(error),
            };
            // For want of answers or because of somebody else: the algorithm tries again in both cases.
            let Some(pause) = self.pauses.next(tries, began, request.patience) else {
                return doubt.map_or(in_vain, Err);
            };
            // What one try may have left behind is not undone by a later one.
            doubt = doubt.or(in_vain.err().filter(|error| error.certainty() == Certainty::Unknown));
            tokio::time::sleep(pause).await;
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
        let valid_until = Moment::now() + self.options.good_for(ttl);
        let milliseconds = millis(ttl).to_string();
        let script = &self.prolong;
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
        let answers = self.delete_ours(&lease).await;
        match Votes::of(&answers).decision() {
            Decision::Yes => Ok(Release::Removed),
            Decision::No => Ok(Release::NotHeld),
            Decision::Open => Err(undecided(&answers, certainty(&answers))),
        }
    }
}

impl RedlockClient {
    /// One try: asks all nodes for the key, and gives back what it got if that is not a majority in time. Each try has an
    /// owner value of its own, so that what one left behind is not mistaken for the next.
    async fn attempt(&mut self, key: &Rc<str>, ttl: Duration) -> Result<Option<Lease>, LockError> {
        let started = self.recipe.watch.start();
        let mut lease = Lease::new(Rc::clone(key), self.owners.next(), Moment::now(), ttl);
        let set = self.set_nx(&lease, ttl);
        let taken = self.nodes.ask(async |link| self.line(link).set(&set).await).await;
        lease.valid_until = started.end_of(self.options.good_for(ttl));
        let votes = Votes::of(&taken);
        let enough = match self.recipe.enough {
            Enough::Majority => votes.decision() == Decision::Yes,
            Enough::Two => votes.yes() >= 2,
        };
        let in_time =
            Moment::now() < lease.valid_until || matches!(self.recipe.late, Late::Granted);
        if enough && in_time {
            return Ok(Some(lease));
        }
        let given_back = self.take_back(&lease).await;
        if still_held(&taken, &given_back) >= votes.quorum() {
            return Err(undecided(&given_back, Certainty::Unknown));
        }
        if !votes.is_quorate() {
            return Err(undecided(&taken, Certainty::NotApplied));
        }
        Ok(None)
    }

    fn set_nx(&self, lease: &Lease, ttl: Duration) -> redis::Cmd {
        let lives = match self.recipe.keys_live {
            KeysLive::Lease => ttl,
            KeysLive::NodeTimeout => self.options.node_timeout.0,
        };
        let mut command = redis::Cmd::with_capacity(6, 32 + lease.key.len() + lease.owner.len());
        command.arg("SET").arg(&*lease.key).arg(&*lease.owner).arg("NX").arg("PX");
        command.arg(millis(lives));
        command
    }

    /// Undoes a try on all nodes, those that seemed to fail included.
    async fn take_back(&self, lease: &Lease) -> Vec<Answer> {
        match self.recipe.taking_back {
            TakingBack::Ours => self.delete_ours(lease).await,
            TakingBack::Anybodys => {
                let mut delete = redis::cmd("DEL");
                delete.arg(&*lease.key);
                self.nodes.ask(async |link| self.line(link).done(&delete).await).await
            }
        }
    }

    async fn delete_ours(&self, lease: &Lease) -> Vec<Answer> {
        let script = &self.compare_and_delete;
        self.nodes.ask(async |link| self.line(link).run(script, lease, &[]).await).await
    }

    fn line<'a>(&'a self, link: &'a RedisLink) -> Line<'a> {
        Line { link, probe: &*self.probe }
    }
}

/// On how many nodes the key of a try may stand although it was taken back.
fn still_held(taken: &[Answer], given_back: &[Answer]) -> usize {
    let both = taken.iter().zip(given_back);
    both.filter(|(taken, given_back)| may_have_applied(taken) && given_back.is_err()).count()
}
