//! Keeps the processes of an application away from the real servers of its machine.
//!
//! A `Boundary` starts them under a kernel filter, which asks its `Policy` about each connection.
//! It permits only destinations that are known to be intended, and for a build also downloads. With
//! `isolate: false`, it denies only the connections that `redirect` has missed. Each `Denial` ends
//! the run, and names its remedy. So does a request that the `Confinement` of an external server has
//! denied. See `docs/decisions/0026-isolation.md`.

mod denial;
mod policy;
pub(super) mod sockets;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, anyhow};
use strategies::application::Application;
use strategies::strategy::{BackendKind, ServerAddress};
use system::connect_filter::{ConnectFilter, Strictness};
use text::message::text;
use tokio::time::sleep;

use self::policy::{Policy, Stage};
use crate::scope::confinement::Confinement;
use crate::scope::databases::GivenDatabases;

/// How often a start looks for a denial. An application usually makes several connections in this
/// time, and one error then names them all.
const POLL: Duration = Duration::from_millis(500);

pub struct Boundary {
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
    /// kernel cannot filter connections. `external` has its servers that lockbench has not started,
    /// and `disposable` those of them whose data may be lost.
    pub fn new(
        application: &Application,
        external: Vec<(BackendKind, ServerAddress)>,
        disposable: &[BackendKind],
    ) -> Result<Option<Self>> {
        let strictness = if application.is_isolated() {
            Strictness::Complete
        } else if !application.redirect.is_empty() && check_support().is_ok() {
            Strictness::Partial
        } else {
            return Ok(None);
        };

        let policy = Arc::new(Policy::new(application.clone(), Stage::Run));
        let filter = ConnectFilter::start(strictness, Arc::clone(&policy) as _)?;

        let mut confinements = Vec::new();
        for (backend, address) in external {
            let given = GivenDatabases { application: application.clone(), backend, address };
            if given.are_isolated() {
                confinements.push(Arc::new(Confinement::new(given, disposable.contains(&backend))));
            }
        }
        Ok(Some(Self { policy, filter, confinements }))
    }

    /// The boundary of the build of `application`; `None` if that is not isolated.
    pub(super) fn of_build(application: &Application) -> Result<Option<Self>> {
        if !application.is_isolated() {
            return Ok(None);
        }
        let application = Application { redirect: BTreeMap::new(), ..application.clone() };
        let policy = Arc::new(Policy::new(application, Stage::Build));
        let filter = ConnectFilter::start(Strictness::Complete, Arc::clone(&policy) as _)?;
        Ok(Some(Self { policy, filter, confinements: Vec::new() }))
    }

    /// What the proxies to `backend` must ask before a request reaches a database.
    pub(super) fn confinement(&self, backend: BackendKind) -> Option<Arc<Confinement>> {
        let mut visible = self.confinements.iter().filter(|it| it.given.are_visible());
        visible.find(|it| it.given.backend == backend).cloned()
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
        self.policy.permit(servers);
        self.policy.permit_port(port);
        self.run(start)
    }

    /// Permits connections to `servers` from now on.
    pub fn permit(&self, servers: &[ServerAddress]) {
        self.policy.permit(servers);
    }

    /// Runs `start`, whose processes stay within this boundary.
    pub(super) fn run<T: Send + 'static>(&self, start: impl FnOnce() -> T + Send + 'static) -> T {
        self.filter.run(start)
    }

    /// Describes the connections that were denied so far, with their remedy.
    pub(crate) fn denials(&self) -> Option<String> {
        let mut lines: Vec<_> = self.confinements.iter().filter_map(|it| it.denial()).collect();
        lines.extend(self.policy.describe_denials());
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
