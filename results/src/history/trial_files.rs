//! The histories of a trial, opened: each within its directory, of that trial, and all on one clock.

use std::path::{Component, Path, PathBuf};

use crate::history::reader::HistoryReader;
use crate::history::trial::{AgentFacts, TrialFacts};
use crate::history::{Header, HistoryError};

/// Every history named in `facts` that is there.
pub(crate) fn readers(
    directory: &Path,
    facts: &TrialFacts,
) -> Result<Vec<HistoryReader>, HistoryError> {
    let mut clock = Clock::default();
    let mut readers = Vec::new();
    for agent in &facts.agents {
        for name in &agent.histories {
            if let Some(reader) = open(directory, name, (facts, agent), &mut clock)? {
                readers.push(reader);
            }
        }
    }
    Ok(readers)
}

/// The clock that all files of a trial must share.
#[derive(Default)]
pub(crate) struct Clock(Option<(PathBuf, Header)>);

impl Clock {
    fn admit(&mut self, reader: &HistoryReader) -> Result<(), HistoryError> {
        let (path, header) =
            self.0.get_or_insert_with(|| (reader.path().to_owned(), reader.header().clone()));
        if header.shares_clock_with(reader.header()) {
            return Ok(());
        }
        Err(HistoryError::ClocksDiffer { first: path.clone(), second: reader.path().to_owned() })
    }
}

/// A history of another trial tells nothing about this one, whatever it is called.
fn belongs(reader: &HistoryReader, facts: &TrialFacts) -> Result<(), HistoryError> {
    let Header { run, cell, trial, .. } = reader.header();
    if (run, cell, *trial) == (&facts.run, &facts.cell, facts.trial) {
        return Ok(());
    }
    let name = |run, cell, trial| format!("trial {trial} of {cell} in run {run}");
    Err(HistoryError::OtherTrial {
        path: reader.path().to_owned(),
        found: name(run, cell, *trial),
        expected: name(&facts.run, &facts.cell, facts.trial),
    })
}

/// Opens one history of `agent`; `None` if it is missing and the agent is gone.
pub(crate) fn open(
    directory: &Path,
    name: &str,
    (facts, agent): (&TrialFacts, &AgentFacts),
    clock: &mut Clock,
) -> Result<Option<HistoryReader>, HistoryError> {
    let mut components = Path::new(name).components();
    if !components.all(|component| matches!(component, Component::Normal(_))) {
        return Err(HistoryError::Outside { name: name.to_owned() });
    }
    match HistoryReader::open(&directory.join(name)) {
        Ok(reader) => {
            belongs(&reader, facts)?;
            clock.admit(&reader)?;
            Ok(Some(reader))
        }
        Err(HistoryError::File { source, .. })
            if agent.gone() && source.kind() == std::io::ErrorKind::NotFound =>
        {
            Ok(None)
        }
        Err(error) => Err(error),
    }
}
