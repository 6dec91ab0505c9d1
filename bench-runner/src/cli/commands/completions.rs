//! `lockbench completions`.

use clap::{Command, CommandFactory as _};
use system::exit::Exit;
use system::terminal::print;

use crate::cli::arguments::{Arguments, CompletionsArgs};

/// Prints the completion script of a shell.
pub(crate) fn run(args: &CompletionsArgs) -> anyhow::Result<Exit> {
    let mut script = Vec::new();
    clap_complete::generate(args.shell, &mut visible_commands(), "lockbench", &mut script);
    print(&String::from_utf8_lossy(&script))?;
    Ok(Exit::Pass)
}

/// The command tree without hidden commands, which a completion script would otherwise offer.
fn visible_commands() -> Command {
    let whole = Arguments::command();
    let open = whole.get_subcommands().filter(|command| !command.is_hide_set()).cloned();
    Command::new("lockbench")
        .version(env!("CARGO_PKG_VERSION"))
        .propagate_version(true)
        .args(whole.get_arguments().cloned())
        .subcommands(open)
}
