//! The application that runs on a testbed. There is one at a time, because two would share their
//! queues and caches.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use agents::ceilings::guard::Guard;
use anyhow::Result;
use history::http::hold::RequestCost;
use history::http::record::Unloaded;
use itertools::Itertools as _;
use nix::sys::signal::Signal;
use plan::Plan;
use proxy::recording::Recording;
use strategies::application::Application;
use strategies::strategy::{BackendKind, Endpoints, ServerAddress};
use system::process::Process;
use text::message::{Message, text};

use crate::account::Account;
use crate::files::Files;
use crate::process::instance::Instance;
use crate::process::launch::{Launch, scrub_logs};
use crate::process::routes::Routes;
use crate::schema::loaded::Loaded;
use crate::stores::Stores;

/// What a testbed knows about the applications of its cells.
#[derive(Default)]
pub struct Applications {
    pub files: Files,
    pub running: Option<Running>,
    pub logs: PathBuf,
    /// The recording of the current trial, under `--trace-wire`.
    pub recording: Option<Arc<Recording>>,
    /// What single requests have shown of each cell that was timed without load.
    pub unloaded: BTreeMap<String, Unloaded>,
    /// What they have cost before the latest trial of each cell in which a rule compares that.
    pub costs: BTreeMap<String, RequestCost>,
    pub schemas: Loaded,
    /// The backends that lockbench has started.
    pub managed: Vec<BackendKind>,
    /// The external backends whose data may be lost.
    pub disposable: Vec<BackendKind>,
    /// The builds that have succeeded.
    pub built: BTreeSet<Vec<String>>,
    /// The applications of the plan, each with the options of a workload that was not yet probed.
    pub unprobed: Vec<(Application, String)>,
}

impl Applications {
    pub fn new(plan: &Plan, logs: &Path) -> Self {
        let managed = plan
            .backends
            .specs()
            .filter(|(_, spec)| spec.external().is_empty())
            .map(|(kind, _)| kind)
            .collect();
        let disposable = plan
            .backends
            .specs()
            .filter(|(_, spec)| spec.external().iter().any(|server| server.disposable))
            .map(|(kind, _)| kind)
            .collect();
        let cells = plan.resolved().filter(|cell| cell.head.applicable);
        let unprobed = cells
            .filter_map(|cell| {
                Some((cell.application()?.0.clone(), cell.workload.options().to_string()))
            })
            .collect();
        Self { managed, disposable, unprobed, logs: logs.to_owned(), ..Self::default() }
    }
}

impl std::fmt::Debug for Applications {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Applications").finish_non_exhaustive()
    }
}

/// An application whose instances are prepared or running.
pub struct Running {
    pub launch: Launch,
    /// Empty for an application at `urls`.
    pub instances: Vec<Instance>,
    /// Keeps the instances within the ceilings of their servers.
    _guard: Guard,
    /// The options of the workloads that passed the probe since an instance was last started.
    pub probed: BTreeSet<String>,
    /// Whether the instances were warmed up since one was last started.
    pub warmed: bool,
    pub accounts: BTreeMap<BackendKind, Account>,
    /// Whether the instances have all their taps.
    pub is_tapped: bool,
    /// The longest time for which an instance has listened before it was ready.
    pub unready_for: Duration,
    /// Whether the probe has found that the instances do not share their sessions.
    pub(crate) has_local_sessions: bool,
}

/// The address of the backend `kind` among `endpoints`.
pub fn address(endpoints: &Endpoints, kind: BackendKind) -> Option<ServerAddress> {
    match &endpoints.redis {
        Some(redis) if kind == BackendKind::Redis => Some(redis.clone()),
        _ => endpoints.services.get(&kind).cloned(),
    }
}

impl Running {
    /// Prepares one instance for each of `endpoints`, which lead to the `backends` in its
    /// variables.
    pub async fn new(
        launch: Launch,
        backends: &[BackendKind],
        mut endpoints: Vec<Endpoints>,
        accounts: BTreeMap<BackendKind, Account>,
    ) -> Result<Self> {
        let guard = Guard::for_controller(&mut endpoints, true).await?;

        let instance = |(number, endpoints): (usize, &Endpoints)| {
            let servers =
                backends.iter().filter_map(|kind| Some((*kind, address(endpoints, *kind)?)));
            let stores = Stores { addresses: servers.collect(), mask: Arc::clone(&launch.mask) };
            Instance::new(Routes::open(number, &launch, stores.with(&accounts).addresses)?)
        };
        let instances = endpoints.iter().enumerate().map(instance).collect::<Result<_>>()?;

        Ok(Self {
            is_tapped: !endpoints.is_empty(),
            accounts,
            unready_for: Duration::ZERO,
            has_local_sessions: false,
            launch,
            instances,
            _guard: guard,
            probed: BTreeSet::new(),
            warmed: false,
        })
    }

    /// Starts the instances that are not running, one after another, so that only the first
    /// migrates the schema.
    pub async fn start(&mut self) -> Result<()> {
        for instance in self.instances.iter_mut().filter(|instance| !instance.is_running()) {
            self.probed.clear();
            self.warmed = false;
            instance.start(&self.launch).await?;
        }
        Ok(())
    }

    /// Lets MySQL offer TLS from now on, if the instances have connected to it but sent no
    /// statement. Returns whether that changes anything.
    pub fn offer_tls(&mut self) -> bool {
        let has_connected = |instance: &Instance| {
            instance.routes.silent_backends().all(|kind| kind != BackendKind::MySql)
        };
        !self.launch.wire.has_seen_sql()
            && self.instances.iter().any(has_connected)
            && std::mem::take(&mut self.launch.hides_tls)
    }

    /// Stops the instances, which from now on connect without the taps that they do not need.
    /// Returns warnings.
    pub fn remove_taps(&mut self) -> Vec<Message> {
        let keeps_redis =
            self.instances.iter().any(|instance| instance.routes.has_accepted_password());
        for instance in &mut self.instances {
            instance.kill();
            instance.routes.remove_taps(&self.launch, keeps_redis);
        }
        self.is_tapped = false;

        self.instances.first().map_or_default(|first| first.routes.latency_warnings())
    }

    /// A warning for each backend that no instance has connected to.
    pub(crate) fn unused_backends(&self) -> impl Iterator<Item = String> {
        let silent = self
            .instances
            .iter()
            .flat_map(|instance| instance.routes.silent_backends())
            .sorted()
            .dedup_with_count();
        silent
            .filter(|(count, _)| *count == self.instances.len())
            .map(|(_, kind)| text!("app-backend-unused", name = kind.name()))
    }

    /// The processes of all instances.
    pub fn pids(&self) -> Vec<u32> {
        let groups = self.instances.iter().filter_map(Instance::group);
        groups.flat_map(Process::members).map(i32::unsigned_abs).collect()
    }

    /// The base URL of each instance.
    pub fn urls(&self) -> Vec<String> {
        let started = self.instances.iter().map(|instance| &instance.url);
        started.chain(self.launch.application.instance_urls()).cloned().collect()
    }

    /// Removes all traps, delivers what they hold back, and resumes paused instances.
    pub fn release(&self) {
        self.launch.wire.remove_traps();
        for instance in &self.instances {
            instance.routes.release();
            // An instance that has exited is reported elsewhere.
            let _ = instance.signal(Signal::SIGCONT);
        }
    }
}

impl Drop for Running {
    /// Masks the logs once more, because a line with a new session may have been written only after
    /// they were masked at the login.
    fn drop(&mut self) {
        self.instances.clear();
        // The same has succeeded after each login, and nothing could report a failure here.
        let _ = scrub_logs(&self.launch.logs, &self.launch.mask);
    }
}
