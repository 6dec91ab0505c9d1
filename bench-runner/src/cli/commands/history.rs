//! `lockbench history`: the events of a trial as JSON lines, or the trace of a violation.

use std::io::{ErrorKind, stdout};

use history::trial_files::write_events;
use system::exit::Exit;
use trials::store::saved_run::SavedRun;

use crate::cli::arguments::HistoryArgs;
use crate::cli::usage::Misuse;
use crate::cli::violations;

/// Prints the events of one trial in time order, or its violations with `--violation`.
pub(crate) fn run(args: &HistoryArgs) -> anyhow::Result<Exit> {
    let run = SavedRun::open(&args.run)?;
    if let Some(which) = args.violation {
        violations::show(&run, args, which)?;
        return Ok(Exit::Pass);
    }

    let trial = run.trial(&args.cell, args.trial.unwrap_or(1))?;
    if let Some(key) = args.key.filter(|key| *key >= trial.facts.keys) {
        let last = trial.facts.keys.saturating_sub(1);
        return Err(Misuse(format!("this cell has no key {key}, only 0 to {last}")).into());
    }
    trial.require_histories()?;

    match write_events(&trial.folder, &trial.facts, args.key, &mut stdout().lock())? {
        // The reader closed the pipe, as `| head` does.
        Err(error) if error.kind() == ErrorKind::BrokenPipe => Ok(Exit::Pass),
        written => Ok(written.map(|()| Exit::Pass)?),
    }
}
