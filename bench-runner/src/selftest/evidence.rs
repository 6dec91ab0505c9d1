//! A copy of a saved trial that can be modified and checked, as if the harness had recorded it that
//! way.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use history::Header;
use history::aftermath::Aftermath;
use history::event::Event;
use history::reader::HistoryReader;
use history::trial::TrialFacts;
use history::writer::HistoryWriter;
use results::check::checked_trial::{self, AFTERMATH_FILE, CheckError, CheckedTrial, TRIAL_FILE};
use system::json_file::{read_json, write_json};

/// All inputs of the checkers for one trial, in memory.
#[derive(Debug, Clone)]
pub(crate) struct Evidence {
    /// The trial's metadata.
    pub facts: TrialFacts,
    /// The state of the locks and the protected resource after all operations ended.
    pub aftermath: Aftermath,
    /// The history files, in the order in which `facts` lists them.
    pub histories: Vec<Recording>,
}

/// One history file.
#[derive(Debug, Clone)]
pub(crate) struct Recording {
    name: String,
    header: Header,
    /// Its events, as they were recorded.
    pub events: Vec<Event>,
}

impl Evidence {
    /// Reads the trial in `folder`.
    pub(crate) fn read(folder: &Path) -> Result<Self> {
        let facts: TrialFacts = read_json(&folder.join(TRIAL_FILE))?;
        let aftermath = read_json(&folder.join(AFTERMATH_FILE))?;
        let names = facts.agents.iter().flat_map(|agent| &agent.histories);
        let histories = names.map(|name| Recording::read(folder, name)).collect::<Result<_>>()?;
        Ok(Self { facts, aftermath, histories })
    }

    /// All events of all histories, to be changed in place.
    pub(crate) fn events(&mut self) -> impl Iterator<Item = &mut Event> {
        self.histories.iter_mut().flat_map(|recording| &mut recording.events)
    }

    /// Writes the trial into `folder`, which must not exist yet.
    pub(crate) fn write(&self, folder: &Path) -> Result<()> {
        fs::create_dir(folder).with_context(|| format!("could not create {}", folder.display()))?;
        write_json(&folder.join(TRIAL_FILE), &self.facts)?;
        write_json(&folder.join(AFTERMATH_FILE), &self.aftermath)?;
        self.histories.iter().try_for_each(|recording| recording.write(folder))
    }

    /// Writes the trial into `folder`, which must not exist yet, and runs the checkers on it.
    pub(crate) fn judge(&self, folder: &Path) -> Result<Result<CheckedTrial, CheckError>> {
        self.write(folder)?;
        Ok(checked_trial::check_trial(folder))
    }
}

impl Recording {
    fn read(folder: &Path, name: &str) -> Result<Self> {
        let path: PathBuf = folder.join(name);
        let mut reader = HistoryReader::open(&path)?;
        let events: Vec<Event> = reader.by_ref().collect();
        Ok(Self { name: name.to_owned(), header: reader.header().clone(), events })
    }

    fn write(&self, folder: &Path) -> Result<()> {
        let mut writer = HistoryWriter::create(&folder.join(&self.name), &self.header)?;
        for event in &self.events {
            writer.push(*event);
        }
        writer.finish()?;
        Ok(())
    }
}
