//! Opens the histories of a trial, and verifies that each is inside the trial directory, belongs to
//! that trial, and uses the same clock as the others of its host.

use std::collections::BTreeMap;
use std::io::{self, BufWriter, Write};
use std::path::{Component, Path, PathBuf};

use crate::event::Event;
use crate::reader::HistoryReader;
use crate::trial::{AgentFacts, TrialFacts};
use crate::{Header, HistoryError};

/// The file that a trial has if it is a probe of a capacity search. It describes the probe's load.
pub const PROBE_FILE: &str = "probe.json";

/// The header and events of every existing history listed in `facts`, with times on the
/// controller's clock.
pub fn readers(
    directory: &Path,
    facts: &TrialFacts,
) -> Result<Vec<(Header, impl Iterator<Item = Event> + use<>)>, HistoryError> {
    let mut clocks = ReferenceClocks::default();
    let mut readers = Vec::new();
    for agent in &facts.agents {
        for name in &agent.histories {
            if let Some(reader) = open(directory, name, facts, agent, &mut clocks)? {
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
pub struct ReferenceClocks(BTreeMap<Option<usize>, (PathBuf, Header)>);

impl ReferenceClocks {
    /// Fails if `reader` has another clock than the first history of `host`.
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
pub fn open(
    directory: &Path,
    name: &str,
    facts: &TrialFacts,
    agent: &AgentFacts,
    clocks: &mut ReferenceClocks,
) -> Result<Option<HistoryReader>, HistoryError> {
    let mut components = Path::new(name).components();
    if !components.all(|component| matches!(component, Component::Normal(_))) {
        return Err(HistoryError::Outside { name: name.to_owned() });
    }

    match HistoryReader::open(&directory.join(name)) {
        Ok(reader) => {
            ensure_same_trial(&reader, facts)?;
            clocks.ensure_shared(facts.host.of_agent(agent.agent), &reader)?;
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
/// Fails in the same cases as the assembly of its operations.
pub fn events(
    directory: &Path,
    facts: &TrialFacts,
) -> Result<impl Iterator<Item = Event> + use<>, HistoryError> {
    let files = readers(directory, facts)?.into_iter().enumerate();
    let files = files.map(|(file, (_, events))| events.map(move |event| (file, event)));

    // Ties are broken by file order.
    let order = |(file, event): &(usize, Event)| (event.at, *file);
    let is_earlier = move |one: &(usize, Event), other: &(usize, Event)| order(one) < order(other);
    Ok(itertools::kmerge_by(files, is_earlier).map(|(_, event)| event))
}

/// Writes the [`events`] to `output` as JSON lines, or only those of one `key`. The inner error is that
/// of the output.
pub fn write_events(
    directory: &Path,
    facts: &TrialFacts,
    key: Option<u32>,
    output: &mut dyn Write,
) -> Result<io::Result<()>, HistoryError> {
    let mut wanted =
        events(directory, facts)?.filter(|event| key.is_none_or(|key| event.key == key));
    let mut output = BufWriter::with_capacity(1 << 16, output);
    let written = wanted.try_for_each(|event| {
        serde_json::to_writer(&mut output, &event)?;
        output.write_all(b"\n")
    });
    Ok(written.and_then(|()| output.flush()))
}
