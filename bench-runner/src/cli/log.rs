//! The debug log, which `-v` and `LOCKBENCH_LOG` turn on. It writes one line per `tracing` event to
//! standard error.
//!
//! `info!` is for steps that can hang or fail, and `debug!` for their details. An event may show a
//! `ServerAddress`, which omits credentials, but never the arguments or environment of a process.

use std::collections::BTreeMap;
use std::{fmt, io};

use system::failure::Misuse;
use system::terminal;
use tracing::level_filters::LevelFilter;
use tracing::{Event, Subscriber};
use tracing_subscriber::filter::Targets;
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::{FormatTime as _, SystemTime};
use tracing_subscriber::fmt::{FmtContext, FormatEvent, FormatFields};
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::registry::LookupSpan;

const VARIABLE: &str = "LOCKBENCH_LOG";

/// The parts that log, each with the start of its module paths. `LOCKBENCH_LOG` can set a level for
/// each, as in `faults=debug`. Nothing else is ever enabled, because client libraries log credentials
/// and individual requests.
const TARGETS: [(&str, &str); 14] = [
    ("agent", "agents::agent"),
    ("audit", "audit"),
    ("backends", "servers::backends"),
    ("cli", "bench_runner::cli"),
    ("drivers", "agents::drivers"),
    ("faults", "trials::faults"),
    ("fleet", "trials::fleet"),
    ("host", "bench_runner::host"),
    ("network", "servers::network"),
    ("os", "system"),
    ("run", "bench_runner::run"),
    ("supervisor", "servers::supervisor"),
    ("testbed", "trials::testbed"),
    ("trial", "trials::trial"),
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

    let names = TARGETS.map(|(name, _)| name);
    let mut levels = BTreeMap::new();
    for entry in setting.split(',').map(str::trim).filter(|it| !it.is_empty()) {
        match entry.split_once('=') {
            None => general = general.max(level(entry)?),
            Some((target, name)) if names.contains(&target) => {
                levels.insert(target, level(name)?);
            }
            Some((target, _)) => return Err(unknown("target", target, &names)),
        }
    }

    let level_of = |name| levels.get(name).copied().unwrap_or(general);
    Ok(TARGETS.into_iter().map(|(name, path)| (path, level_of(name))).collect())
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
        let target = TARGETS.iter().find(|(_, path)| metadata.target().starts_with(path));
        let name = target.map_or("", |(name, _)| name);
        SystemTime.format_time(&mut writer)?;
        write!(writer, " {:>5} {name}: ", metadata.level())?;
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
            assert_eq!(enabled(verbosity, setting, "system::process"), expected, "{setting}");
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
