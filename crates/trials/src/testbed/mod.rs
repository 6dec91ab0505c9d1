//! The running servers of a run, and the operations on them.
//!
//! A link is a proxy between clients and a server, which adds latency or network faults. The
//! resource store (`witness`) is the Redis that holds the data protected by the locks.
//!
//! `Testbed::start` starts the supervisor, asks the `Provider` of each backend in the plan to open
//! it, and then opens the links. The `Testbed` also owns the pool of drivers and the running
//! application, if any. A trial resets the servers with `refresh`, gives its agents their
//! `endpoints`, reads counters before and after the load, and finally lists and deletes what its
//! locks left behind. Faults pause, restart and query single servers through the methods in
//! `servers.rs`.

mod application;
mod counters;
mod deletion;
mod leftovers;
mod log;
mod operations;
pub(crate) mod wire;

use std::collections::BTreeMap;
use std::fs::DirBuilder;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use agents::drivers::pool::Drivers;
use agents::drivers::process::DriverProcess;
use anyhow::{Context, anyhow};
use applications::running::Applications;
use clock_shim::Shim;
use plan::{Network, server_name};
use servers::backends::backend::Backend;
use servers::backends::capability::Capability;
use servers::backends::catalog::{ping, provider, supports};
use servers::backends::lock_objects::LockObjects;
use servers::backends::provider::{Provision, Setup};
use servers::backends::redis::cluster::RedisCluster;
use servers::backends::redis::replicated::RedisReplicated;
use servers::backends::redis::server::RedisServer;
use servers::backends::server_info::ServerInfo;
use servers::backends::several;
use servers::network::links::{LinkPlan, Links, NetworkFacts, Reach, Upstreams};
use servers::supervisor::client::SupervisorLink;
use strategies::net::address::ServerAddress;
use strategies::strategy::{BackendKind, Endpoints};
use system::failure::Failure;
use system::process::Process;
use system::wall_clock::WallClock;
use text::message::{Message, text};

/// The key in a counter snapshot for the CPU time of the active drivers (client library processes).
pub(crate) const DRIVERS: &str = "drivers";

/// The servers of a run. [`Testbed::end`] stops them; if it is dropped instead, the supervisor
/// does.
#[derive(Debug)]
pub struct Testbed {
    link: SupervisorLink,
    /// The resource store is last.
    backends: Vec<Box<dyn Backend>>,
    links: Links,
    /// Gives processes their own clocks, if the plan has a clock fault.
    shim: Option<Shim>,
    /// The clocks of the Redis servers under test, by name.
    clocks: BTreeMap<String, WallClock>,
    pids: BTreeMap<String, u32>,
    /// Servers under test that are paused by a fault.
    paused: Vec<Process>,
    pub drivers: Drivers,
    pub applications: Applications,
    /// Whether it has servers on JVMs without their optimising compiler.
    pub is_cold: bool,
}

impl Testbed {
    /// Starts the managed servers, inspects the external ones, and verifies that the run can use
    /// them all.
    pub async fn start(setup: Setup<'_>) -> Result<Self, Failure> {
        let mut link = SupervisorLink::start(setup.program).await.map_err(Failure::environment)?;
        let mut pids = BTreeMap::new();
        pids.extend(link.pid().map(|pid| ("supervisor".to_owned(), pid)));

        let shim = setup.plan.own_clocks.then(|| Shim::unpack(link.folder())).transpose()?;
        let mut backends = Vec::new();
        let mut clocks = BTreeMap::new();
        let mut links = Links::default();
        let proxied = setup.plan.networks().iter().any(|it| it.peer_rtt.is_some());
        for (kind, spec) in setup.plan.backends.specs() {
            if let Some(shim) = &shim
                && supports(kind, Capability::Clock)
            {
                for name in (1..=spec.size()).map(|number| server_name(kind, number)) {
                    clocks.insert(name.clone(), WallClock::new(shim, &name)?);
                }
            }

            let name = kind.name();
            let missing = || Failure::usage(anyhow!("{name} is not in this build"));
            let cx = Provision {
                setup,
                supervisor: &mut link,
                clocks: &clocks,
                pids: &mut pids,
                peers: proxied.then_some(&mut links.peers),
            };
            log::opening(kind, &spec);
            let backend = provider(kind).ok_or_else(missing)?.open(&spec, cx).await?;
            log::ready(&*backend, &pids);
            backends.push(backend);
        }

        // The resource store comes before the backends with slower protocols, so its PING is used
        // to calibrate the links to all managed servers. In a distributed run, each load host opens
        // its own links instead.
        if setup.plan.hosts().is_none() {
            for backend in &backends {
                let redirect = supports(backend.kind(), Capability::Redirects);
                let upstreams = Upstreams { servers: &backend.nodes(), redirect, ping };
                links
                    .add(&mut link, &LinkPlan::of(setup.plan), upstreams)
                    .await
                    .map_err(Failure::environment)?;
            }
        }
        backends.sort_by_key(|backend| backend.kind() == BackendKind::Witness);

        let mut drivers =
            Drivers::new(setup.plan.secrets(), link.folder(), setup.logs, shim.clone());
        drivers.shows_heap = setup.plan.limits_growth();
        let paused = Vec::new();
        let applications = Applications::new(setup.plan, setup.logs);
        let is_cold =
            setup.stays_cold && backends.iter().any(|it| supports(it.kind(), Capability::Jvm));
        let testbed = Self {
            link,
            backends,
            links,
            shim,
            clocks,
            pids,
            paused,
            drivers,
            applications,
            is_cold,
        };
        testbed.check_resource_store()?;
        Ok(testbed)
    }

    /// Starts a testbed without backends, for a load host. It has only links to the servers in
    /// `backends`, adjustable clocks, and drivers, which log to `logs` in the supervisor's
    /// directory.
    pub async fn for_clients(
        program: &Path,
        plan: &LinkPlan,
        backends: &[Vec<(String, ServerAddress)>],
        own_clocks: bool,
        secrets: Vec<String>,
    ) -> anyhow::Result<Self> {
        let mut link = SupervisorLink::start(program).await?;
        let mut links = Links::default();
        for servers in backends {
            links.add(&mut link, plan, Upstreams { servers, redirect: false, ping }).await?;
        }

        let shim = own_clocks.then(|| Shim::unpack(link.folder())).transpose()?;
        Ok(Self {
            drivers: Drivers::new(
                secrets,
                link.folder(),
                &link.folder().join("logs"),
                shim.clone(),
            ),
            shim,
            link,
            links,
            backends: Vec::new(),
            clocks: BTreeMap::new(),
            pids: BTreeMap::new(),
            paused: Vec::new(),
            applications: Applications::default(),
            is_cold: false,
        })
    }

    /// Rejects a resource store that is also under test. This requires asking the servers, because
    /// their addresses may differ.
    fn check_resource_store(&self) -> Result<(), Failure> {
        let witness = self.witness();
        let infos = self.server_infos();
        let mut nodes = self.backends().flat_map(Backend::nodes);
        let same_server = nodes.find(|(name, _)| {
            *name != witness.name && infos.get(name).is_some_and(|it| it.is_same(&witness.info))
        });
        let Some((name, address)) = same_server else { return Ok(()) };

        Err(Failure::environment(anyhow!(
            "{} and {name} at {address} are the same server: the resource store must be isolated from the lock's load and faults; use another server, or omit it to start a managed one",
            witness.place()
        )))
    }

    fn server(&self, kind: BackendKind) -> Option<&RedisServer> {
        self.backends().find(|backend| backend.kind() == kind)?.as_any()?.downcast_ref()
    }

    /// The backend of this `kind` as its concrete type, and the supervisor.
    fn concrete<T: 'static>(
        &mut self,
        kind: BackendKind,
    ) -> anyhow::Result<(&mut T, &mut SupervisorLink)> {
        let backend = self.backends.iter_mut().find(|backend| backend.kind() == kind);
        let backend = backend.and_then(|backend| backend.as_any_mut()?.downcast_mut());
        let missing = || format!("the run has no {}", kind.name());
        Ok((backend.with_context(missing)?, &mut self.link))
    }

    /// The Redis under test.
    pub fn redis(&self) -> Option<&RedisServer> {
        self.server(BackendKind::Redis)
    }

    /// The resource store.
    #[allow(clippy::missing_panics_doc, reason = "every plan has a witness")]
    pub fn witness(&self) -> &RedisServer {
        self.server(BackendKind::Witness).expect("every plan has a witness")
    }

    /// The endpoints that an agent's clients use for the resource store and for the lock's servers.
    /// `needs` lists the kinds of backend that the lock uses.
    pub fn endpoints(&self, needs: &[BackendKind], reach: Reach) -> Endpoints {
        let (links, agent) = match reach {
            Reach::Direct => (None, 0),
            Reach::ThroughLinks(agent) => (Some(self.links.of_agent(agent)), agent),
        };
        let driver = self.drivers.active.get(agent);

        let mut endpoints =
            Endpoints { folder: driver.map(DriverProcess::directory), ..Endpoints::default() };
        let used = |kind| needs.contains(&kind) || kind == BackendKind::Witness;
        for backend in self.backends().filter(|backend| used(backend.kind())) {
            backend.enter(&mut endpoints, links);
        }
        endpoints
    }

    /// All servers, with the resource store last.
    pub fn backends(&self) -> impl Iterator<Item = &dyn Backend> {
        self.backends.iter().map(Box::as_ref)
    }

    fn backends_mut(&mut self) -> impl Iterator<Item = &mut dyn Backend> {
        self.backends.iter_mut().map(|backend| &mut **backend as &mut dyn Backend)
    }

    /// The replicated Redis under test, and the supervisor that starts and stops its servers.
    pub fn replicated(&mut self) -> anyhow::Result<(&mut RedisReplicated, &mut SupervisorLink)> {
        self.concrete(BackendKind::RedisReplicated)
    }

    /// The Redis Cluster under test, and the supervisor that starts and stops its servers.
    pub fn cluster(&mut self) -> anyhow::Result<(&mut RedisCluster, &mut SupervisorLink)> {
        self.concrete(BackendKind::RedisCluster)
    }

    /// The client links, and the supervisor that runs them.
    pub const fn links(&mut self) -> (&Links, &mut SupervisorLink) {
        (&self.links, &mut self.link)
    }

    /// The requested and measured latency of the client links. Empty if clients connect directly.
    pub fn networks(&self) -> Vec<NetworkFacts> {
        self.links.facts()
    }

    /// Rewrites a client message to use the servers' real addresses.
    pub fn in_real_names(&self, words: &str) -> String {
        self.links.in_real_names(words)
    }

    /// Processes that run for the whole run, by name.
    pub const fn pids(&self) -> &BTreeMap<String, u32> {
        &self.pids
    }

    /// The processes from which its servers, its active drivers and its application descend.
    pub fn processes(&self) -> Vec<u32> {
        let instances = self.application().into_iter().flat_map(|it| &it.instances);
        let groups =
            instances.flat_map(|it| it.group_id().into_iter().chain(it.companion_groups()));
        let groups = groups.chain(self.drivers.active.iter().map(DriverProcess::group));
        groups.map(i32::unsigned_abs).chain(self.link.pid()).collect()
    }

    /// The information that each server reported about itself, by name.
    pub fn server_infos(&self) -> BTreeMap<String, ServerInfo> {
        self.backends().flat_map(Backend::infos).collect()
    }

    /// Warnings about other users of external servers. Called while no agent is running.
    pub async fn company(&mut self) -> Vec<Message> {
        // The connections of a running application would be mistaken for those of other users.
        if self.applications.running.is_some() {
            return Vec::new();
        }

        let mut warnings = Vec::new();
        for backend in self.backends_mut() {
            warnings.extend(backend.company().await);
        }
        warnings
    }

    /// The external deployments whose memory a run must not use up.
    pub fn limited_in_memory(&self) -> Vec<ServerAddress> {
        self.backends().flat_map(Backend::limited_in_memory).collect()
    }

    pub fn take_failovers(&mut self) -> Vec<String> {
        self.backends_mut().flat_map(Backend::take_failovers).collect()
    }

    /// Empties the managed servers, resets their clocks and applies `network` to their links, so
    /// that a trial inherits no state from the previous one.
    pub async fn refresh(&mut self, network: Option<Network>) -> Result<(), Failure> {
        tracing::debug!("resetting the managed servers and the proxies");
        self.links.set(&mut self.link, network).await.map_err(Failure::environment)?;
        for clock in self.clocks.values_mut() {
            clock.set_right()?;
        }

        // An application keeps its connections and its data. Its `reset` decides what is deleted.
        if self.applications.running.is_some() {
            return Ok(());
        }
        for backend in self.backends_mut() {
            backend.refresh().await.map_err(Failure::environment)?;
        }
        Ok(())
    }

    /// Verifies that the key names of a trial (`objects`) are unused on the lock server.
    ///
    /// If `again` is `Attempt::Another`, an unfinished attempt at the same trial used these names,
    /// so they are deleted first.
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
        Err(Failure::environment(anyhow!(text!(
            "server-keys-taken",
            name = server.place(),
            count = taken,
            key = objects.example()
        ))))
    }

    /// The servers that no longer respond.
    pub async fn silent(&mut self) -> Vec<String> {
        several::silent(self.backends_mut()).await
    }

    /// The shim that gives the agents of a trial their own clocks, in a new directory. `None` if
    /// there is no clock fault.
    pub fn clocks_of_agents(&self, name: &str) -> Result<Option<Shim>, Failure> {
        if self.shim.is_none() {
            return Ok(None);
        }
        Ok(Some(Shim::unpack(&self.folder(name)?)?))
    }

    /// The Redis under test, for faults that damage its data. The plan has already verified that
    /// this is allowed.
    pub fn victim(&mut self) -> anyhow::Result<&mut RedisServer> {
        Ok(self.concrete(BackendKind::Redis)?.0)
    }

    /// Creates a private directory, as for file-based locks. It is removed with the testbed.
    pub fn folder(&self, name: &str) -> Result<PathBuf, Failure> {
        let folder = self.link.folder().join(name);
        let made = DirBuilder::new().mode(0o700).recursive(true).create(&folder);
        made.with_context(|| format!("could not create {}", folder.display()))?;
        Ok(folder)
    }

    /// Stops the managed servers and removes their directories.
    pub async fn end(self) {
        drop((self.drivers, self.applications));
        self.link.end().await;
    }

    fn lock_server(&mut self, needs: &[BackendKind]) -> Option<&mut dyn Backend> {
        self.backends_mut().find(|backend| needs.contains(&backend.kind()))
    }
}

/// Whether a trial's key names were used before.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Attempt {
    /// The names are new.
    First,
    /// An unfinished attempt used the names.
    Another,
}
