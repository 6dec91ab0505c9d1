//! What a fault is: something bad that is done to clients or servers of ours, proved, and undone.

use std::time::Duration;

use anyhow::Result;
use async_trait::async_trait;
use rand::seq::IteratorRandom;
use rand_xoshiro::Xoshiro256PlusPlus;
use results::history::injection::Injection;
use strategies::clock::Moment;
use strategies::strategy::BackendKind;

use crate::agent::pool::Agents;
use crate::backends::capability::Capability;
use crate::backends::redis::replicated::RedisReplicated;
use crate::plan;
use crate::supervisor::client::SupervisorLink;
use crate::testbed::Testbed;

/// What stands behind `for` if a fault lasts until the measured window ends.
pub const REST: &str = "rest";

/// A default that the planner resolves for each cell.
pub(crate) const AUTO: &str = "auto";

/// Whom a fault hits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Target {
    /// One agent by chance: a process, with all its instances and workers.
    Client,
    /// The server under test, whose process must be ours.
    Process,
    /// The data of the server under test, which must be ours or disposable.
    Data,
    /// The scripts that the server under test keeps for its callers; it must be ours or disposable.
    Scripts,
    /// Links of the callers to a server, which are ours whosever the server is.
    Link,
    /// The wall clock of one process: of the server under test, which must be ours, or of an agent.
    Clock,
    /// Servers that elect a leader among themselves, whose processes must be ours.
    Ensemble,
    /// The leader or master of managed servers, or a minority of independent ones.
    Leader,
    /// The sessions that the callers of one agent have with servers of ours.
    Session,
    /// A master and its replicas, which are ours: a replicated Redis, or a part of a Cluster.
    Replicas,
    /// The same, where sentinels watch over them.
    Sentinels,
    /// The slots of a Redis Cluster, which is ours.
    Slots,
}

/// An option of a fault besides its times.
#[derive(Debug, Clone, Copy)]
pub struct FaultOption {
    /// The name used in scenarios and results.
    pub name: &'static str,
    /// What can stand behind it.
    pub takes: Takes,
    /// What it is if the scenario does not say.
    pub default: &'static str,
    /// An option and its word without which this one means nothing.
    pub goes_with: Option<(&'static str, &'static str)>,
    /// What it means.
    pub meaning: &'static str,
}

/// What can stand behind an option.
#[derive(Debug, Clone, Copy)]
pub enum Takes {
    /// One of these words.
    Word(&'static [&'static str]),
    /// A length of time, at least a millisecond.
    Length,
    /// Any one word.
    Text,
}

/// An entry of the catalogue of faults.
#[derive(Debug)]
pub struct Entry {
    /// The name used in scenarios and results.
    pub name: &'static str,
    /// One line.
    pub summary: &'static str,
    /// Prose for the docs (Markdown).
    pub page: &'static str,
    /// Whom it hits.
    pub target: Target,
    /// How long an injection lasts if the scenario does not say; `None` for a fault that does not last.
    pub lasts: Option<&'static str>,
    /// Whether it can strike at a named point of a caller.
    pub points: bool,
    /// What else can be said about it.
    pub options: &'static [FaultOption],
    /// What the controller sends to the server under test for it.
    pub commands: &'static [&'static str],
    /// Makes one of what the plan says.
    pub build: fn(&plan::Fault) -> Box<dyn Fault>,
}

impl Entry {
    /// What the backend under test must be capable of, if the fault is aimed at it.
    pub(crate) fn needs(&self) -> &'static [Capability] {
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

/// What faults may lay their hands on.
pub struct Scene<'a> {
    /// The agents of the trial.
    pub agents: &'a mut Agents,
    /// The servers of the run.
    pub testbed: &'a mut Testbed,
    /// Chooses victims.
    pub random: &'a mut Xoshiro256PlusPlus,
    /// What the plan says of the fault.
    pub plan: &'a plan::Fault,
}

/// Who was hit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Hit {
    /// In words, such as `agent 1`.
    pub target: String,
    /// First and last worker of each of its instances; `None` if it is a server.
    pub workers: Option<Vec<(u32, u32)>>,
}

impl Hit {
    /// Agent `number` was hit.
    pub fn agent(agents: &Agents, number: usize) -> Self {
        Self {
            target: format!("agent {}", agents.id(number)),
            workers: Some(agents.workers(number)),
        }
    }

    /// No client has reached the point yet.
    pub(crate) const fn nobody() -> Self {
        Self { target: String::new(), workers: Some(Vec::new()) }
    }

    /// The server under test was hit.
    pub fn redis() -> Self {
        Self { target: "redis".to_owned(), workers: None }
    }

    /// These servers were hit.
    pub fn servers(names: &[String]) -> Self {
        Self { target: names.join(", "), workers: None }
    }
}

impl Scene<'_> {
    /// Those of the servers under test that `fault` hits this time, in their order.
    pub fn choose_servers(&mut self, fault: &plan::Fault) -> Vec<String> {
        let all = fault.servers.iter();
        match fault.word(WHICH.name) {
            Some(FIRST) => return all.take(fault.strikes).cloned().collect(),
            Some(LAST) => return all.skip(fault.servers.len() - fault.strikes).cloned().collect(),
            _ => {}
        }
        let mut chosen = fault.servers.iter().cloned().sample(self.random, fault.strikes);
        chosen.sort();
        chosen
    }

    /// Whether the servers under test are a Redis Cluster.
    pub fn is_cluster(&self) -> bool {
        self.plan.is_on(BackendKind::RedisCluster)
    }

    /// The master that the fault hits, with its replicas, and who starts and stops them.
    ///
    /// # Errors
    ///
    /// When the server under test has none.
    pub fn replicated(&mut self) -> Result<(&mut RedisReplicated, &mut SupervisorLink)> {
        if !self.is_cluster() {
            return self.testbed.replicated();
        }
        let (cluster, supervisor) = self.testbed.cluster()?;
        Ok((cluster.struck(), supervisor))
    }

    /// Chooses the master of a lock that is held now, where there are several masters; whether there is one. Asked again and
    /// again, and waits for nothing.
    ///
    /// # Errors
    ///
    /// When a master does not answer.
    pub async fn aim(&mut self) -> Result<bool> {
        if self.is_cluster() { self.testbed.cluster()?.0.aim().await } else { Ok(true) }
    }
}

/// The option that says how many servers are hit where the lock has several.
pub const NODES: FaultOption = FaultOption {
    name: "nodes",
    takes: Takes::Word(&["one", MINORITY, MAJORITY, ALL]),
    default: "one",
    goes_with: None,
    meaning: "how many servers to affect, if the lock uses several",
};

/// The option that says which of them these are.
pub const WHICH: FaultOption = FaultOption {
    name: "which",
    takes: Takes::Word(&["any", FIRST, LAST]),
    default: "any",
    goes_with: None,
    meaning: "which servers: random for each injection, or the first or last in order, so that concurrent faults can target different servers",
};

const FIRST: &str = "first";
const LAST: &str = "last";

const MINORITY: &str = "minority";
const MAJORITY: &str = "majority";
const ALL: &str = "all";

/// How many of so many servers a word behind [`NODES`] means; 0 for a minority of one or two.
pub fn nodes_meant(word: &str, of: usize) -> usize {
    match word {
        MINORITY => of.saturating_sub(1) / 2,
        MAJORITY => of / 2 + 1,
        ALL => of,
        _ => 1,
    }
}

/// One fault of a trial, used for one injection after the other.
#[async_trait(?Send)]
pub trait Fault {
    /// Begins it, or prepares it for the moment when a caller comes to its point.
    ///
    /// # Errors
    ///
    /// In words, when it cannot be begun.
    async fn inject(&mut self, scene: &mut Scene<'_>) -> Result<Hit>;

    /// Whom it hit, if that was not known at [`Fault::inject`] because it waited for a point.
    fn hit(&self) -> Option<Hit> {
        None
    }

    /// How long its effect may take to be seen, unless it waits for a caller to come to a point.
    fn patience(&self) -> Duration {
        Duration::from_secs(2)
    }

    /// Whether its victims serve nobody until it is over: a holder who is done by then met nobody.
    fn takes_away(&self) -> bool {
        false
    }

    /// When another served in place of whom it took away, if that has happened.
    fn back(&self) -> Option<Moment> {
        None
    }

    /// When its effect began, if that was before there was a proof.
    fn began(&self) -> Option<Moment> {
        None
    }

    /// Whether it is still waiting for its moment, and has certainly changed nothing.
    fn is_waiting(&self) -> bool {
        false
    }

    /// Whether it is still opening the connections that its proof needs, and has changed nothing. They have their own
    /// timeout, so [`Fault::patience`] starts afterwards.
    fn is_connecting(&self) -> bool {
        false
    }

    /// Whether `for` counts from [`Fault::began`] instead of from the proof.
    fn lasts_from_start(&self) -> bool {
        false
    }

    /// Adds what only this fault knows to the record of a proved `injection`, just before it is healed.
    fn annotate(&self, _injection: &mut Injection) {}

    /// What proves that it has had its effect; `None` as long as nothing does. Asked again and again after
    /// [`Fault::inject`], so it must not wait.
    ///
    /// # Errors
    ///
    /// In words, when there will never be a proof.
    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>>;

    /// Asked right before it is undone: what proves that its effect lasted until then, if there is more to say.
    ///
    /// # Errors
    ///
    /// In words, when the effect was over too early: then nothing is proved any more.
    async fn lasted(&mut self, _: &mut Scene<'_>) -> Result<Option<String>> {
        Ok(None)
    }

    /// Undoes it, as far as it can be undone. Harmless when there is nothing to undo; called on every way out.
    ///
    /// # Errors
    ///
    /// In words, when it could not be undone: then the servers cannot be used any more.
    async fn heal(&mut self, scene: &mut Scene<'_>) -> Result<()>;

    /// Whether everything is as before, where that takes a while after [`Fault::heal`]. Asked again and again, so it must
    /// not wait.
    ///
    /// # Errors
    ///
    /// In words, when it will never be as before.
    async fn is_healed(&mut self, _: &mut Scene<'_>) -> Result<bool> {
        Ok(true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_minority_leaves_a_majority_and_the_other_way_round() {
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
