//! The command line: parses the arguments, runs the command and returns its exit code.
//!
//! `arguments` defines the commands. Its types are released and cannot grow, so further flags are
//! separate types in `flags`, which are read from the same `ArgMatches`. [`run`] parses both, and
//! calls the code of the command, most of which is in `commands`. If the parser answers with help
//! or an error instead, `help` prints that in the user's language.
//!
//! A command that takes a scenario reads and plans it through `usage`. It returns an [`Exit`] for
//! its outcome, such as a failed gate. An error becomes a usage error if it is a [`Misuse`], and
//! otherwise a failure of the environment. `docs` turns the catalogues into the text of `list` and
//! `explain`, and into the generated reference pages.

pub mod arguments;
mod audits;
mod command_groups;
pub mod commands;
pub(crate) mod docs;
mod flags;
mod help;
pub mod usage;
pub mod violations;
pub mod which_violation;
mod worktree;

use std::ffi::OsString;
use std::panic::{AssertUnwindSafe, catch_unwind};

use clap::error::ErrorKind;
use clap::{ArgMatches, FromArgMatches};
use results::report::model::View;

use crate::cli::arguments::{AnyCommand, Command, RunArgs, SearchFlags};
use crate::cli::flags::{Details, Global, Hosts, InitFlags, Launch, RunFlags};
use crate::cli::usage::Misuse;
use crate::exit::Exit;
use crate::os::{language, log, signals, terminal};
use crate::{agent, supervisor};

/// Runs the command in `arguments`, whose first item is the program name.
pub fn run(arguments: impl IntoIterator<Item = OsString>) -> Exit {
    signals::survive_file_size_limit();

    let arguments = Vec::from_iter(arguments);
    let matches = arguments::command().try_get_matches_from(&arguments);
    let parse = |matches: ArgMatches| {
        Ok((AnyCommand::from_arg_matches(&matches)?, Global::from_arg_matches(&matches)?, matches))
    };
    let (command, global, matches) = match matches.and_then(parse) {
        Ok(parsed) => parsed,
        Err(error) => {
            help::print(&error, &arguments);
            return match error.kind() {
                ErrorKind::DisplayHelp | ErrorKind::DisplayVersion => Exit::Pass,
                _ => Exit::Usage,
            };
        }
    };

    match catch_unwind(AssertUnwindSafe(|| dispatch(command, &global, &matches))) {
        Ok(Ok(exit)) => exit,
        Ok(Err(error)) => {
            terminal::error(&error);
            if error.is::<Misuse>() { Exit::Usage } else { Exit::Environment }
        }
        // The panic hook has already printed the message; only the exit code remains.
        Err(_) => Exit::Internal,
    }
}

fn dispatch(command: AnyCommand, global: &Global, matches: &ArgMatches) -> anyhow::Result<Exit> {
    let (name, command_matches) = matches.subcommand().expect("a command was parsed");
    let quiet = matches.get_flag("quiet");
    let mut view = View::default();
    view.lang = global.lang.unwrap_or_else(|| language::of_locale(usage::variable));

    // Agents (load processes) and the supervisor inherit `LOCKBENCH_LOG`, but logging there would
    // distort the measurements. Their parent reads their output, and logs what they do.
    if !command.is_child() {
        log::start(global.verbose)?;
        let pid = std::process::id();
        tracing::info!(command = name, pid, "lockbench {}", env!("CARGO_PKG_VERSION"));
        language::choose(view.lang);
    }

    match command {
        AnyCommand::Audit(args) => commands::audit::run(args, quiet, view),
        AnyCommand::Choose(args) => commands::choose::run(args, quiet, view),
        AnyCommand::Profile(args) => commands::profile::run(&args, quiet),
        AnyCommand::Released(command) => dispatch_released(*command, command_matches, quiet, view),
    }
}

/// Runs a command of the released enum. `matches` has the flags that its arguments lack.
fn dispatch_released(
    command: Command,
    matches: &ArgMatches,
    quiet: bool,
    view: View,
) -> anyhow::Result<Exit> {
    let hosts = || Hosts::from_arg_matches(matches).map(|hosts| hosts.count);
    let detailed = || {
        let mut view = view;
        view.details = Details::from_arg_matches(matches)?.wanted;
        anyhow::Ok(view)
    };

    match command {
        Command::Run(args) => {
            let launch = Launch::with_broker(matches)?;
            let flags = RunFlags::from_arg_matches(matches)?;
            commands::run::run_with(&RunArgs { quiet, ..args }, detailed()?, &launch, &flags)
        }
        Command::Capacity(args) => {
            commands::capacity::run(args, quiet, detailed()?, &Launch::with_broker(matches)?)
        }
        Command::Host(args) => crate::host::run(&args, quiet),
        Command::Kubernetes(args) => commands::kubernetes::run(&args),
        Command::Driver(command) => {
            commands::driver::run(command, arguments::driver::project(matches).as_deref())
        }
        Command::Plan(args) => {
            commands::plan::run_with(&args, hosts()?, &SearchFlags::from_arg_matches(matches)?)
        }
        Command::List(args) => commands::list::run(&args),
        Command::Explain(args) => commands::explain::run(&args),
        Command::Init(args) => {
            commands::init::run_with(&args, &InitFlags::from_arg_matches(matches)?, quiet)
        }
        Command::Schema => commands::schema::run(),
        Command::Completions(args) => commands::completions::run(&args),
        Command::Judge(args) => commands::judge::run_with(&args, detailed()?),
        Command::Report(args) => commands::report::run_with(&args, detailed()?),
        Command::History(args) => commands::history::run(&args),
        Command::Gate(args) => commands::gate::run(&args),
        Command::Compare(args) => commands::compare::run_with(&args, view),
        Command::Trend(args) => commands::trend::run(&args),
        Command::Clean(args) => commands::clean::run(&args),
        Command::Selftest(args) => commands::selftest::run(&args, quiet),
        Command::Diagnose { scenario: Some(path) } => {
            commands::doctor::servers::run(&path, hosts()?)
        }
        Command::Doctor | Command::Diagnose { .. } => commands::doctor::run(),
        Command::Man { directory } => commands::man::run(&directory),
        Command::Agent => Ok(agent::run()),
        Command::Supervisor => Ok(supervisor::run()),
    }
}
