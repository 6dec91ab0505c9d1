//! Opens the histories of a trial, and verifies that each is inside the trial directory, belongs to
//! that trial, and uses the same clock as the others of its host.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};

use crate::history::event::Event;
use crate::history::reader::HistoryReader;
use crate::history::trial::{AgentFacts, TrialFacts};
use crate::history::{Header, HistoryError};

/// The header and events of every existing history listed in `facts`, with times on the
/// controller's clock.
pub(crate) fn readers(
    directory: &Path,
    facts: &TrialFacts,
) -> Result<Vec<(Header, impl Iterator<Item = Event> + use<>)>, HistoryError> {
    let mut clock = Clock::default();
    let mut readers = Vec::new();
    for agent in &facts.agents {
        for name in &agent.histories {
            if let Some(reader) = open(directory, name, (facts, agent), &mut clock)? {
                let map =
                    facts.host.of_agent(agent.agent).map(|host| facts.host.remote[host].clock());
                readers.push((
                    reader.header().clone(),
                    reader.map(move |event| map.as_ref().map_or(event, |map| event.converted(map))),
                ));
            }
        }
    }
    Ok(readers)
}

/// The first history opened for each host. All other histories of that host must use its clock.
#[derive(Default)]
pub(crate) struct Clock(BTreeMap<Option<usize>, (PathBuf, Header)>);

impl Clock {
    fn ensure_shared(
        &mut self,
        host: Option<usize>,
        reader: &HistoryReader,
    ) -> Result<(), HistoryError> {
        let (path, header) = self
            .0
            .entry(host)
            .or_insert_with(|| (reader.path().to_owned(), reader.header().clone()));
        if header.shares_clock_with(reader.header()) {
            return Ok(());
        }
        Err(HistoryError::ClocksDiffer { first: path.clone(), second: reader.path().to_owned() })
    }
}

/// Rejects a history whose header names another trial, whatever its file name.
fn ensure_same_trial(reader: &HistoryReader, facts: &TrialFacts) -> Result<(), HistoryError> {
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

/// Opens one history of `agent`; `None` if the file is missing and the agent was lost or killed.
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
            ensure_same_trial(&reader, facts)?;
            clock.ensure_shared(facts.host.of_agent(agent.agent), &reader)?;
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

/// Merges the events of all histories listed in `facts`, ordered by time on the controller's clock.
/// Fails in the same cases as [`assemble`](crate::analysis::assemble::assemble).
pub fn events(
    directory: &Path,
    facts: &TrialFacts,
) -> Result<impl Iterator<Item = Event> + use<>, HistoryError> {
    // Ties are broken by file order.
    let files = readers(directory, facts)?.into_iter().enumerate();
    let files = files.map(|(file, (_, events))| events.map(move |event| (file, event)));
    Ok(itertools::kmerge_by(files, |a: &(_, Event), b: &(_, Event)| (a.1.at, a.0) < (b.1.at, b.0))
        .map(|(_, event)| event))
}
