//! `lockbench doctor`: checks this machine for prerequisites and suggests fixes.

pub(crate) mod connections;

use std::path::Path;
use std::process::Command;
use std::thread;

use bytesize::ByteSize;
use servers::backends::catalog::services;
use servers::backends::redis::managed as managed_redis;
use servers::backends::redis::managed::REMEDY;
use servers::backends::service::Entry;
use system::exit::Exit;
use system::language::lang;
use system::terminal::print;
use text::message::text;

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
    /// A server of the scenario that was not checked.
    Skipped,
    /// A server of the scenario that is not usable.
    Failed,
}

/// The line that reports `text`. The marks of one language are equally wide.
fn line(state: State, text: &str) -> String {
    let (english, chinese) = match state {
        State::Good => ("ok     ", "正常"),
        State::Warning => ("warning", "警告"),
        State::MissingRequired => ("lacking", "缺少"),
        State::MissingOptional => ("absent ", "可选"),
        State::Skipped => ("skipped", "跳过"),
        State::Failed => ("failed ", "失败"),
    };
    format!("{}  {text}\n", lang().pick(english, chinese))
}

/// Prints the result of each check. Passes if the quickstart can run.
pub(crate) fn run() -> anyhow::Result<Exit> {
    let mut findings = vec![redis(), files(), disk(), cores(), clock()];
    findings.extend(services().map(service));

    let mut text = String::new();
    for finding in &findings {
        text.push_str(&line(finding.state, &lang().show(&finding.what)));
    }

    let blocked = findings.iter().any(|finding| finding.state == State::MissingRequired);
    let conclusion = if blocked {
        text!(lang(), "doctor-quickstart-blocked")
    } else {
        text!(lang(), "doctor-quickstart-ready")
    };
    text.extend(["\n", &conclusion, "\n"]);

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
        return Finding::new(State::MissingRequired, text!("doctor-no-redis", what = REMEDY));
    };
    match version(&program) {
        Some(version) => Finding::new(State::Good, format!("{}: {version}", program.display())),
        None => Finding::new(
            State::MissingRequired,
            text!("doctor-no-version", path = program.display(), what = REMEDY),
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
        Ok((soft, hard)) if hard >= FILES_NEEDED => {
            Finding::new(State::Good, text!("doctor-open-files", count = soft, count_most = hard))
        }
        Ok((_, hard)) => Finding::new(
            State::MissingRequired,
            text!("doctor-too-few-files", count_most = hard, count = FILES_NEEDED),
        ),
        Err(failure) => Finding::new(State::Warning, failure.to_string()),
    }
}

fn disk() -> Finding {
    match free(usual_folder()) {
        Ok(free) => {
            let state = if free < DISK_NEEDED { State::Warning } else { State::Good };
            let shown = ByteSize(free).display().iec();
            Finding::new(state, text!("doctor-disk", size = shown))
        }
        Err(error) => Finding::new(State::Warning, text!("doctor-disk-unknown", error)),
    }
}

fn cores() -> Finding {
    match thread::available_parallelism().map(usize::from) {
        Ok(1) => Finding::new(State::Warning, text!("doctor-one-core")),
        Ok(cores) => Finding::new(State::Good, text!("doctor-cores", count = cores)),
        Err(error) => Finding::new(State::Warning, text!("doctor-cores-unknown", error)),
    }
}

fn clock() -> Finding {
    match clock_step_back() {
        Some(step) if step > CLOCK_BOUND_NS => {
            Finding::new(State::Warning, text!("doctor-clock-steps-back", count = step))
        }
        Some(step) => Finding::new(State::Good, text!("doctor-clock", count = step)),
        None => Finding::new(State::Good, text!("doctor-clock-unmeasured")),
    }
}

/// Checks that the server program of a backend other than Redis is installed. Only some strategies
/// need it.
fn service(entry: &Entry) -> Finding {
    let name = entry.kind.name();
    match (entry.program)() {
        Ok(program) => Finding::new(State::Good, format!("{name}: {}", program.display())),
        Err(failure) => {
            let why = text!("doctor-service-missing", name);
            Finding::new(State::MissingOptional, format!("{why}: {failure}"))
        }
    }
}
