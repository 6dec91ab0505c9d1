//! `lockbench doctor`: checks this machine for prerequisites and suggests fixes.

pub(crate) mod servers;

use std::path::Path;
use std::process::Command;
use std::thread;

use bytesize::ByteSize;

use crate::backends::catalog::services;
use crate::backends::redis::managed::{self as managed_redis, REMEDY};
use crate::backends::service::Entry;
use crate::exit::Exit;
use crate::os::terminal::print;
use crate::run::disk::{free, usual_folder};
use crate::run::environment::clock_step_back;
use crate::run::limits::open_files;

/// The disk space, in bytes, that the quickstart's histories need.
const DISK_NEEDED: u64 = 2 << 30;

/// Open files that the quickstart needs.
const FILES_NEEDED: u64 = 512;

/// Warn if the monotonic clock differs by more than this between cores, because shorter overlaps of
/// lock holds then cannot be proven.
const CLOCK_BOUND_NS: u64 = 1_000;

/// The result of one check.
struct Finding {
    state: State,
    what: String,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    /// No problem found.
    Good,
    /// Usable, but it may affect results.
    Warning,
    /// The quickstart cannot run.
    MissingRequired,
    /// Missing, but only some strategies need it.
    MissingOptional,
}

/// Prints the result of each check. Passes if the quickstart can run.
pub fn run() -> anyhow::Result<Exit> {
    let mut findings = vec![redis(), files(), disk(), cores(), clock()];
    findings.extend(services().map(service));
    let mut text = String::new();
    for finding in &findings {
        let mark = match finding.state {
            State::Good => "ok     ",
            State::Warning => "warning",
            State::MissingRequired => "lacking",
            State::MissingOptional => "absent ",
        };
        text.extend([mark, "  ", &finding.what, "\n"]);
    }
    let blocked = findings.iter().any(|finding| finding.state == State::MissingRequired);
    text.push_str(if blocked {
        "\nthe quickstart cannot run yet\n"
    } else {
        "\nthe quickstart can run: lockbench init --from quickstart quickstart.yaml && lockbench \
         run quickstart.yaml\n"
    });
    print(&text)?;
    Ok(if blocked { Exit::Environment } else { Exit::Pass })
}

impl Finding {
    fn new(state: State, what: impl Into<String>) -> Self {
        Self { state, what: what.into() }
    }
}

fn redis() -> Finding {
    let Ok(program) = managed_redis::find() else {
        return Finding::new(
            State::MissingRequired,
            format!("neither redis-server nor valkey-server is on PATH; {REMEDY}"),
        );
    };
    match version(&program) {
        Some(version) => Finding::new(State::Good, format!("{}: {version}", program.display())),
        None => Finding::new(
            State::MissingRequired,
            format!("{} does not report its version; {REMEDY}", program.display()),
        ),
    }
}

fn version(program: &Path) -> Option<String> {
    let output = Command::new(program).arg("--version").output().ok()?;
    let text = String::from_utf8_lossy(&output.stdout).trim().to_owned();
    (output.status.success() && !text.is_empty()).then_some(text)
}

fn files() -> Finding {
    match open_files() {
        Ok((soft, hard)) if hard >= FILES_NEEDED => Finding::new(
            State::Good,
            format!("open files: {soft}, may be raised to {hard} (one or two per worker)"),
        ),
        Ok((_, hard)) => Finding::new(
            State::MissingRequired,
            format!(
                "open files: {hard} at most, {FILES_NEEDED} needed; `ulimit -Hn {FILES_NEEDED}` as root, or LimitNOFILE="
            ),
        ),
        Err(failure) => Finding::new(State::Warning, failure.to_string()),
    }
}

fn disk() -> Finding {
    match free(usual_folder()) {
        Ok(free) => {
            let state = if free < DISK_NEEDED { State::Warning } else { State::Good };
            let shown = ByteSize(free).display().iec();
            Finding::new(
                state,
                format!(
                    "disk for runs: {shown} free (`lockbench plan` estimates what a scenario needs)"
                ),
            )
        }
        Err(error) => Finding::new(
            State::Warning,
            format!("disk for runs: could not check free space: {error}"),
        ),
    }
}

fn cores() -> Finding {
    match thread::available_parallelism().map(usize::from) {
        Ok(1) => Finding::new(
            State::Warning,
            "one core: servers and load generator share it, so latencies include waiting for the CPU",
        ),
        Ok(cores) => Finding::new(
            State::Good,
            format!(
                "{cores} cores (servers and generator share them: compare within one run only)"
            ),
        ),
        Err(error) => Finding::new(State::Warning, format!("could not count cores: {error}")),
    }
}

fn clock() -> Finding {
    match clock_step_back() {
        Some(step) if step > CLOCK_BOUND_NS => Finding::new(
            State::Warning,
            format!(
                "the monotonic clock steps back by {step} ns between cores: shorter overlaps are inconclusive"
            ),
        ),
        Some(step) => Finding::new(
            State::Good,
            format!("one monotonic clock on all cores (largest step back: {step} ns)"),
        ),
        None => Finding::new(State::Good, "one monotonic clock (one core, or not pinned)"),
    }
}

/// Checks that the server program of a backend other than Redis is installed. Only some strategies
/// need it.
fn service(entry: &Entry) -> Finding {
    let name = entry.kind.backend_name();
    match (entry.program)() {
        Ok(program) => Finding::new(State::Good, format!("{name}: {}", program.display())),
        Err(failure) => {
            let why = format!("{name} is unavailable (needed only for its strategies)");
            Finding::new(State::MissingOptional, format!("{why}: {failure}"))
        }
    }
}
