//! Keeps the processes of an application away from the real servers of its machine.
//!
//! A `Boundary` starts them under a kernel filter, which asks its `Policy` about each connection.
//! With `isolate`, the policy permits only destinations that are known to be intended. With
//! `redirect` alone, it denies only the connections that the preloaded library has missed. Each
//! `Denial` ends the run, and names its remedy. So does a request that the `Confinement` of an
//! external server has denied. See `docs/decisions/0026-isolation.md`.

mod denial;
mod policy;
pub(super) mod sockets;

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, anyhow};
use results::text::message::text;
use strategies::internal::application::Application;
use strategies::strategy::{BackendKind, ServerAddress};
use tokio::time::sleep;

use self::policy::Policy;
use crate::application::scope::confinement::Confinement;
use crate::application::scope::databases::GivenDatabases;
use crate::application::scope::views;
use crate::os::connect_filter::{ConnectFilter, Strictness};

/// How often a start looks for a denial. An application usually makes several connections in this
/// time, and one error then names them all.
const POLL: Duration = Duration::from_millis(500);

pub(crate) struct Boundary {
    policy: Arc<Policy>,
    filter: ConnectFilter,
    confinements: Vec<Arc<Confinement>>,
}

/// Fails if `isolate` cannot work on this machine.
pub(super) fn check_support() -> Result<()> {
    ConnectFilter::check_support().map_err(|error| anyhow!(text!("app-isolate-unsupported", error)))
}

impl Boundary {
    /// Returns `None` if `application` needs no boundary, or if it has only `redirect` and the
    /// kernel cannot filter connections. `external` has its servers that lockbench has not started.
    pub(crate) fn new(
        application: &Application,
        external: Vec<(BackendKind, ServerAddress)>,
    ) -> Result<Option<Self>> {
        let strictness = if application.isolate {
            Strictness::Complete
        } else if !application.redirect.is_empty() && check_support().is_ok() {
            Strictness::Partial
        } else {
            return Ok(None);
        };

        let policy = Arc::new(Policy::new(application));
        let filter = ConnectFilter::start(strictness, Arc::clone(&policy) as _)?;

        let mut confinements = Vec::new();
        for (backend, address) in external {
            let given = GivenDatabases { application: application.clone(), backend, address };
            if given.are_isolated() {
                confinements.push(Arc::new(Confinement::new(given)));
            }
        }
        Ok(Some(Self { policy, filter, confinements }))
    }

    /// What the proxies to `backend` must ask before a request reaches a database.
    pub(super) fn confinement(&self, backend: BackendKind) -> Option<Arc<Confinement>> {
        let mut visible = self.confinements.iter().filter(|it| it.given.are_visible());
        visible.find(|it| it.given.backend == backend).cloned()
    }

    /// Fails if a view on an external server leads out of the application's databases.
    pub(crate) async fn check_views(&self) -> Result<()> {
        for confinement in &self.confinements {
            Box::pin(views::check(&confinement.given)).await?;
        }
        Ok(())
    }

    /// Adds a remedy to the `error` of a start, if a client may have insisted on TLS.
    pub(super) fn with_tls_remedy(&self, error: anyhow::Error) -> anyhow::Error {
        match self.confinements.iter().find_map(|it| it.tls_remedy()) {
            Some(remedy) => anyhow!("{error:#}\n{remedy}"),
            None => error,
        }
    }

    /// Runs `start`, whose processes are given these `servers`, and a `port` to listen on.
    pub(super) fn start<T: Send + 'static>(
        &self,
        servers: &[ServerAddress],
        port: u16,
        start: impl FnOnce() -> T + Send + 'static,
    ) -> T {
        self.policy.give(servers, port);
        self.filter.run(start)
    }

    /// Describes the connections that were denied so far, with their remedy.
    pub(crate) fn denials(&self) -> Option<String> {
        let mut lines: Vec<_> = self.confinements.iter().filter_map(|it| it.denial()).collect();
        lines.extend(denial::describe(&self.policy.denials(), self.policy.application()));
        (!lines.is_empty()).then(|| lines.join("\n"))
    }

    /// Returns [`Self::denials`] once a connection was denied for good.
    pub(crate) async fn wait_for_denial(&self) -> String {
        loop {
            let is_final = self.policy.denials().iter().any(|denial| !denial.may_become_own)
                || self.confinements.iter().any(|it| it.denial().is_some());
            if is_final {
                return self.denials().unwrap_or_default();
            }
            sleep(POLL).await;
        }
    }
}
