//! The fault interface. A fault is injected into clients or servers, proved effective, and healed.
//!
//! An *agent* is a process that generates load. A *managed* server is one that lockbench starts
//! itself; a *disposable* one is an external server whose data may be destroyed.

use std::time::Duration;

use agents::agent::pool::Agents;
use anyhow::Result;
use async_trait::async_trait;
use history::injection::Injection;
use rand::seq::IteratorRandom;
use rand_xoshiro::Xoshiro256PlusPlus;
use servers::backends::capability::Capability;
use servers::backends::redis::replicated::RedisReplicated;
use servers::supervisor::client::SupervisorLink;
use strategies::clock::Moment;
use strategies::strategy::BackendKind;
use text::message::text;

use crate::testbed::Testbed;

/// The value of `for` that makes a fault last until the measured window ends.
pub const REST: &str = "rest";

/// The default value of an option that is derived from the rest of the scenario.
pub const AUTO: &str = "auto";

/// What a fault is injected into.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Target {
    /// One random agent: the whole process, with all the clients in it.
    Client,
    /// The process of the server under test, which must be managed.
    Process,
    /// The data of the server under test, which must be managed or disposable.
    Data,
    /// The script cache of the server under test, which must be managed or disposable.
    Scripts,
    /// The proxied links from clients to a server, which may be managed or external.
    Link,
    /// The wall clock of an agent, or of the server under test if it is managed.
    Clock,
    /// Managed servers that elect a leader.
    Ensemble,
    /// The leader or master of managed servers, or a minority of independent ones.
    Leader,
    /// The sessions of one agent on managed servers.
    Session,
    /// A managed master and its replicas: a replicated Redis, or one shard of a Cluster.
    Replicas,
    /// A managed master and its replicas, monitored by sentinels.
    Sentinels,
    /// The slots of a managed Redis Cluster.
    Slots,
}

/// An option of a fault, other than its schedule.
#[derive(Debug, Clone, Copy)]
pub struct FaultOption {
    /// The name used in scenarios and results.
    pub name: &'static str,
    /// The accepted values.
    pub takes: Takes,
    /// The default value.
    pub default: &'static str,
    /// If set, this option only applies when the named option has one of the given values.
    pub goes_with: Option<(&'static str, &'static [&'static str])>,
    /// The description for the docs.
    pub meaning: &'static str,
}

/// The values that an option accepts.
#[derive(Debug, Clone, Copy)]
pub enum Takes {
    /// One of these words.
    Word(&'static [&'static str]),
    /// A duration of at least one millisecond.
    Length,
    /// Any single word.
    Text,
}

/// An entry of the catalogue of faults.
#[derive(Debug)]
pub struct Entry {
    /// The name used in scenarios and results.
    pub name: &'static str,
    /// A one-line description.
    pub summary: &'static str,
    /// Prose for the docs (Markdown).
    pub page: &'static str,
    /// What the fault is injected into.
    pub target: Target,
    /// The default duration of an injection; `None` for an instantaneous fault.
    pub lasts: Option<&'static str>,
    /// Whether it can be injected when a client reaches an injection point: a named step of an
    /// operation, such as `after-setnx`.
    pub points: bool,
    /// The options specific to this fault.
    pub options: &'static [FaultOption],
    /// The commands that lockbench itself sends to the server under test to inject this fault.
    pub commands: &'static [&'static str],
    /// Builds the fault from its planned settings.
    pub build: fn(&plan::Fault) -> Box<dyn Fault>,
}

impl Entry {
    /// The capabilities that a backend needs to be the target of this fault.
    pub fn needs(&self) -> &'static [Capability] {
        use Capability as Can;
        // A fault without the option `nodes` cannot choose among servers.
        let chooses = self.options.iter().any(|option| option.name == NODES.name);
        match self.target {
            Target::Client => &[],
            Target::Process if chooses => &[Can::Processes],
            Target::Link if chooses => &[Can::Proxy],
            Target::Process | Target::Link | Target::Data | Target::Scripts => &[Can::Standalone],
            Target::Clock => &[Can::Clock],
            Target::Ensemble => &[Can::Election, Can::Processes],
            Target::Leader => &[Can::Leader],
            Target::Session => &[Can::Sessions, Can::SessionExpiry],
            Target::Replicas => &[Can::Replication],
            Target::Sentinels => &[Can::Replication, Can::Sentinels],
            Target::Slots => &[Can::Slots],
        }
    }
}

/// The context in which a fault runs: everything that it can act on.
pub struct Scene<'a> {
    /// The agents of the trial.
    pub agents: &'a mut Agents,
    /// The servers of the run.
    pub testbed: &'a mut Testbed,
    /// The generator for choosing targets.
    pub random: &'a mut Xoshiro256PlusPlus,
    /// The planned settings of the fault.
    pub plan: &'a plan::Fault,
}

/// The target of one injection.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Hit {
    /// A description, such as `agent 1`.
    pub target: String,
    /// The first and last worker number of each affected application instance; `None` if the target
    /// is a server.
    pub workers: Option<Vec<(u32, u32)>>,
}

impl Hit {
    /// The target is agent `number`.
    pub fn agent(agents: &Agents, number: usize) -> Self {
        Self {
            target: text!("fault-target-agent", count = agents.id(number)),
            workers: Some(agents.workers(number)),
        }
    }

    /// The empty target, used until a client reaches the injection point.
    pub(crate) const fn pending() -> Self {
        Self { target: String::new(), workers: Some(Vec::new()) }
    }

    /// The target is the Redis server under test.
    pub fn redis() -> Self {
        Self { target: "redis".to_owned(), workers: None }
    }

    /// The targets are the named servers.
    pub fn servers(names: &[String]) -> Self {
        Self { target: names.join(", "), workers: None }
    }
}

impl Scene<'_> {
    /// Chooses the target servers for one injection of `fault`, and returns their names.
    pub fn choose_servers(&mut self, fault: &plan::Fault) -> Vec<String> {
        let servers = fault.servers.iter();
        match fault.word(WHICH.name) {
            Some(FIRST) => servers.take(fault.strikes).cloned().collect(),
            Some(LAST) => servers.skip(fault.servers.len() - fault.strikes).cloned().collect(),
            _ => {
                let mut chosen = servers.cloned().sample(self.random, fault.strikes);
                chosen.sort();
                chosen
            }
        }
    }

    /// Whether the servers under test are a Redis Cluster.
    pub fn is_cluster(&self) -> bool {
        self.plan.is_on(BackendKind::RedisCluster)
    }

    /// The target master with its replicas, and the supervisor that starts and stops them. Fails if
    /// the backend is not replicated.
    pub fn replicated(&mut self) -> Result<(&mut RedisReplicated, &mut SupervisorLink)> {
        if !self.is_cluster() {
            return self.testbed.replicated();
        }
        let (cluster, supervisor) = self.testbed.cluster()?;
        Ok((cluster.struck(), supervisor))
    }

    /// In a Cluster, selects the master of a currently held lock as the target. Returns whether
    /// there is a target.
    ///
    /// Meant to be polled: it does not wait for a lock to be held. Fails if a master does not
    /// respond.
    pub async fn aim(&mut self) -> Result<bool> {
        if self.is_cluster() { self.testbed.cluster()?.0.aim().await } else { Ok(true) }
    }
}

/// The option that sets how many servers are affected, if the lock uses several.
pub const NODES: FaultOption = FaultOption {
    name: "nodes",
    takes: Takes::Word(&["one", MINORITY, MAJORITY, ALL]),
    default: "one",
    goes_with: None,
    meaning: "how many servers to affect, if the lock uses several",
};

/// The option that selects which servers are affected.
pub const WHICH: FaultOption = FaultOption {
    name: "which",
    takes: Takes::Word(&["any", FIRST, LAST]),
    default: "any",
    goes_with: None,
    meaning: "which servers: random for each injection, or the first or last in order, so that \
        concurrent faults can target different servers",
};

const FIRST: &str = "first";
const LAST: &str = "last";

const MINORITY: &str = "minority";
const MAJORITY: &str = "majority";
const ALL: &str = "all";

/// Converts a value of [`NODES`] to a count out of `of` servers. With only one or two servers, a
/// minority is 0.
pub fn nodes_meant(word: &str, of: usize) -> usize {
    match word {
        MINORITY => of.saturating_sub(1) / 2,
        MAJORITY => of / 2 + 1,
        ALL => of,
        _ => 1,
    }
}

/// One fault of a trial. The same value is reused for each injection.
#[async_trait(?Send)]
pub trait Fault {
    /// Injects the fault, or arms it to be injected when a client reaches its injection point.
    async fn inject(&mut self, scene: &mut Scene<'_>) -> Result<Hit>;

    /// The target, if [`Fault::inject`] could not know it because the fault waited for a client to
    /// reach an injection point.
    fn hit(&self) -> Option<Hit> {
        None
    }

    /// The timeout for observing the effect. Time spent waiting for an injection point does not
    /// count.
    fn patience(&self) -> Duration {
        Duration::from_secs(2)
    }

    /// Whether the targets are unavailable while the fault lasts. If so, no other client can
    /// acquire a lock meanwhile, so a holder that finishes during the fault cannot overlap with
    /// another holder.
    fn takes_away(&self) -> bool {
        false
    }

    /// When a replacement for the target started serving, if one has.
    fn back(&self) -> Option<Moment> {
        None
    }

    /// When the effect began, if that was earlier than the call to `proof` that confirmed it.
    fn began(&self) -> Option<Moment> {
        None
    }

    /// Whether the fault is still waiting for its precondition, and has definitely changed nothing.
    fn is_waiting(&self) -> bool {
        false
    }

    /// Whether the fault is still opening the connections that its proof needs, and has changed
    /// nothing. Connecting has its own timeout, so [`Fault::patience`] starts afterwards.
    fn is_connecting(&self) -> bool {
        false
    }

    /// Whether the fault's duration (`for` in the scenario) counts from [`Fault::began`] instead of
    /// from the proof.
    fn lasts_from_start(&self) -> bool {
        false
    }

    /// Adds fault-specific details to the record of a proved `injection`, just before it is healed.
    fn annotate(&self, _injection: &mut Injection) {}

    /// Returns evidence that the fault took effect, or `None` if there is none yet.
    ///
    /// Polled after [`Fault::inject`], so it must not wait. An error means that there will never be
    /// a proof.
    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>>;

    /// Checks, just before healing, that the effect lasted. May return further evidence.
    ///
    /// An error means that the effect ended too early, and invalidates the proof.
    async fn lasted(&mut self, _: &mut Scene<'_>) -> Result<Option<String>> {
        Ok(None)
    }

    /// Undoes the fault as far as possible. Called on every exit path, so it must be harmless if
    /// there is nothing to undo.
    ///
    /// After an error, the servers can no longer be used.
    async fn heal(&mut self, scene: &mut Scene<'_>) -> Result<()>;

    /// Whether the target has recovered, for faults where that takes time after [`Fault::heal`].
    ///
    /// Polled, so it must not wait. An error means that the target will never recover.
    async fn is_healed(&mut self, _: &mut Scene<'_>) -> Result<bool> {
        Ok(true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn minority_and_majority_counts_are_complementary() {
        for (of, minority, majority) in [(1, 0, 1), (2, 0, 2), (3, 1, 2), (4, 1, 3), (5, 2, 3)] {
            assert_eq!(
                (nodes_meant(MINORITY, of), nodes_meant(MAJORITY, of)),
                (minority, majority)
            );
            assert!(of - minority >= majority);
            assert_eq!((nodes_meant("one", of), nodes_meant(ALL, of)), (1, of));
        }
    }
}
