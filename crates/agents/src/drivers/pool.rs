//! The pool of drivers, the processes that run real client libraries. Each serves one agent (a load
//! process) at a time, and is kept between trials so that it stays warm.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fs::File;
use std::io::Write as _;
use std::os::fd::AsRawFd as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result};
use clock_shim::Shim;
use history::injection::property::Property;
use history::trial::{AgentFacts, DriverFacts};
use nix::sys::memfd::{MFdFlags, memfd_create};
use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use plan::checks::unchecked;
use plan::resolved::ResolvedCell;
use strategies::net::mask::Mask;
use strategies::program::Driver;
use system::wall_clock::WallClock;
use text::message::text;

use crate::drivers::inputs::DriverInputs;
use crate::drivers::process::{DriverExit, DriverProcess, list_secrets};
use crate::drivers::{build, inherited};

pub struct Drivers {
    sockets: PathBuf,
    logs: PathBuf,
    secrets: Vec<String>,
    pub inputs: DriverInputs,
    /// The settings in `inputs` as in-memory files, by their path in the scenario.
    configs: BTreeMap<String, File>,
    started: usize,
    /// Gives each driver its own clock, if the plan has a clock fault.
    shim: Option<Shim>,
    /// Whether the built-in Java drivers publish the counters of their heap.
    pub shows_heap: bool,
    /// The pool keys (see `key`) of the drivers that were warmed up on remote hosts.
    pub warmed_remotely: BTreeSet<String>,
    idle: BTreeMap<String, Vec<DriverProcess>>,
    /// The drivers of the current trial, indexed by agent.
    pub active: Vec<DriverProcess>,
}

impl std::fmt::Debug for Drivers {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.active.fmt(f)
    }
}

/// Whether the drivers of `cell` (one combination of strategy, workload and fault) end with their
/// trial, because a fault kills them or they cannot connect again. Such drivers are not warmed up,
/// because warming a new JVM for each trial would take longer than the trial.
pub fn runs_cold(cell: &ResolvedCell) -> bool {
    connects_once(cell) || cell.faults.iter().any(|fault| fault.has(Property::KillsClient))
}

pub fn connects_once(cell: &ResolvedCell) -> bool {
    cell.strategy.driver().is_some_and(|it| it.one_connection)
}

pub fn start_timeout(driver: &Driver) -> Duration {
    driver.command().map_or(Duration::from_mins(1), |(_, timeout)| timeout)
}

/// The pool key of `cell`. Cells with the same key run the same driver code, so they can reuse each
/// other's drivers.
pub fn key(cell: &ResolvedCell) -> String {
    format!(
        "{:?}",
        (cell.strategy.driver(), &cell.strategy.options()["kind"], &cell.needs, runs_cold(cell))
    )
}

impl Drivers {
    pub fn new(secrets: Vec<String>, sockets: &Path, logs: &Path, shim: Option<Shim>) -> Self {
        Self {
            sockets: sockets.to_owned(),
            logs: logs.to_owned(),
            secrets,
            inputs: DriverInputs::default(),
            configs: BTreeMap::new(),
            started: 0,
            shim,
            shows_heap: false,
            warmed_remotely: BTreeSet::new(),
            idle: BTreeMap::new(),
            active: Vec::new(),
        }
    }

    /// Reuses or starts one driver for each agent of `cell`, if its strategy runs in a driver.
    pub async fn check_out(&mut self, cell: &ResolvedCell) -> Result<()> {
        self.active.clear();
        let Some(driver) = cell.strategy.driver() else { return Ok(()) };
        for _ in 0..cell.clients.agents {
            let idle = self.idle.get_mut(&key(cell)).and_then(Vec::pop);
            if let Some(process) = idle.filter(|it| it.ended().is_none()) {
                tracing::debug!(pid = process.pid, "reusing a driver");
                self.active.push(process);
                continue;
            }

            let name = format!("driver-{}", self.started + 1);
            let clock = self.shim.as_ref().map(|shim| WallClock::new(shim, &name)).transpose()?;
            let mut process =
                self.spawn(driver, clock.iter().flat_map(WallClock::environment).collect()).await?;
            process.greet(start_timeout(driver)).await?;
            process.clock = clock;
            self.active.push(process);
        }
        Ok(())
    }

    /// Starts a process of `driver` that is not part of the pool, and is not greeted yet. It gets
    /// the `further` environment variables too.
    pub async fn spawn(
        &mut self,
        driver: &Driver,
        further: Vec<(&str, OsString)>,
    ) -> Result<DriverProcess> {
        self.started += 1;
        let name = format!("driver-{}", self.started);
        let directory = self.sockets.join(&name);
        std::fs::create_dir(&directory)?;

        let mut command = build::command(driver, drop).await?;
        if self.shows_heap && driver.command().is_none() {
            build::show_heap(&mut command);
        }
        let config = driver.config.as_deref().map(|path| self.config(path)).transpose()?;

        let configured = self.inputs.environment(&driver.env).into_iter();
        let mut env: Vec<(&str, _)> =
            configured.map(|(name, value)| (&**name, value.into())).collect();
        // The name is unique to this run, so a driver can build once for all of its starts.
        env.extend(self.sockets.file_name().map(|it| ("LOCKBENCH_RUN", it.to_owned())));
        env.extend(config.map(|file| ("LOCKBENCH_CONFIG", file.into())));
        env.extend(further);

        let log = self.logs.join(name + ".log");
        let secrets = self.secrets();
        let listed = list_secrets(&secrets, &directory)?;
        let mask = Mask::new(&secrets).into();
        let mut process = DriverProcess::spawn(&command, env, &directory, log, mask)?;
        process.secrets = Some(listed);
        Ok(process)
    }

    /// Where a driver can read the settings of the `config` at `path`. They may have secrets, so
    /// they are not written to disk.
    fn config(&mut self, path: &str) -> Result<String> {
        if !self.configs.contains_key(path) {
            let settings = self.inputs.configs.get(path).context("a config was not sent")?;
            let mut file = File::from(memfd_create("config", MFdFlags::MFD_CLOEXEC)?);
            file.write_all(settings.as_bytes())?;
            self.configs.insert(path.to_owned(), file);
        }
        Ok(format!("/proc/{}/fd/{}", std::process::id(), self.configs[path].as_raw_fd()))
    }

    /// The passwords of the servers, and the secrets that drivers and applications are given or inherit.
    pub fn secrets(&self) -> Vec<String> {
        [&self.secrets[..], &self.inputs.secrets, &inherited::secrets()].concat()
    }

    /// The CPU time of the active drivers so far.
    pub fn cpu_us(&self) -> Option<u64> {
        if self.active.is_empty() {
            return None;
        }
        self.active.iter().map(DriverProcess::cpu_us).sum()
    }

    /// The digests of the code that the active drivers loaded; empty unless all report one.
    pub fn digests(&self) -> BTreeSet<String> {
        self.active.iter().map(|it| it.digest.clone()).collect::<Option<_>>().unwrap_or_default()
    }

    /// Collects facts about the active drivers after their `agents` exit. Stops drivers that may
    /// still hold or renew a lock, and resets the clocks of the others.
    pub fn inspect(&mut self, cell: &ResolvedCell, agents: &[AgentFacts]) -> Option<DriverFacts> {
        let facts = DriverFacts {
            warm: self.active.iter().map(|it| it.facts.warm).min()?,
            failure: self.active.iter().zip(agents).find_map(|(process, agent)| {
                Some(format!("{}; see {}", failure(process, agent)?, process.log.display()))
            }),
            unchecked: unchecked(cell),
            ..self.active.first()?.facts.clone()
        };

        // Dropping a driver stops it. One whose agent did not close its clients may hold a lock.
        let mut closed = agents
            .iter()
            .map(|agent| !agent.gone() && agent.request_errors.reason("close").is_none());
        self.active.retain(|_| closed.next() == Some(true) && facts.failure.is_none());

        // A pause cannot be healed through an agent that has exited, so resume its driver here.
        self.active.retain(|it| killpg(Pid::from_raw(it.group()), Signal::SIGCONT).is_ok());
        self.active.retain_mut(|it| it.clock.as_mut().is_none_or(|it| it.set_right().is_ok()));
        Some(facts)
    }

    /// Keeps the active drivers for later trials.
    pub fn check_in(&mut self, cell: &ResolvedCell) {
        if connects_once(cell) {
            self.active.clear();
        }
        self.idle.entry(key(cell)).or_default().append(&mut self.active);
    }
}

/// Why the driver failed, if it did: it exited, or its agent reported an error of the driver.
fn failure(process: &DriverProcess, agent: &AgentFacts) -> Option<String> {
    // A fault that kills an agent also kills its driver, which is no failure.
    let crashed = process
        .ended()
        .filter(|how| agent.obituary.is_none() || *how != DriverExit::Signal(Signal::SIGKILL));
    let reported = agent.errors.contains_key("driver").then(|| {
        agent.request_errors.reason("close").map_or_else(|| text!("driver-failed"), str::to_owned)
    });
    crashed.map(|how| text!("driver-ended", what = how)).or(reported)
}
