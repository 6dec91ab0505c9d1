//! `lockbench history`: the events of a trial as JSON lines, or the trace of a violation.

use std::io::{BufWriter, ErrorKind, Write};

use history::event::Event;
use results::analysis::assemble::events;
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

    let events = events(&trial.folder, &trial.facts)?;
    let wanted = events.filter(|event| args.key.is_none_or(|key| event.key == key));
    match write(BufWriter::new(std::io::stdout().lock()), wanted) {
        // The reader closed the pipe, as `| head` does.
        Err(error) if error.kind() == ErrorKind::BrokenPipe => Ok(Exit::Pass),
        written => Ok(written.map(|()| Exit::Pass)?),
    }
}

fn write(mut output: impl Write, events: impl Iterator<Item = Event>) -> std::io::Result<()> {
    for event in events {
        serde_json::to_writer(&mut output, &event)?;
        output.write_all(b"\n")?;
    }
    output.flush()
}
