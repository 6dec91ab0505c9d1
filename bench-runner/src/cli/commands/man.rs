//! `lockbench man`: man pages for the release archive.

use std::path::Path;

use anyhow::Context as _;
use clap::CommandFactory as _;
use system::exit::Exit;

use crate::cli::arguments::Arguments;
use crate::cli::command_groups::ordered;

/// Writes `lockbench.1` and one page per command.
pub(crate) fn run(directory: &Path) -> anyhow::Result<Exit> {
    clap_mangen::generate_to(ordered(Arguments::command()), directory)
        .with_context(|| format!("could not write man pages to {}", directory.display()))?;
    Ok(Exit::Pass)
}
