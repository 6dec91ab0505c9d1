//! The lock under audit, with its processes and servers. All its checks share them.

use std::cell::{Cell, RefCell};
use std::ffi::OsString;
use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use agents::agent::directed::handle::DirectedAgent;
use agents::drivers::pool::{connects_once, start_timeout};
use agents::drivers::process::DriverProcess;
use anyhow::Result;
use clock_shim::Shim;
use history::trial::DriverFacts;
use plan::Backends;
use plan::backend_spec::BackendSpec;
use plan::resolved::ResolvedCell;
use servers::backends::capability::Capability;
use servers::backends::catalog::{lock_supports, provider, supports};
use strategies::net::mask::Mask;
use strategies::strategy::BackendKind;
use system::wall_clock::WallClock;
use tokio::sync::Mutex;
use trials::store::run_directory::RunDirectory;
use trials::testbed::Testbed;

use crate::keys::Keys;
use crate::rig::ask::Expiry;
use crate::rig::client::Process;
use crate::rig::traits::{Traits, WAITABLE};

/// The processes, which are named after their first client.
const PROCESSES: [&str; 3] = ["a", "b", "c"];

pub(crate) struct Subject<'t> {
    pub(crate) cell: ResolvedCell,
    pub(crate) backends: Backends,
    /// The backend that the scenario gives the lock.
    pub(crate) home: BackendKind,
    pub(crate) expiry: Expiry,
    pub(crate) testbed: Mutex<&'t mut Testbed>,
    processes: Vec<Process>,
    /// Whether each client gets a driver of its own: because the lock has one connection for each
    /// process, or to find out which fault ends a driver.
    pub(crate) isolates: Cell<bool>,
    /// The wall clock of the first process; `None` if this platform cannot set it.
    pub(crate) clock: Option<RefCell<WallClock>>,
    /// Whether a thread can acquire a lock that it holds, once a check has found out.
    pub(crate) reentrant: Cell<Option<bool>>,
    /// Whether the long wait in the script of `acquire.timeout` has ended in time.
    pub(crate) has_given_up: Cell<bool>,
    /// How much longer than requested a lease has turned out to last.
    pub(crate) lease_excess: Cell<Duration>,
    pub(crate) traits: Cell<Traits>,
    /// How many objects without a TTL a hold has, once one was seen that also has a TTL.
    pub(super) lasting_objects: Cell<Option<usize>>,
    /// Whether a proxy could answer a request with an error, once a case has tried.
    pub(crate) gets_error_replies: Cell<Option<bool>>,
    pub(super) keys: Keys,
    pub(super) mask: Arc<Mask>,
}

/// The backend of a lock that `needs` these. The resource store stands in if it has none, and gets
/// no request.
pub(crate) fn home(needs: &[BackendKind]) -> BackendKind {
    needs.first().copied().unwrap_or(BackendKind::Witness)
}

/// The product of the servers of `backend`, such as `redis`.
pub(crate) fn product(backend: BackendKind) -> Option<&'static str> {
    provider(backend).map(|it| it.protocol().product)
}

async fn start_driver(
    testbed: &Mutex<&mut Testbed>,
    cell: &ResolvedCell,
    clock: Option<[(&'static str, OsString); 2]>,
) -> Result<Option<Rc<DriverProcess>>> {
    let Some(driver) = cell.strategy.driver() else { return Ok(None) };
    let env = clock.into_iter().flatten().chain([("LOCKBENCH_AUDIT", "1".into())]);
    let mut process = testbed.lock().await.drivers.spawn(driver, env.collect()).await?;
    process.greet(start_timeout(driver)).await?;
    Ok(Some(Rc::new(process)))
}

impl<'t> Subject<'t> {
    /// Starts the processes for `cell`. `tag` is its short name in key prefixes.
    pub(crate) async fn start(
        testbed: &'t mut Testbed,
        directory: &RunDirectory,
        program: &Path,
        cell: ResolvedCell,
        tag: &str,
        backends: &Backends,
    ) -> Result<Self> {
        let folder = testbed.folder(&format!("audit-{tag}")).map_err(|failure| failure.error)?;
        let shim = clock_shim::is_supported().then(|| Shim::unpack(&folder)).transpose()?;
        let clock = shim.map(|it| WallClock::new(&it, "audit")).transpose()?;

        let testbed = Mutex::new(testbed);
        let mut processes = Vec::new();
        for name in PROCESSES {
            // Only the first process has a clock that can be set.
            let clock = if processes.is_empty() { clock.as_ref() } else { None };
            let log = directory.path().join(format!("logs/audit-{tag}-{name}.log"));
            let driver = start_driver(&testbed, &cell, clock.map(WallClock::environment)).await?;
            let agent = Rc::new(DirectedAgent::spawn(program, &log, clock)?);
            processes.push(Process { agent, driver, instances: Rc::default() });
        }

        let mask = Arc::new(Mask::new(&testbed.lock().await.drivers.secrets()));
        let home = home(&cell.needs);
        let expires = cell.strategy.lapses()
            || !cell.strategy.is_local() && cell.entry.refined(&*cell.strategy).claims.no_leak;
        let expiry = if lock_supports(&*cell.strategy, &cell.needs, Capability::Sessions) {
            Expiry::Session
        } else if expires {
            Expiry::Lease
        } else {
            Expiry::Never
        };

        Ok(Self {
            isolates: Cell::new(connects_once(&cell)),
            cell,
            backends: backends.clone(),
            home,
            expiry,
            processes,
            clock: clock.map(RefCell::new),
            reentrant: Cell::new(None),
            has_given_up: Cell::new(false),
            lease_excess: Cell::default(),
            traits: Cell::default(),
            lasting_objects: Cell::new(None),
            gets_error_replies: Cell::new(None),
            keys: Keys::of(directory, tag),
            mask,
            testbed,
        })
    }

    /// The process with this `number`, for a new client.
    pub(super) async fn process(&self, number: usize) -> Result<Process> {
        let mut process = self.processes[number].clone();
        if self.isolates.get() {
            let clock = if number == 0 { self.clock.as_ref() } else { None };
            let clock = clock.map(|it| it.borrow().environment());
            process.driver = start_driver(&self.testbed, &self.cell, clock).await?;
        }
        Ok(process)
    }

    /// Whether `driver` serves several checks.
    pub(super) fn shares(&self, driver: &Rc<DriverProcess>) -> bool {
        self.processes.iter().flat_map(|it| &it.driver).any(|it| Rc::ptr_eq(it, driver))
    }

    /// The name and the version of the library, if the lock has a driver.
    pub(crate) fn library(&self) -> Option<String> {
        let DriverFacts { library, version, .. } = &self.processes[0].driver.as_ref()?.facts;
        Some(self.mask.apply(&format!("{library} {version}")))
    }

    pub(crate) fn can(&self, capability: Capability) -> bool {
        lock_supports(&*self.cell.strategy, &[self.home], capability)
    }

    pub(crate) fn is_on_redis(&self) -> bool {
        provider(self.home).is_some_and(|it| it.service().is_none())
    }

    /// Whether its server is a database, in which a session ends only with its connection.
    pub(crate) fn is_on_sql(&self) -> bool {
        supports(self.home, Capability::Sessions) && !supports(self.home, Capability::Durable)
    }

    /// Whether its leases are rows of one table, in which the transactions of two cases can conflict.
    pub(crate) fn has_table(&self) -> bool {
        self.expiry == Expiry::Lease && self.is_on_sql()
    }

    /// Whether all clients of a key must ask for the same lease.
    pub(crate) fn has_one_lease(&self) -> bool {
        self.cell.strategy.driver().is_some_and(|driver| driver.one_lease)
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
        self.cell.entry.refined(&*self.cell.strategy).renews && !self.has_long_renewed_lease()
    }

    /// Whether it takes too long to see a renewal fail.
    pub(crate) fn has_long_renewed_lease(&self) -> bool {
        self.traits.get().constant_renewed_lease > Some(WAITABLE / 2)
    }

    /// Whether it takes too long to see a fixed lease end.
    pub(crate) fn has_long_lease(&self) -> bool {
        self.traits.get().kept_lease() > Some(WAITABLE)
    }

    /// Lets the checks treat a lease that they cannot wait for as one that never ends.
    pub(crate) fn adopt_traits(&mut self) {
        if self.has_long_lease() {
            self.expiry = Expiry::Never;
        } else if let Some(length) = self.traits.get().kept_lease() {
            self.lease_excess.set(length.saturating_sub(Duration::from_secs(1)));
        }
    }

    pub(crate) fn renews_lease(&self) -> bool {
        self.renews() && self.expiry == Expiry::Lease
    }

    pub(crate) fn keeps_session_alive(&self) -> bool {
        self.renews() && self.expiry == Expiry::Session && !self.is_on_sql()
    }

    pub(crate) fn has_tokens(&self) -> bool {
        self.cell.entry.refined(&*self.cell.strategy).claims.tokens
    }
}
