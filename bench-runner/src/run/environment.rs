//! The environment of a run: recorded with every result, but never part of a verdict.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use std::{fs, thread};

use anyhow::{Context, Result};
use nix::sched::{CpuSet, sched_setaffinity};
use nix::unistd::Pid;
use procfs::{CpuInfo, Current, LoadAverage, Meminfo};
use serde::Serialize;
use servers::backends::server_info::ServerInfo;
use servers::network::links::NetworkFacts;
use strategies::clock::Moment;
use strategies::strategy::BackendKind;
use text::message::Message;
use trials::store::selftest_score;
use trials::store::selftest_score::Score;
use trials::testbed::Testbed;

use crate::run::filesystem;
use crate::run::transport::{RegisterLink, Transport};
pub(crate) use crate::run::warmup::Warmup;

/// How many timestamps each thread receives in the check that the clocks of two cores agree.
const ROUNDS: u32 = 2_000;

/// The time limit of the clock check, which is slow on busy cores because its two threads mostly
/// wait for each other.
const CLOCK_CHECK_TIMEOUT: Duration = Duration::from_millis(500);

/// The environment of a run. A field is `None` if it cannot be read.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct Environment {
    /// Version of lockbench.
    pub lockbench: &'static str,
    /// Operating system and version of its kernel.
    pub kernel: Option<String>,
    /// Model of the processor.
    pub cpu_model: Option<String>,
    /// The number of cores available to this process.
    pub cpu_count: Option<usize>,
    /// Load average over one minute before the run.
    pub load_before: Option<f64>,
    /// Memory of the machine in kibibytes.
    pub memory_kib: Option<u64>,
    /// The boot id; timestamps from the same boot are comparable.
    pub boot_id: Option<String>,
    /// Soft and hard limit of open files.
    pub open_files: Option<(u64, u64)>,
    /// The largest backward step of the monotonic clock between cores, in nanoseconds. If two
    /// clients appear to hold a lock together for less than this, the overlap may be a clock error.
    pub clock_step_back_ns: Option<u64>,
    /// Whether the load generator and a server share the cores of one machine.
    pub shared_cores: bool,
    /// How the controller and the agents connect to servers.
    pub transport: Transport,
    /// How clients connect to the protected resource.
    pub register: RegisterLink,
    /// The proxies between clients and servers, one entry per simulated network; empty if clients
    /// connect directly.
    pub networks: Vec<NetworkFacts>,
    /// The machine of each load host, if the run is distributed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hosts: Option<BTreeMap<String, String>>,
    /// Every server of the run.
    pub servers: BTreeMap<String, ServerInfo>,
    /// The file system that holds the data of managed servers.
    pub filesystem: Option<String>,
    /// How each managed backend was warmed.
    pub server_warmup: BTreeMap<BackendKind, Warmup>,
    /// Processes that the controller started for the whole run.
    pub processes: BTreeMap<String, u32>,
    /// The result of the last selftest of this exact build; `None` if it was not run.
    pub selftest: Option<Score>,
    /// Warnings that affect the interpretation of the results.
    pub warnings: Vec<Message>,
}

impl Environment {
    /// Inspects the machine and the servers of `testbed` on another thread, so that signals are
    /// still handled.
    pub(crate) async fn of(testbed: &Testbed) -> Result<Self> {
        let servers = testbed.server_infos();
        let processes = testbed.pids().clone();
        let observing = tokio::task::spawn_blocking(|| Self::observe(servers));
        let environment = observing.await.context("could not inspect this machine")?;

        let transport = Transport::of(testbed);
        let networks = testbed.networks();
        let mut warnings = environment.warnings;
        warnings.extend(networks.iter().flat_map(NetworkFacts::warnings));
        Ok(Self { transport, networks, processes, warnings, ..environment })
    }

    /// The form saved in `run.json`, with the source revision if the build recorded it.
    pub(crate) fn saved(&self) -> Result<results::run::environment::Environment> {
        let mut saved = serde_json::to_value(self)?;
        saved["revision"] = Some(env!("BUILT_REVISION")).filter(|it| !it.is_empty()).into();
        Ok(serde_json::from_value(saved)?)
    }

    /// Inspects this machine, and adds what is known about the servers.
    pub(crate) fn observe(servers: BTreeMap<String, ServerInfo>) -> Self {
        let filesystem = filesystem::of(&std::env::temp_dir());
        let in_memory = filesystem.as_ref().and_then(|kind| filesystem::warning(kind, &servers));
        let warnings =
            servers.values().flat_map(|server| server.warnings.clone()).chain(in_memory).collect();
        Self {
            lockbench: env!("CARGO_PKG_VERSION"),
            kernel: kernel(),
            cpu_model: CpuInfo::current().ok().as_ref().and_then(cpu_model),
            cpu_count: thread::available_parallelism().ok().map(usize::from),
            load_before: LoadAverage::current()
                .ok()
                .map(|load| (f64::from(load.one) * 100.0).round() / 100.0),
            memory_kib: Meminfo::current().ok().map(|memory| memory.mem_total / 1024),
            boot_id: read("/proc/sys/kernel/random/boot_id"),
            open_files: crate::run::limits::open_files().ok(),
            clock_step_back_ns: clock_step_back(),
            shared_cores: servers.values().any(|server| server.same_host),
            transport: Transport::plain(),
            register: RegisterLink::usual(),
            networks: Vec::new(),
            hosts: None,
            servers,
            filesystem,
            server_warmup: BTreeMap::new(),
            processes: BTreeMap::new(),
            selftest: selftest_score::load(),
            warnings,
        }
    }
}

/// Reads a kernel pseudo-file.
fn read(path: &str) -> Option<String> {
    Some(fs::read_to_string(path).ok()?.trim().to_owned())
}

fn kernel() -> Option<String> {
    Some(format!("{} {}", std::env::consts::OS, read("/proc/sys/kernel/osrelease")?))
}

/// The CPU model name. ARM processors report only numeric ids.
fn cpu_model(cpuinfo: &CpuInfo) -> Option<String> {
    if let Some(name) = cpuinfo.get_field(0, "model name") {
        return Some(name.to_owned());
    }
    let number = |name| Some(format!("{name} {}", cpuinfo.get_field(0, name)?));
    let numbers = ["CPU implementer", "CPU part", "CPU variant"].map(number);
    Some(numbers.into_iter().collect::<Option<Vec<_>>>()?.join(", "))
}

/// Measures the largest backward step of the monotonic clock between cores, in nanoseconds. Two
/// threads on different cores exchange timestamps; each should read a later time than the one it
/// received.
///
/// `None` with one core, or where threads cannot be pinned.
pub(crate) fn clock_step_back() -> Option<u64> {
    if thread::available_parallelism().ok()?.get() < 2 {
        return None;
    }

    // The lowest bit of the timestamp tells which thread wrote it.
    let timestamp = AtomicU64::new(1);
    let deadline = Moment::now() + CLOCK_CHECK_TIMEOUT;
    thread::scope(|scope| {
        let second = scope.spawn(|| exchange_timestamps(&timestamp, 1, deadline));
        let first = scope.spawn(|| exchange_timestamps(&timestamp, 0, deadline));
        Some(first.join().ok()??.max(second.join().ok()??))
    })
}

/// Runs one `side` (0 or 1) of the clock check on the core with that number. Returns the largest
/// backward step that it saw, or `None` if the thread could not be pinned.
fn exchange_timestamps(timestamp: &AtomicU64, side: u64, deadline: Moment) -> Option<u64> {
    let pinned = pin(usize::try_from(side).ok()?);
    let mut worst = 0;
    for _ in 0..ROUNDS {
        let mut seen = timestamp.load(Ordering::Acquire);
        while seen & 1 == side {
            if Moment::now() > deadline {
                return pinned.then_some(worst);
            }
            // An exchange shows a step only while both threads run, so neither yields its core.
            std::hint::spin_loop();
            seen = timestamp.load(Ordering::Acquire);
        }

        let now = Moment::now().0;
        worst = worst.max((seen & !1).saturating_sub(now));
        timestamp.store((now & !1) | side, Ordering::Release);
    }
    pinned.then_some(worst)
}

/// Pins the current thread to `core`. The threads exit after the check, so their affinity need not
/// be restored.
fn pin(core: usize) -> bool {
    let mut cores = CpuSet::new();
    cores.set(core).is_ok() && sched_setaffinity(Pid::from_raw(0), &cores).is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_machine_is_described() {
        let environment = Environment::observe(BTreeMap::new());
        assert!(environment.kernel.is_some());
        assert!(environment.cpu_count.is_some());
        assert!(environment.clock_step_back_ns.is_none_or(|step| step < 1_000_000));
    }

    #[test]
    fn cpu_model_falls_back_to_numeric_ids() {
        let cpu_model =
            |text: &str| cpu_model(&procfs::FromBufRead::from_buf_read(text.as_bytes()).unwrap());
        let arm = "processor\t: 0\nCPU implementer\t: 0x41\nCPU architecture: 8\n\
            CPU variant\t: 0x3\nCPU part\t: 0xd0c\n";
        let model = cpu_model(arm);
        assert_eq!(model.as_deref(), Some("CPU implementer 0x41, CPU part 0xd0c, CPU variant 0x3"));
        let named = "processor\t: 0\nmodel name\t: Example CPU\n";
        assert_eq!(cpu_model(named).as_deref(), Some("Example CPU"));
        assert_eq!(cpu_model("processor\t: 0\n"), None);
    }

    #[test]
    fn the_clock_check_leaves_this_thread_unpinned() {
        let before = thread::available_parallelism().unwrap();
        clock_step_back();
        assert_eq!(thread::available_parallelism().unwrap(), before);
    }
}
