//! The command line: parses the arguments, runs the command and returns its exit code.
//!
//! `arguments` defines the commands, and `flags` what several of them share. [`run`] parses them, and
//! calls the code of the command, most of which is in `commands`. If the parser answers with help
//! or an error instead, `help` prints that in the user's language.
//!
//! A command that takes a scenario reads and plans it through `usage`. It returns an [`Exit`] for
//! its outcome, such as a failed gate. An error becomes a usage error if it is a [`Misuse`], and
//! otherwise a failure of the environment. `docs` turns the catalogues into the text of `list` and
//! `explain`, and into the generated reference pages.

pub(crate) mod arguments;
mod audits;
mod command_groups;
pub(crate) mod commands;
pub mod docs;
mod flags;
mod git;
mod help;
mod log;
pub(crate) mod usage;
pub(crate) mod violations;
pub(crate) mod which_violation;
mod worktree;

use std::ffi::OsString;
use std::panic::{AssertUnwindSafe, catch_unwind};

use agents::agent;
use clap::error::ErrorKind;
use clap::{ArgMatches, CommandFactory as _, FromArgMatches};
use reports::model::View;
use servers::supervisor;
use system::exit::Exit;
use system::{language, signals, terminal};

use crate::cli::arguments::{Arguments, Command};
use crate::cli::usage::Misuse;

/// Runs the command in `arguments`, whose first item is the program name.
pub fn run(arguments: impl IntoIterator<Item = OsString>) -> Exit {
    signals::survive_file_size_limit();

    let arguments = Vec::from_iter(arguments);
    let matches = Arguments::command().try_get_matches_from(&arguments);
    let parse = |matches: ArgMatches| Ok((Arguments::from_arg_matches(&matches)?, matches));
    let (parsed, matches) = match matches.and_then(parse) {
        Ok(parsed) => parsed,
        Err(error) => {
            help::print(&error, &arguments);
            return match error.kind() {
                ErrorKind::DisplayHelp | ErrorKind::DisplayVersion => Exit::Pass,
                _ => Exit::Usage,
            };
        }
    };

    match catch_unwind(AssertUnwindSafe(|| dispatch(parsed, &matches))) {
        Ok(Ok(exit)) => exit,
        Ok(Err(error)) => {
            terminal::error(&error);
            if error.is::<Misuse>() { Exit::Usage } else { Exit::Environment }
        }
        // The panic hook has already printed the message; only the exit code remains.
        Err(_) => Exit::Internal,
    }
}

fn dispatch(arguments: Arguments, matches: &ArgMatches) -> anyhow::Result<Exit> {
    let Arguments { quiet, verbose, lang, command } = arguments;
    let (name, typed) = matches.subcommand().expect("a command was parsed");
    let lang = lang.unwrap_or_else(|| language::of_locale(usage::variable));
    let view = View { lang, ..View::default() };

    // Agents (load processes) and the supervisor inherit `LOCKBENCH_LOG`, but logging there would
    // distort the measurements. Their parent reads their output, and logs what they do.
    if !command.is_child() {
        log::start(verbose)?;
        let pid = std::process::id();
        tracing::info!(command = name, pid, "lockbench {}", env!("CARGO_PKG_VERSION"));
        language::choose(lang);
    }

    match command {
        Command::Run(mut args) => {
            args.options.quiet = quiet;
            commands::run::run(&args, view, &args.launch.checked(typed)?)
        }
        Command::Capacity(args) => {
            let launch = args.launch.checked(typed)?;
            commands::capacity::run(*args, quiet, view, &launch)
        }
        Command::Audit(args) => commands::audit::run(args, quiet, view),
        Command::Choose(args) => commands::choose::run(args, quiet, view),
        Command::Profile(args) => commands::profile::run(&args, quiet),
        Command::Host(args) => crate::host::run(&args, quiet),
        Command::Kubernetes(args) => commands::kubernetes::run(&args),
        Command::Driver(command) => commands::driver::run(command),
        Command::Plan(args) => commands::plan::run(&args),
        Command::List(args) => commands::list::run(&args),
        Command::Explain(args) => commands::explain::run(&args),
        Command::Init(args) => commands::init::run(&args, quiet),
        Command::Schema => commands::schema::run(),
        Command::Completions(args) => commands::completions::run(&args),
        Command::Judge(args) => commands::judge::run(&args, view),
        Command::Report(args) => commands::report::run(&args, view),
        Command::History(args) => commands::history::run(&args),
        Command::Gate(args) => commands::gate::run(&args),
        Command::Compare(args) => commands::compare::run(&args, view),
        Command::Trend(args) => commands::trend::run(&args),
        Command::Clean(args) => commands::clean::run(&args),
        Command::Selftest(args) => commands::selftest::run(&args, quiet),
        Command::Doctor { scenario: Some(path), hosts } => {
            commands::doctor::connections::run(&path, hosts.count)
        }
        Command::Doctor { scenario: None, .. } => commands::doctor::run(),
        Command::Man { directory } => commands::man::run(&directory),
        Command::Agent => Ok(agent::run()),
        Command::Supervisor => Ok(supervisor::run()),
    }
}
