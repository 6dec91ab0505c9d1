//! The application that runs on a testbed. There is one at a time, because two would share their
//! queues and caches.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use anyhow::Result;
use nix::sys::signal::Signal;
use strategies::strategy::{BackendKind, Endpoints, ServerAddress};

use crate::application::files::Files;
use crate::application::instance::{Instance, Launch};
use crate::ceilings::guard::Guard;

/// What a testbed knows about the applications of its cells.
#[derive(Default)]
pub(crate) struct Applications {
    pub(crate) files: Files,
    pub(crate) running: Option<Running>,
    pub(crate) logs: PathBuf,
    /// The schemas that were created.
    pub(crate) schemas: BTreeSet<String>,
}

impl Applications {
    pub(crate) fn logging_to(logs: &Path) -> Self {
        Self { logs: logs.to_owned(), ..Self::default() }
    }
}

impl std::fmt::Debug for Applications {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Applications").finish_non_exhaustive()
    }
}

pub(crate) struct Running {
    pub(crate) launch: Launch,
    /// Empty for an application at `urls`.
    pub(crate) instances: Vec<Instance>,
    /// Keeps the instances within the ceilings of their servers.
    _guard: Guard,
    /// The options of the workloads that passed the probe since an instance was last started.
    pub(crate) probed: BTreeSet<String>,
    /// Whether the instances were warmed up since then.
    pub(crate) warmed: bool,
}

/// The address of the backend `kind` among `endpoints`.
pub(crate) fn address(endpoints: &Endpoints, kind: BackendKind) -> Option<ServerAddress> {
    let redis = endpoints.redis.as_ref().filter(|_| kind == BackendKind::Redis);
    redis.or(endpoints.services.get(&kind)).cloned()
}

impl Running {
    /// Prepares one instance for each of `endpoints`, which lead to the `backends` in its variables.
    pub(crate) async fn new(
        launch: Launch,
        backends: &[BackendKind],
        mut endpoints: Vec<Endpoints>,
    ) -> Result<Self> {
        let guard = Guard::for_controller(&mut endpoints, true).await?;
        let instance = |(number, own): (usize, &Endpoints)| {
            let servers = backends.iter().filter_map(|kind| Some((*kind, address(own, *kind)?)));
            Instance::new(number, &launch, servers.collect())
        };
        let instances = endpoints.iter().enumerate().map(instance).collect::<Result<_>>()?;
        Ok(Self { launch, instances, _guard: guard, probed: BTreeSet::new(), warmed: false })
    }

    /// Starts the instances that are not running, one after another, so that only the first
    /// migrates the schema.
    pub(crate) async fn start(&mut self) -> Result<()> {
        for instance in self.instances.iter_mut().filter(|instance| !instance.is_running()) {
            (self.probed, self.warmed) = (BTreeSet::new(), false);
            instance.start(&self.launch).await?;
        }
        Ok(())
    }

    /// Lets MySQL offer TLS from now on, if the instances have connected to it and sent no statement.
    /// Returns whether they had.
    pub(crate) fn offer_tls(&mut self) -> bool {
        let has_connected =
            |instance: &Instance| instance.silent_backends().all(|kind| kind != BackendKind::MYSQL);
        !self.launch.wire.has_seen_sql()
            && self.instances.iter().any(has_connected)
            && std::mem::take(&mut self.launch.hides_tls)
    }

    /// The base URL of each instance.
    pub(crate) fn urls(&self) -> Vec<String> {
        let started = self.instances.iter().map(|instance| &instance.url);
        started.chain(&self.launch.application.urls).cloned().collect()
    }

    /// Removes all traps, delivers what they hold back, and resumes paused instances.
    pub(crate) fn release(&self) {
        self.launch.wire.remove_traps();
        for instance in &self.instances {
            instance.release();
            // An instance that has exited is reported elsewhere.
            let _ = instance.group().map(|group| group.signal(Signal::SIGCONT));
        }
    }
}
