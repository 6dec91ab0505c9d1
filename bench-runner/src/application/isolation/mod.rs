//! Keeps the processes of an application away from the real servers of its machine.
//!
//! A `Boundary` starts them under a kernel filter, which asks its `Policy` about each connection.
//! With `isolate`, the policy permits only destinations that are known to be intended. With
//! `redirect` alone, it denies only the connections that the preloaded library has missed. Each
//! `Denial` ends the run, and names its remedy. See `docs/decisions/0026-isolation.md`.

mod denial;
mod policy;
pub(super) mod sockets;

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, anyhow};
use results::text::message::text;
use strategies::internal::application::Application;
use strategies::strategy::ServerAddress;
use tokio::time::sleep;

use self::policy::Policy;
use crate::os::connect_filter::{ConnectFilter, Strictness};

/// How often a start looks for a denial. An application usually makes several connections in this
/// time, and one error then names them all.
const POLL: Duration = Duration::from_millis(500);

pub(crate) struct Boundary {
    policy: Arc<Policy>,
    filter: ConnectFilter,
}

/// Fails if `isolate` cannot work on this machine.
pub(super) fn check_support() -> Result<()> {
    ConnectFilter::check_support().map_err(|error| anyhow!(text!("app-isolate-unsupported", error)))
}

impl Boundary {
    /// Returns `None` if `application` needs no boundary, or if it has only `redirect` and the
    /// kernel cannot filter connections.
    pub(crate) fn new(application: &Application) -> Result<Option<Self>> {
        let strictness = if application.isolate {
            Strictness::Complete
        } else if !application.redirect.is_empty() && check_support().is_ok() {
            Strictness::Partial
        } else {
            return Ok(None);
        };

        let policy = Arc::new(Policy::new(application));
        let filter = ConnectFilter::start(strictness, Arc::clone(&policy) as _)?;
        Ok(Some(Self { policy, filter }))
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
        denial::describe(&self.policy.denials(), self.policy.application())
    }

    /// Returns [`Self::denials`] once a connection was denied for good.
    pub(crate) async fn wait_for_denial(&self) -> String {
        loop {
            let denials = self.policy.denials();
            if denials.iter().any(|denial| !denial.may_become_own) {
                return denial::describe(&denials, self.policy.application()).unwrap_or_default();
            }
            sleep(POLL).await;
        }
    }
}
