//! The debug log, which `-v` and `LOCKBENCH_LOG` turn on. It writes one line per `tracing` event to
//! standard error.
//!
//! `info!` is for steps that can hang or fail, and `debug!` for their details. An event may show a
//! `ServerAddress`, which omits credentials, but never the arguments or environment of a process.

use std::{fmt, io};

use tracing::level_filters::LevelFilter;
use tracing::{Event, Subscriber};
use tracing_subscriber::filter::Targets;
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::{FormatTime as _, SystemTime};
use tracing_subscriber::fmt::{FmtContext, FormatEvent, FormatFields};
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::registry::LookupSpan;

use crate::failure::Misuse;
use crate::os::terminal;

const VARIABLE: &str = "LOCKBENCH_LOG";

/// The start of every module path of this crate. Other crates are never enabled, because client
/// libraries log credentials and individual requests.
const CRATE: &str = concat!(env!("CARGO_CRATE_NAME"), "::");

/// The top-level modules that log. `LOCKBENCH_LOG` can set a level for each, as in `faults=debug`.
const TARGETS: [&str; 14] = [
    "agent",
    "audit",
    "backends",
    "cli",
    "drivers",
    "faults",
    "fleet",
    "host",
    "network",
    "os",
    "run",
    "supervisor",
    "testbed",
    "trial",
];

const LEVELS: [(&str, LevelFilter); 6] = [
    ("off", LevelFilter::OFF),
    ("error", LevelFilter::ERROR),
    ("warn", LevelFilter::WARN),
    ("info", LevelFilter::INFO),
    ("debug", LevelFilter::DEBUG),
    ("trace", LevelFilter::TRACE),
];

/// Starts the log if it is requested. `verbosity` is the number of `-v` flags. Fails if
/// `LOCKBENCH_LOG` is invalid.
pub(crate) fn start(verbosity: u8) -> Result<(), Misuse> {
    let setting = std::env::var_os(VARIABLE).unwrap_or_default();
    let filter = filter(verbosity, &setting.to_string_lossy())?;
    if filter.iter().any(|(_, level)| level != LevelFilter::OFF) {
        let lines = tracing_subscriber::fmt::layer().event_format(Line).with_writer(|| Terminal);
        let subscriber = tracing_subscriber::registry().with(lines).with(filter);
        // Fails only if the program that calls this library has a subscriber, which then stays.
        let _ = tracing::subscriber::set_global_default(subscriber);
    }
    Ok(())
}

/// Combines the `-v` flags with the value of `LOCKBENCH_LOG`. The level of a named target takes
/// precedence; the other targets get the level of the `-v` flags or the general level in
/// `LOCKBENCH_LOG`, whichever is more verbose.
fn filter(verbosity: u8, setting: &str) -> Result<Targets, Misuse> {
    let mut general = match verbosity {
        0 => LevelFilter::OFF,
        1 => LevelFilter::INFO,
        _ => LevelFilter::DEBUG,
    };

    let mut filter = Targets::new();
    for entry in setting.split(',').map(str::trim).filter(|it| !it.is_empty()) {
        match entry.split_once('=') {
            None => general = general.max(level(entry)?),
            Some((target, name)) if TARGETS.contains(&target) => {
                filter = filter.with_target(format!("{CRATE}{target}"), level(name)?);
            }
            Some((target, _)) => return Err(unknown("target", target, &TARGETS)),
        }
    }
    Ok(filter.with_target(CRATE, general))
}

fn level(name: &str) -> Result<LevelFilter, Misuse> {
    match LEVELS.into_iter().find(|(known, _)| known.eq_ignore_ascii_case(name)) {
        Some((_, level)) => Ok(level),
        None => Err(unknown("level", name, &LEVELS.map(|(known, _)| known))),
    }
}

fn unknown(what: &str, name: &str, known: &[&str]) -> Misuse {
    Misuse(format!(
        "{VARIABLE}: unknown {what} `{name}`; use one of {}, as in {VARIABLE}=info,faults=debug",
        known.join(", ")
    ))
}

/// Formats an event as `TIME LEVEL TARGET: MESSAGE FIELDS`. The time is UTC, so that the lines of
/// several hosts can be merged.
struct Line;

impl<S, N> FormatEvent<S, N> for Line
where
    S: Subscriber + for<'a> LookupSpan<'a>,
    N: for<'a> FormatFields<'a> + 'static,
{
    fn format_event(
        &self,
        context: &FmtContext<'_, S, N>,
        mut writer: Writer<'_>,
        event: &Event<'_>,
    ) -> fmt::Result {
        let metadata = event.metadata();
        let folder = metadata.target().split("::").nth(1).unwrap_or_default();
        SystemTime.format_time(&mut writer)?;
        write!(writer, " {:>5} {folder}: ", metadata.level())?;
        context.format_fields(writer, event)
    }
}

/// Receives one whole event per write, and prints it as one line above the progress bar.
struct Terminal;

impl io::Write for Terminal {
    fn write(&mut self, event: &[u8]) -> io::Result<usize> {
        terminal::note(&(String::from_utf8_lossy(event).replace('\n', "\\n") + "\n"));
        Ok(event.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use tracing::Level;

    use super::*;

    /// The most verbose level that is enabled for `module`.
    fn enabled(verbosity: u8, setting: &str, module: &str) -> Option<Level> {
        let filter = filter(verbosity, setting).unwrap();
        let levels = [Level::TRACE, Level::DEBUG, Level::INFO, Level::WARN, Level::ERROR];
        levels.into_iter().find(|level| filter.would_enable(module, level))
    }

    #[test]
    fn named_targets_override_the_general_level() {
        for (verbosity, setting, expected) in [
            (0, "", None),
            (1, "", Some(Level::INFO)),
            (3, "", Some(Level::DEBUG)),
            (1, "off", Some(Level::INFO)),
            (1, "TRACE", Some(Level::TRACE)),
            (0, "faults=debug", None),
            (0, "os=debug, warn,", Some(Level::DEBUG)),
            (2, "os=off", None),
        ] {
            assert_eq!(enabled(verbosity, setting, module_path!()), expected, "{setting}");
        }
    }

    #[test]
    fn other_crates_cannot_be_enabled() {
        for module in ["h2::codec", "async_nats", "zookeeper_client::session", "strategies::lock"] {
            assert_eq!(enabled(2, "trace", module), None, "{module}");
            assert!(filter(0, &format!("{module}=trace")).is_err(), "{module}");
        }
    }
}
