//! The lock under audit, with its processes and servers. All its checks share them.

use std::cell::{Cell, RefCell};
use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;

use anyhow::Result;
use clock_shim::Shim;
use strategies::driver::secrets::Mask;
use strategies::strategy::BackendKind;
use tokio::sync::Mutex;

use crate::agent::directed::handle::DirectedAgent;
use crate::audit::keys::Keys;
use crate::audit::rig::ask::Expiry;
use crate::audit::rig::client::Process;
use crate::backends::capability::Capability;
use crate::backends::catalog::{lock_supports, provider};
use crate::os::wall_clock::WallClock;
use crate::plan::Backends;
use crate::plan::backend_spec::BackendSpec;
use crate::plan::resolved::ResolvedCell;
use crate::store::run_directory::RunDirectory;
use crate::testbed::Testbed;

/// The processes, which are named after their first client.
const PROCESSES: [&str; 3] = ["a", "b", "c"];

pub(crate) struct Subject<'t> {
    pub(crate) cell: ResolvedCell,
    pub(crate) backends: Backends,
    /// The backend that the scenario gives the lock.
    pub(crate) home: BackendKind,
    pub(crate) expiry: Expiry,
    pub(crate) testbed: Mutex<&'t mut Testbed>,
    pub(crate) processes: Vec<Rc<Process>>,
    /// The wall clock of the first process; `None` if this platform cannot set it.
    pub(crate) clock: Option<RefCell<WallClock>>,
    /// Whether a thread can acquire a lock that it holds, once a check has found out.
    pub(crate) reentrant: Cell<Option<bool>>,
    pub(super) keys: Keys,
    pub(super) mask: Arc<Mask>,
}

/// The backend of a lock that `needs` these. The resource store stands in if it has none, and gets
/// no request.
pub(crate) fn home(needs: &[BackendKind]) -> BackendKind {
    needs.first().copied().unwrap_or(BackendKind::Witness)
}

impl<'t> Subject<'t> {
    /// Starts the processes for `cell`. `tag` is its short name in key prefixes.
    pub(crate) async fn start(
        testbed: &'t mut Testbed,
        (directory, program): (&RunDirectory, &Path),
        (cell, tag): (ResolvedCell, &str),
        backends: &Backends,
    ) -> Result<Self> {
        let folder = testbed.folder(&format!("audit-{tag}")).map_err(|failure| failure.error)?;
        let shim = clock_shim::is_supported().then(|| Shim::unpack(&folder)).transpose()?;
        let clock = shim.map(|it| WallClock::new(&it, "audit")).transpose()?;
        let mut processes = Vec::new();
        for name in PROCESSES {
            let clock = clock.as_ref().filter(|_| processes.is_empty());
            let log = directory.path().join(format!("logs/audit-{tag}-{name}.log"));
            let driver = match cell.strategy.driver() {
                Some(driver) => Some(testbed.drivers.start(driver, clock).await?),
                None => None,
            };
            let agent = DirectedAgent::spawn(program, &log, clock)?;
            processes.push(Rc::new(Process { agent, driver, instances: Cell::new(0) }));
        }
        let home = home(&cell.needs);
        let expires = cell.strategy.lapses()
            || !cell.strategy.is_local() && cell.entry.refined(&*cell.strategy).claims.no_leak;
        let expiry =
            match (lock_supports(&*cell.strategy, &cell.needs, Capability::Sessions), expires) {
                (true, _) => Expiry::Session,
                (false, true) => Expiry::Lease,
                (false, false) => Expiry::Never,
            };
        Ok(Self {
            cell,
            backends: backends.clone(),
            home,
            expiry,
            processes,
            clock: clock.map(RefCell::new),
            reentrant: Cell::new(None),
            keys: Keys::of(directory, tag),
            mask: Arc::new(Mask::new(&testbed.drivers.secrets())),
            testbed: Mutex::new(testbed),
        })
    }

    pub(crate) fn can(&self, capability: Capability) -> bool {
        lock_supports(&*self.cell.strategy, &[self.home], capability)
    }

    pub(crate) fn is_on_redis(&self) -> bool {
        provider(self.home).is_some_and(|it| it.service().is_none())
    }

    pub(crate) fn is_managed(&self) -> bool {
        matches!(self.backends.spec(self.home), Some(BackendSpec::Managed(_)))
    }

    /// Whether faults may destroy the data of its servers.
    pub(crate) fn is_disposable(&self) -> bool {
        self.backends.spec(self.home).is_some_and(|it| it.external().iter().all(|it| it.disposable))
    }

    /// Whether the run has a managed master with replicas that the lock can use.
    pub(crate) fn has_replicas(&self) -> bool {
        self.is_managed()
            && (self.can(Capability::Standalone) || self.can(Capability::ReplicationProxy))
    }

    pub(crate) fn renews(&self) -> bool {
        self.cell.entry.refined(&*self.cell.strategy).renews
    }

    pub(crate) fn renews_lease(&self) -> bool {
        self.renews() && self.expiry == Expiry::Lease
    }

    pub(crate) fn has_tokens(&self) -> bool {
        self.cell.entry.refined(&*self.cell.strategy).claims.tokens
    }
}
