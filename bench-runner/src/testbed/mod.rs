//! The running servers of a run, and the controls over them.

use std::collections::BTreeMap;
use std::fs::DirBuilder;
use std::os::unix::fs::DirBuilderExt;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, anyhow};
use clock_shim::Shim;
use nix::sys::signal::Signal;
use results::history::aftermath::Leftover;
use results::history::trial::ServerFacts;
use strategies::strategy::{BackendKind, Endpoints};

use crate::backends::backend::{Backend, Snapshot};
use crate::backends::lock_objects::LockObjects;
use crate::backends::own_server::OwnServer;
use crate::backends::redis::cluster::RedisCluster;
use crate::backends::redis::managed::ManagedRedis;
use crate::backends::redis::quorum::RedisQuorum;
use crate::backends::redis::replicated::RedisReplicated;
use crate::backends::redis::replicated_setup;
use crate::backends::redis::server::RedisServer;
use crate::backends::server_info::ServerInfo;
use crate::backends::setup::{Needs, Setup, keep_apart};
use crate::backends::several;
use crate::failure::Failure;
use crate::network::links::{Links, NetworkFacts, Reach};
use crate::os::process::Process;
use crate::os::wall_clock::WallClock;
use crate::plan::Network;
use crate::supervisor::client::SupervisorLink;

/// The servers of a run. [`Testbed::end`] stops them; if it is dropped instead, the supervisor does.
#[derive(Debug)]
pub struct Testbed {
    link: SupervisorLink,
    redis: Option<RedisServer>,
    /// How the Redis servers under test were started that are ours, by name.
    ours: BTreeMap<String, ManagedRedis>,
    replicated: Option<RedisReplicated>,
    cluster: Option<RedisCluster>,
    /// All other servers on which locks live.
    others: Vec<Box<dyn Backend>>,
    witness: RedisServer,
    links: Links,
    /// Gives processes clocks of their own, if a fault of the plan sets any.
    shim: Option<Shim>,
    /// Those of the Redis servers under test, by name.
    clocks: BTreeMap<String, WallClock>,
    pids: BTreeMap<String, u32>,
    /// Servers under test that a fault made stand still.
    still: Vec<Process>,
}

impl Testbed {
    /// Starts our servers, looks at somebody's, and makes sure that the run can use them all.
    pub async fn start(setup: Setup<'_>) -> Result<Self, Failure> {
        let mut link = SupervisorLink::start(setup.program).await.map_err(Failure::environment)?;
        let mut pids = BTreeMap::new();
        pids.extend(link.pid().map(|pid| ("supervisor".to_owned(), pid)));
        let backends = &setup.plan.backends;
        let shim = setup.plan.own_clocks.then(|| Shim::unpack(link.folder())).transpose()?;
        let clocks = setup.clocks(shim.as_ref())?;
        let (redis, managed) = match &backends.redis {
            Some(backend) => {
                let needs = Needs::of_locks(setup.plan, BackendKind::Redis, "redis".to_owned());
                let clock = clocks.get("redis");
                let (server, managed) = setup.server(&mut link, backend, needs, clock).await?;
                (Some(server), managed)
            }
            None => (None, None),
        };
        let mut ours: BTreeMap<String, ManagedRedis> =
            managed.into_iter().map(|managed| ("redis".to_owned(), managed)).collect();
        let nodes = setup.nodes(&mut link, &backends.redis_quorum, (&mut ours, &clocks)).await?;
        pids.extend(ours.iter().map(|(name, managed)| (name.clone(), managed.pid)));
        let needs = Needs::of_witness(setup.plan);
        let (witness, witness_process) =
            setup.server(&mut link, &backends.witness, needs, None).await?;
        keep_apart(&witness, redis.iter().chain(&nodes))?;
        pids.extend(witness_process.map(|managed| ("witness".to_owned(), managed.pid)));
        let servers = redis.iter().chain(&nodes).chain([&witness]);
        let servers = servers.map(|server| (server.name.clone(), server.address.clone())).collect();
        let links =
            Links::open(&mut link, setup.plan, servers).await.map_err(Failure::environment)?;
        let replicated = replicated_setup::start(&setup, &mut link).await?;
        let cluster = replicated_setup::start_cluster(&setup, &mut link).await?;
        let mut others = setup.others(&mut link, &mut pids).await?;
        if !nodes.is_empty() {
            others.push(Box::new(RedisQuorum::new(nodes)?));
        }
        Ok(Self {
            link,
            redis,
            ours,
            replicated,
            cluster,
            others,
            witness,
            links,
            shim,
            clocks,
            pids,
            still: Vec::new(),
        })
    }

    /// The Redis under test.
    pub const fn redis(&self) -> Option<&RedisServer> {
        self.redis.as_ref()
    }

    /// The witness.
    pub const fn witness(&self) -> &RedisServer {
        &self.witness
    }

    /// Where the callers of an agent find the servers of a lock with these `needs`, and the witness.
    pub fn endpoints(&self, needs: &[BackendKind], reach: Reach) -> Endpoints {
        let links = match reach {
            Reach::Direct => None,
            Reach::ThroughLinks(agent) => Some(self.links.of_agent(agent)),
        };
        let mut endpoints = Endpoints::default();
        let used = |kind| needs.contains(&kind) || kind == BackendKind::Witness;
        let backends = self.backends().filter(|backend| used(backend.kind()));
        backends.for_each(|backend| backend.enter(&mut endpoints, links));
        endpoints
    }

    /// All servers, the witness last.
    pub fn backends(&self) -> impl Iterator<Item = &dyn Backend> {
        let redis = self.redis.iter().map(|redis| redis as &dyn Backend);
        let replicated = self.replicated.iter().map(|replicated| replicated as &dyn Backend);
        let cluster = self.cluster.iter().map(|cluster| cluster as &dyn Backend);
        let others = self.others.iter().map(Box::as_ref);
        redis.chain(replicated).chain(cluster).chain(others).chain([&self.witness as &dyn Backend])
    }

    fn backends_mut(&mut self) -> impl Iterator<Item = &mut dyn Backend> {
        let redis = self.redis.iter_mut().map(|redis| redis as &mut dyn Backend);
        let replicated = self.replicated.iter_mut().map(|it| it as &mut dyn Backend);
        let cluster = self.cluster.iter_mut().map(|it| it as &mut dyn Backend);
        let others = self.others.iter_mut().map(|other| &mut **other as &mut dyn Backend);
        redis
            .chain(replicated)
            .chain(cluster)
            .chain(others)
            .chain([&mut self.witness as &mut dyn Backend])
    }

    /// The replicated Redis under test, and who starts and stops its servers.
    pub fn replicated(&mut self) -> anyhow::Result<(&mut RedisReplicated, &mut SupervisorLink)> {
        let replicated = self.replicated.as_mut().context("there is no replicated Redis")?;
        Ok((replicated, &mut self.link))
    }

    /// The Redis Cluster under test, and who starts and stops its servers.
    pub fn cluster(&mut self) -> anyhow::Result<(&mut RedisCluster, &mut SupervisorLink)> {
        let cluster = self.cluster.as_mut().context("there is no Redis Cluster")?;
        Ok((cluster, &mut self.link))
    }

    /// The links of callers, and who carries them.
    pub const fn links(&mut self) -> (&Links, &mut SupervisorLink) {
        (&self.links, &mut self.link)
    }

    /// What is known about the links of callers; empty where they reach the servers directly.
    pub fn networks(&self) -> Vec<NetworkFacts> {
        self.links.facts()
    }

    /// What callers say about servers, with the servers' own addresses.
    pub fn in_real_names(&self, words: &str) -> String {
        self.links.in_real_names(words)
    }

    /// Processes that run for the whole run, by name.
    pub const fn pids(&self) -> &BTreeMap<String, u32> {
        &self.pids
    }

    /// What the servers said about themselves, by name.
    pub fn server_infos(&self) -> BTreeMap<String, ServerInfo> {
        self.backends().flat_map(Backend::infos).collect()
    }

    /// What a reader should know about other users of somebody's servers; asked while none of our agents runs.
    pub async fn company(&mut self) -> Vec<String> {
        let mut warnings = Vec::new();
        for backend in self.backends_mut() {
            warnings.extend(backend.company().await);
        }
        warnings
    }

    /// Empties our servers before a trial, sets their clocks right, and puts `network` before them, so that none begins
    /// with what another left.
    pub async fn refresh(&mut self, network: Option<Network>) -> Result<(), Failure> {
        self.links.set(&mut self.link, network).await.map_err(Failure::environment)?;
        for clock in self.clocks.values_mut() {
            clock.set_right()?;
        }
        for backend in self.backends_mut() {
            backend.refresh().await.map_err(Failure::environment)?;
        }
        Ok(())
    }

    /// Makes sure that the names of a trial are free on the lock's server.
    ///
    /// `again`: an earlier attempt at the same trial used the same names; then they are ours to delete.
    pub async fn claim(
        &mut self,
        needs: &[BackendKind],
        objects: LockObjects<'_>,
        again: Attempt,
    ) -> Result<(), Failure> {
        let Some(server) = self.lock_server(needs) else { return Ok(()) };
        if again == Attempt::Another {
            server.delete(objects).await.map_err(Failure::environment)?;
        }
        let taken = server.count(objects).await.map_err(Failure::environment)?;
        if taken == 0 {
            return Ok(());
        }
        Err(Failure::environment(anyhow!(
            "{}: {taken} of the names of this run exist there already, such as {}; they are not ours to delete: set another `prefix`",
            server.place(),
            objects.example()
        )))
    }

    /// Counters of all servers now; of the witness alone while another stands still, which nobody must wait for.
    pub async fn snapshot(&mut self) -> Snapshot {
        let all = self.still.is_empty();
        let asked = self.backends_mut().filter(|it| all || it.kind() == BackendKind::Witness);
        several::counters(asked).await
    }

    /// What servers did between two snapshots, by name: the witness, and those that a lock with these `needs` uses; for a
    /// lock without any, all of them.
    pub async fn facts(
        &mut self,
        needs: &[BackendKind],
        (before, after): (&Snapshot, &Snapshot),
    ) -> BTreeMap<String, ServerFacts> {
        let mut facts = BTreeMap::new();
        let used = |kind| needs.contains(&kind) || kind == BackendKind::Witness;
        let any = self.backends().any(|backend| needs.contains(&backend.kind()));
        for backend in self.backends_mut().filter(|backend| !any || used(backend.kind())) {
            facts.extend(backend.facts(before, after).await);
        }
        facts
    }

    /// What a lock left behind after everything ended, waiting for what ends by itself; `None` if its server cannot be asked.
    pub async fn leftovers(
        &mut self,
        needs: &[BackendKind],
        objects: LockObjects<'_>,
        patience: Duration,
    ) -> Option<Vec<Leftover>> {
        match self.lock_server(needs) {
            Some(server) => server.leftovers(objects, patience).await.ok(),
            // A lock within a process or a folder has no server to leave anything on.
            None => Some(Vec::new()),
        }
    }

    /// Deletes exactly these names of locks.
    pub async fn delete(&mut self, needs: &[BackendKind], objects: LockObjects<'_>) {
        if let Some(server) = self.lock_server(needs) {
            // A server that is gone keeps nothing that we could delete.
            let _ = server.delete(objects).await;
        }
    }

    /// Which servers do not answer any more.
    pub async fn silent(&mut self) -> Vec<String> {
        several::silent(self.backends_mut()).await
    }

    /// The process of the server `name`.
    ///
    /// # Errors
    ///
    /// When it is not ours.
    pub fn pid_of(&mut self, name: &str) -> anyhow::Result<u32> {
        Ok(self.own(name)?.0.pid())
    }

    /// The server `name`, which must be ours, as a process, and who keeps it.
    pub fn own(&mut self, name: &str) -> anyhow::Result<(&mut dyn OwnServer, &mut SupervisorLink)> {
        let redis = self.ours.get_mut(name).map(|redis| redis as &mut dyn OwnServer);
        let other = self.others.iter_mut().find_map(|other| other.own_server(name));
        let own = redis.or(other).with_context(|| format!("{name} is not ours"))?;
        Ok((own, &mut self.link))
    }

    /// The wall clock of the server `name`.
    ///
    /// # Errors
    ///
    /// When it has the host's.
    pub fn clock(&mut self, name: &str) -> anyhow::Result<&mut WallClock> {
        self.clocks.get_mut(name).with_context(|| format!("{name} has the clock of the host"))
    }

    /// What the wall clock of the server `name` is ahead of the monotonic clock of this host, nanoseconds, give or take the
    /// way there and back.
    ///
    /// # Errors
    ///
    /// When it is not ours, or does not answer.
    pub async fn clock_ahead(&self, name: &str) -> anyhow::Result<i64> {
        let managed = self.ours.get(name).with_context(|| format!("{name} is not ours"))?;
        managed.clock_ahead().await.with_context(|| format!("{name} does not tell its time"))
    }

    /// What gives the agents of a trial clocks of their own, with a new folder for them; `None` if no fault sets any.
    pub fn clocks_of_agents(&self, name: &str) -> Result<Option<Shim>, Failure> {
        if self.shim.is_none() {
            return Ok(None);
        }
        Ok(Some(Shim::unpack(&self.folder(name)?)?))
    }

    /// Makes the process `pid` stand still (SIGSTOP); it goes on when all ends, in whatever way, if not before.
    pub async fn make_stand_still(&mut self, pid: u32) -> anyhow::Result<Process> {
        let process = Process::now(pid).context("it is gone")?;
        // First how to undo it: whatever happens to us, it must not stand still for ever.
        self.link.note_stopped(pid).await?;
        process.signal(Signal::SIGSTOP)?;
        self.still.push(process);
        Ok(process)
    }

    /// Lets a process go on that stands still.
    pub async fn let_go_on(&mut self, process: Process) -> anyhow::Result<()> {
        self.still.retain(|still| *still != process);
        process.signal(Signal::SIGCONT)?;
        self.link.note_going_on(process.pid().unsigned_abs()).await
    }

    /// Starts the server `name`, which must be ours, again after its end, and does not wait for it.
    pub async fn launch(&mut self, name: &str) -> anyhow::Result<()> {
        let (server, link) = self.own(name)?;
        server.launch(link).await?;
        let pid = server.pid();
        self.pids.insert(name.to_owned(), pid);
        Ok(())
    }

    /// What the server `name` is among its like, such as `leader`; `None` while it serves nobody.
    pub async fn role(&self, name: &str) -> Option<String> {
        for backend in self.backends() {
            if let Some(role) = backend.role(name).await {
                return Some(role);
            }
        }
        None
    }

    /// The Redis under test, to do harm to its data; the plan has seen to it that this is allowed.
    pub fn victim(&mut self) -> anyhow::Result<&mut RedisServer> {
        self.redis.as_mut().context("there is no server under test")
    }

    /// A new empty folder for locks on this host; gone with the testbed.
    pub fn folder(&self, name: &str) -> Result<PathBuf, Failure> {
        let folder = self.link.folder().join(name);
        let made = DirBuilder::new().mode(0o700).recursive(true).create(&folder);
        made.with_context(|| format!("could not create {}", folder.display()))?;
        Ok(folder)
    }

    /// Stops our servers and removes their folders.
    pub async fn end(self) {
        self.link.end().await;
    }

    fn lock_server(&mut self, needs: &[BackendKind]) -> Option<&mut dyn Backend> {
        self.backends_mut().find(|backend| needs.contains(&backend.kind()))
    }
}

/// Whether a trial's names were used before.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Attempt {
    /// Never.
    First,
    /// By an attempt that did not finish.
    Another,
}
