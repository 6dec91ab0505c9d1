//! The command line: parses the arguments, runs the command and returns its exit code.

pub mod arguments;
pub mod commands;
pub(crate) mod docs;
pub mod usage;
mod view;
pub mod violations;
pub mod which_violation;
mod worktree;

use std::ffi::OsString;
use std::panic::catch_unwind;
use std::path::PathBuf;

use clap::error::ErrorKind;
use clap::{ArgMatches, FromArgMatches};
use results::report::model::View;

use crate::cli::arguments::audit::{AUDIT, AuditArgs};
use crate::cli::arguments::{Arguments, Command, DriverCommand};
use crate::cli::usage::Misuse;
use crate::exit::Exit;
use crate::os::{language, log, signals, terminal};
use crate::{agent, supervisor};

/// A command with its arguments.
enum Parsed {
    Released(Box<Command>),
    Audit(AuditArgs),
    /// With its `--project`.
    Driver(DriverCommand, Option<PathBuf>),
}

impl Parsed {
    fn of(matches: &ArgMatches) -> Result<Self, clap::Error> {
        Ok(match matches.subcommand() {
            Some((AUDIT, own)) => Self::Audit(AuditArgs::from_arg_matches(own)?),
            Some(("driver", own)) => {
                Self::Driver(DriverCommand::from_arg_matches(own)?, arguments::driver::project(own))
            }
            _ => Self::Released(Box::new(Arguments::from_arg_matches(matches)?.command)),
        })
    }

    /// Whether this is an agent or the supervisor, whose output is read by its parent process.
    fn is_child(&self) -> bool {
        matches!(self, Self::Released(it) if matches!(**it, Command::Agent | Command::Supervisor))
    }
}

/// Runs the command in `arguments`, whose first item is the program name.
pub fn run(arguments: impl IntoIterator<Item = OsString>) -> Exit {
    signals::survive_file_size_limit();
    let matches = arguments::command().try_get_matches_from(arguments);
    match matches.and_then(|it| Ok((Parsed::of(&it)?, view::launch(&it)?, it))) {
        Ok((parsed, launch, matches)) => {
            if let Err(error) = start_log(&parsed, &matches) {
                terminal::error(&error.into());
                return Exit::Usage;
            }
            let (quiet, view) = (matches.get_flag("quiet"), view::chosen(&matches));
            if !parsed.is_child() {
                language::choose(view.lang);
            }
            // The panic hook has already printed the message; only the exit code remains.
            catch_unwind(|| dispatch(parsed, quiet, view, &launch)).unwrap_or(Exit::Internal)
        }
        Err(error) => {
            // A failure to print is ignored, because there is nowhere left to report it.
            let words = error.to_string();
            if results::text::escape::for_terminal(&words) == words {
                let _ = error.print();
            } else {
                crate::os::terminal::note(&words);
            }
            match error.kind() {
                ErrorKind::DisplayHelp | ErrorKind::DisplayVersion => Exit::Pass,
                _ => Exit::Usage,
            }
        }
    }
}

/// Starts the debug log, except in agents (load processes) and the supervisor. These inherit
/// `LOCKBENCH_LOG`, but they run the measured operations and the proxies, so logging there would
/// distort the measurements. Their parent process logs what they do instead.
fn start_log(parsed: &Parsed, matches: &ArgMatches) -> Result<(), Misuse> {
    if !parsed.is_child() {
        log::start(matches.get_count("verbose"))?;
        let (command, pid) = (matches.subcommand_name(), std::process::id());
        tracing::info!(command, pid, "lockbench {}", env!("CARGO_PKG_VERSION"));
    }
    Ok(())
}

fn dispatch(parsed: Parsed, quiet: bool, view: View, launch: &view::Launch) -> Exit {
    let done = match parsed {
        Parsed::Released(command) => released(*command, quiet, view, launch),
        Parsed::Audit(args) => commands::audit::run(args, quiet, view, launch),
        Parsed::Driver(command, project) => commands::driver::run(command, project.as_deref()),
    };
    done.unwrap_or_else(|error| {
        terminal::error(&error);
        if error.is::<Misuse>() { Exit::Usage } else { Exit::Environment }
    })
}

fn released(
    command: Command,
    quiet: bool,
    view: View,
    launch: &view::Launch,
) -> anyhow::Result<Exit> {
    match command {
        Command::Run(mut args) => {
            args.quiet = quiet;
            commands::run::run_with(&args, view, launch)
        }
        Command::Capacity(args) => commands::capacity::run(args, quiet, view, launch),
        Command::Host(args) => crate::host::run(&args, quiet),
        Command::Kubernetes(args) => commands::kubernetes::run(&args),
        Command::Driver(command) => commands::driver::run(command, None),
        Command::Plan(args) => commands::plan::run_with(&args, launch.hosts),
        Command::List(args) => commands::list::run(&args),
        Command::Explain(args) => commands::explain::run(&args),
        Command::Init(args) => commands::init::run(&args, quiet),
        Command::Schema => commands::schema::run(),
        Command::Completions(args) => commands::completions::run(&args),
        Command::Judge(args) => commands::judge::run_with(&args, view),
        Command::Report(args) => commands::report::run_with(&args, view),
        Command::History(args) => commands::history::run(&args),
        Command::Gate(args) => commands::gate::run(&args),
        Command::Compare(args) => commands::compare::run_with(&args, view),
        Command::Trend(args) => commands::trend::run(&args),
        Command::Clean(args) => commands::clean::run(&args),
        Command::Selftest(args) => commands::selftest::run(&args, quiet),
        Command::Diagnose { scenario: Some(path) } => {
            commands::doctor::servers::run(&path, launch.hosts)
        }
        Command::Doctor | Command::Diagnose { .. } => commands::doctor::run(),
        Command::Man { directory } => commands::man::run(&directory),
        Command::Agent => Ok(agent::run()),
        Command::Supervisor => Ok(supervisor::run()),
    }
}
