//! Shared support for the end-to-end tests: scenarios, and a way to run lockbench on them.
#![allow(clippy::disallowed_methods, reason = "waiting for a condition, with a deadline")]

pub(crate) mod browser;
pub(crate) mod faulted;
pub(crate) mod lists;
pub(crate) mod metrics;
pub(crate) mod replay;
pub(crate) mod single;
pub(crate) mod traffic;

use std::fs;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::Duration;

use serde_json::Value;
use tempfile::TempDir;
use test_servers::{time_limit, within};
use trials::faults;
use trials::faults::fault;

/// A short scenario of `locks` on the service `name`, with renewed leases and `more` lines.
pub(crate) fn service_scenario(name: &str, locks: &str, more: &str) -> String {
    format!(
        "name: {name}
strategies: [{locks}]
workloads:
  - lock-only: {{ keys: 1, pick: uniform, hold: 1ms }}
clients: {{ agents: 2, instances: 2, workers: 2 }}
lock: {{ lease: {{ renewed: 4s }}, patience: 3s }}
warmup: 0ms
operations: 100
trials: 1
controls: false
gates: []
{more}"
    )
}

/// The catalogue entries of all faults.
pub(crate) fn all_faults() -> impl Iterator<Item = &'static fault::Entry> {
    faults::FAULTS.iter().copied()
}

/// A folder with a scenario and its runs.
pub(crate) struct Bench {
    /// The working directory of every command, which contains `scenario.yaml`.
    pub(crate) folder: TempDir,
}

impl Bench {
    /// Writes `scenario` into a new temporary folder.
    pub(crate) fn new(scenario: &str) -> Self {
        let folder = tempfile::tempdir().unwrap();
        if scenario.contains("zookeeper") {
            test_servers::reserve_jvm_slot();
        }
        fs::write(folder.path().join("scenario.yaml"), scenario).unwrap();
        Self { folder }
    }

    /// Starts `lockbench run scenario.yaml --details` with these extra arguments.
    pub(crate) fn run(&self, arguments: &[&str]) -> Running {
        self.start(&mut lockbench(), arguments)
    }

    /// Like `run`, with a `command` whose last word is `lockbench`.
    pub(crate) fn start(&self, command: &mut Command, arguments: &[&str]) -> Running {
        self.spawn(command.args(["run", "scenario.yaml", "--details"]).args(arguments))
    }

    /// Starts `lockbench` with exactly these arguments.
    pub(crate) fn command(&self, arguments: &[&str]) -> Running {
        self.spawn(lockbench().args(arguments))
    }

    /// Like `command`, with this many lanes however busy the host is, and a log for `most_lanes`.
    pub(crate) fn in_lanes(&self, jobs: usize, arguments: &[&str]) -> Running {
        let mut command = lockbench();
        command.env("LOCKBENCH_IGNORE_LOAD", "1").args(arguments);
        self.spawn(command.args(["--jobs", &jobs.to_string(), "-vv"]))
    }

    /// Like `command`, with the lanes that a user gets. It is for tests that nextest runs alone.
    pub(crate) fn with_default_lanes(&self, arguments: &[&str]) -> Running {
        self.spawn(lockbench().env_remove("LOCKBENCH_JOBS").args(arguments))
    }

    /// Runs a command line that lockbench printed in a shell, as if a user had pasted it.
    pub(crate) fn paste(&self, line: &str) -> Ended {
        self.shell(line).ends()
    }

    /// Like `paste`, without waiting for its end.
    pub(crate) fn shell(&self, line: &str) -> Running {
        let script = format!("lockbench() {{ \"$0\" \"$@\"; }}; {line}");
        self.spawn(Command::new("sh").args(["-c", &script, env!("CARGO_BIN_EXE_lockbench")]))
    }

    /// Starts `command` in the folder. Its output replaces the files `stdout` and `stderr` there.
    pub(crate) fn spawn(&self, command: &mut Command) -> Running {
        let errors = fs::File::create(self.folder.path().join("stderr")).unwrap();
        let output = fs::File::create(self.folder.path().join("stdout")).unwrap();
        if command.get_envs().all(|(name, _)| name != "LC_ALL") {
            command.envs([ENGLISH]);
        }
        // Tests run beside each other, which would leave the order of their trials to chance.
        if command.get_envs().all(|(name, _)| name != "LOCKBENCH_JOBS") {
            command.env("LOCKBENCH_JOBS", "1");
        }
        let child = command
            .current_dir(self.folder.path())
            .env("XDG_CACHE_HOME", self.folder.path().join("cache"))
            .env("LOCKBENCH_SERVER_WARMUP", "0s")
            .stdin(Stdio::null())
            .stdout(output)
            .stderr(errors)
            .spawn()
            .unwrap();
        Running { child, folder: self.folder.path().to_owned() }
    }

    /// The folder of the latest run.
    pub(crate) fn latest(&self) -> PathBuf {
        fs::canonicalize(self.folder.path().join("runs/latest")).unwrap()
    }

    /// run.json of the latest run.
    pub(crate) fn run_json(&self) -> Value {
        json(&self.latest().join("run.json"))
    }

    /// The cells of the latest run. Asserts that there are `count` of them.
    #[track_caller]
    pub(crate) fn cells(&self, count: usize) -> Vec<Value> {
        lists::exactly(count, self.run_json()["cells"].as_array().unwrap().clone())
    }
}

/// Makes the output of a process independent of the locale of the machine.
pub(crate) const ENGLISH: (&str, &str) = ("LC_ALL", "C.UTF-8");

/// The program under test.
pub(crate) fn lockbench() -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_lockbench"));
    command.envs([ENGLISH]);
    command
}

/// The most trials that ran at once, from the log of `-vv`.
pub(crate) fn most_lanes(ended: &Ended) -> usize {
    let beside = ended.stderr.split("lane opened beside=").skip(1);
    beside.map(|rest| rest.split(' ').next().unwrap().parse::<usize>().unwrap()).max().unwrap() + 1
}

/// Reads and parses a JSON file.
pub(crate) fn json(path: &Path) -> Value {
    let text = fs::read_to_string(path).unwrap_or_else(|e| panic!("{}: {e}", path.display()));
    serde_json::from_str(&text).unwrap_or_else(|e| panic!("{}: {e}", path.display()))
}

/// The [`time_limit`] for a documented limit of `seconds`. Add a test that calls this to the
/// `timing` part of the test suite, because only that part enforces the limit.
pub(crate) fn promised(seconds: u64) -> Duration {
    time_limit(Duration::from_secs(seconds))
}

/// How long the processes of a run may outlive it.
pub(crate) fn soon() -> Duration {
    promised(2)
}

/// A running lockbench process; killed when dropped.
pub(crate) struct Running {
    /// The process.
    pub(crate) child: Child,
    folder: PathBuf,
}

/// The result of a lockbench process.
#[derive(Debug)]
pub(crate) struct Ended {
    /// Its exit code; `None` after a signal.
    pub(crate) code: Option<i32>,
    /// Its standard output.
    pub(crate) stdout: String,
    /// Its standard error.
    pub(crate) stderr: String,
}

impl Running {
    /// Waits until the process exits. Panics after `timeout`.
    pub(crate) fn ends_within(mut self, timeout: Duration) -> Ended {
        let mut status: Option<ExitStatus> = None;
        within(timeout, "lockbench ends", || {
            status = self.child.try_wait().unwrap();
            status.is_some()
        });
        let read = |name: &str| {
            let mut bytes = Vec::new();
            fs::File::open(self.folder.join(name)).unwrap().read_to_end(&mut bytes).unwrap();
            String::from_utf8_lossy(&bytes).into_owned()
        };
        let stdout = read("stdout");
        let stderr = read("stderr");
        Ended { code: status.and_then(|status| status.code()), stdout, stderr }
    }

    /// Waits until the process exits. The deadline only detects a hang.
    pub(crate) fn ends(self) -> Ended {
        self.ends_within(Duration::from_mins(10))
    }

    /// Waits for its first agents. Until then, a test that polls a server would be that server's other client.
    pub(crate) fn past_preflight(mut self) -> Self {
        let mut has_ended = false;
        within(10 * test_servers::PATIENCE, "an agent runs", || {
            has_ended = self.child.try_wait().unwrap().is_some();
            has_ended || !self.agents().is_empty()
        });
        assert!(!has_ended, "lockbench ended before an agent ran: {:?}", self.ends());
        self
    }

    /// Sends it a signal.
    pub(crate) fn signal(&self, signal: nix::sys::signal::Signal) {
        let pid = nix::unistd::Pid::from_raw(self.child.id().try_into().unwrap());
        nix::sys::signal::kill(pid, signal).unwrap();
    }

    /// Its current descendants: their ids and command lines.
    pub(crate) fn children(&self) -> Vec<(u32, Vec<String>)> {
        descendants(self.child.id())
    }

    /// The process ids of its current agents.
    pub(crate) fn agents(&self) -> Vec<u32> {
        let agent = |(pid, words): (u32, Vec<String>)| {
            (words.get(1).map(String::as_str) == Some("agent")).then_some(pid)
        };
        self.children().into_iter().filter_map(agent).collect()
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Processes below `root`, with their command lines.
pub(crate) fn descendants(root: u32) -> Vec<(u32, Vec<String>)> {
    let mut parents = Vec::new();
    for entry in fs::read_dir("/proc").unwrap().flatten() {
        let Some(pid) = entry.file_name().to_str().and_then(|name| name.parse::<u32>().ok()) else {
            continue;
        };
        let Ok(stat) = fs::read_to_string(entry.path().join("stat")) else { continue };
        let Some((_, rest)) = stat.rsplit_once(") ") else { continue };
        let parent = rest.split(' ').nth(1).and_then(|parent| parent.parse::<u32>().ok());
        parents.extend(parent.map(|parent| (pid, parent)));
    }
    let mut known = vec![root];
    let mut index = 0;
    while index < known.len() {
        let below = parents.iter().filter(|(_, parent)| *parent == known[index]);
        let below: Vec<u32> = below.map(|(pid, _)| *pid).collect();
        known.extend(below);
        index += 1;
    }
    known.into_iter().skip(1).map(|pid| (pid, command_line(pid))).collect()
}

/// The words of the command line of a process; empty when it is gone.
pub(crate) fn command_line(pid: u32) -> Vec<String> {
    let bytes = fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
    let words = bytes.split(|byte| *byte == 0).filter(|word| !word.is_empty());
    words.map(|word| String::from_utf8_lossy(word).into_owned()).collect()
}

/// Whether a process is running. A zombie does not count.
pub(crate) fn alive(pid: u32) -> bool {
    fs::read_to_string(format!("/proc/{pid}/stat")).is_ok_and(|stat| {
        stat.rsplit_once(") ").is_some_and(|(_, rest)| !rest.starts_with(['Z', 'X']))
    })
}

/// The number of temporary folders that these processes created.
pub(crate) fn folders(processes: &[(u32, Vec<String>)]) -> usize {
    let names = fs::read_dir(std::env::temp_dir()).unwrap().flatten();
    let names = names.filter_map(|entry| entry.file_name().into_string().ok());
    let made = |name: &String| {
        processes.iter().any(|(pid, _)| name.starts_with(&format!("lockbench-{pid}-")))
    };
    names.filter(made).count()
}

/// Every file below a folder.
pub(crate) fn files(folder: &Path) -> Vec<PathBuf> {
    let mut all = Vec::new();
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        let kind = entry.file_type().unwrap();
        if kind.is_dir() {
            all.extend(files(&entry.path()));
        } else if kind.is_file() {
            all.push(entry.path());
        }
    }
    all
}
