//! The keys that a trial used, and whether they may still be on its servers.
//!
//! An agent records the key of an operation before its first request, in a mapped file that survives SIGKILL. The histories
//! are therefore the journal of the keys. Where one may be incomplete, every key counts as used.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use anyhow::{Context as _, Result};
use results::check::checked_trial::{RESULT_FILE, TRIAL_FILE};
use results::history::event::EventKind;
use results::history::reader::HistoryReader;
use results::history::trial::{AgentFacts, TrialFacts};
use results::history::{BLOCK_RECORDS, Header, Origin};

use crate::store::run_directory::{CUT_OFF, read_json};

/// In the folder of a trial from before its first key until after its last. Releases up to 0.1.0 do not write it.
const UNCLEANED: &str = "uncleaned";
/// Takes its place once the keys are deleted.
const CLEANED: &str = "cleaned";

/// A file that exists while some keys may, so that `clean` knows to delete them.
pub(crate) fn mark(path: &Path) -> Result<()> {
    fs::write(path, "").with_context(|| format!("could not write {}", path.display()))
}

/// Removes a [`mark`].
pub(crate) fn unmark(path: &Path) -> Result<()> {
    fs::remove_file(path).with_context(|| format!("could not remove {}", path.display()))
}

/// Replaces `folder` with an empty one for a trial that is about to write keys.
pub(super) fn begin(folder: &Path) -> Result<()> {
    if folder.exists() {
        fs::remove_dir_all(folder)
            .with_context(|| format!("could not clear {}", folder.display()))?;
    }
    fs::create_dir_all(folder).with_context(|| format!("could not create {}", folder.display()))?;
    mark(&folder.join(UNCLEANED))
}

/// Notes that the keys of the trial in `folder` are deleted. Renaming also works on a full disk.
pub(crate) fn end(folder: &Path) -> Result<()> {
    let cleaned = folder.join(CLEANED);
    match fs::rename(folder.join(UNCLEANED), &cleaned) {
        Err(error) if error.kind() == ErrorKind::NotFound => mark(&cleaned),
        renamed => renamed.with_context(|| format!("could not write {}", cleaned.display())),
    }
}

/// Whether the trial in `folder` may have left keys.
pub(crate) fn is_uncleaned(folder: &Path) -> bool {
    let has = |name| folder.join(name).exists();
    let ended = has(RESULT_FILE) && !has(CUT_OFF);
    has(UNCLEANED) || folder.exists() && !ended && !has(CLEANED)
}

/// The keys that the trial in `folder` may have used, from its files alone. `planned` is its number of keys if they do not tell.
pub(crate) async fn saved_keys(folder: &Path, planned: u32) -> Vec<u32> {
    let (path, marked) = (folder.join(TRIAL_FILE), folder.join(UNCLEANED).exists());
    match read_json::<TrialFacts>(&path) {
        Ok(facts) if marked => {
            used_keys(folder, facts.agents, !facts.host.remote.is_empty(), facts.keys).await
        }
        Ok(facts) => (0..facts.keys).collect(),
        // The facts are saved before the load starts.
        Err(_) if marked && !path.exists() => Vec::new(),
        Err(_) => (0..planned).collect(),
    }
}

/// Those of `all` keys that `agents` may have used, in order. They are `remote` if they ran on load hosts.
pub(super) async fn used_keys(
    folder: &Path,
    agents: Vec<AgentFacts>,
    remote: bool,
    all: u32,
) -> Vec<u32> {
    let folder = folder.to_owned();
    let reading = tokio::task::spawn_blocking(move || recorded(&folder, &agents, remote, all));
    reading.await.ok().flatten().unwrap_or_else(|| (0..all).collect())
}

/// `None` if all keys were used, or may have been.
fn recorded(folder: &Path, agents: &[AgentFacts], remote: bool, all: u32) -> Option<Vec<u32>> {
    let origin = Origin { run: "", cell: "", trial: 0, agent: 0, instance: 0, strategy: "" };
    let boot = Header::of_this_process(&origin).ok()?.boot_id;
    let (mut seen, mut keys) = (vec![false; all as usize], Vec::new());
    for (agent, name) in
        agents.iter().flat_map(|it| it.histories.iter().map(move |name| (it, name)))
    {
        let (mut history, mut events) = (HistoryReader::open(&folder.join(name)).ok()?, 0_usize);
        for event in history.by_ref() {
            events += 1;
            if matches!(event.kind, EventKind::Start | EventKind::AcquireCall)
                && !std::mem::replace(seen.get_mut(event.key as usize)?, true)
            {
                keys.push(event.key);
                if keys.len() == seen.len() {
                    return None;
                }
            }
        }
        // Recording stops at the end of a block when the disk is full, and the load goes on for a moment.
        let stopped = events > 0 && events.is_multiple_of(BLOCK_RECORDS);
        // A crash of the machine loses the page cache, and a download can be cut short.
        let intact =
            if remote { agent.obituary.is_some() } else { history.header().boot_id == boot };
        if history.truncated().is_some() && !(history.unfinished() && intact && !stopped) {
            return None;
        }
    }
    keys.sort_unstable();
    Some(keys)
}

#[cfg(test)]
mod tests {
    use results::history::event::{Event, OpId, StepOutcome};
    use results::history::writer::HistoryWriter;

    use super::*;

    /// The keys that are read from a history with so many `events` on the keys 7 and 3.
    fn keys(events: usize, finished: bool, remote: bool, boot: Option<&str>) -> Option<Vec<u32>> {
        let folder = tempfile::tempdir().unwrap();
        let origin = Origin { run: "r", cell: "c", trial: 1, agent: 0, instance: 0, strategy: "s" };
        let mut header = Header::of_this_process(&origin).unwrap();
        header.boot_id = boot.map_or(header.boot_id, str::to_owned);
        let mut writer = HistoryWriter::create(&folder.path().join("h.lbh"), &header).unwrap();
        let steps = [(EventKind::Start, 7), (EventKind::AcquireCall, 3)].into_iter().cycle();
        for (kind, key) in steps.take(events) {
            let (op, outcome) = (OpId(1), StepOutcome::Ok);
            writer.push(Event { at: 1, op, key, kind, outcome, flags: 0, arg: 0, seq: 0 });
        }
        if finished {
            writer.finish().unwrap();
        }
        let agent = AgentFacts { histories: vec!["h.lbh".to_owned()], ..AgentFacts::default() };
        assert_eq!(
            recorded(&folder.path().join("lost"), std::slice::from_ref(&agent), remote, 9),
            None
        );
        recorded(folder.path(), &[agent], remote, 9)
    }

    #[test]
    fn a_finished_or_killed_history_names_its_keys() {
        assert_eq!(keys(BLOCK_RECORDS, true, true, Some("other")), Some(vec![3, 7]));
        assert_eq!(keys(BLOCK_RECORDS + 1, false, false, None), Some(vec![3, 7]));
        assert_eq!(keys(0, false, false, None), Some(Vec::new()));
    }

    #[test]
    fn a_history_that_may_lack_events_stands_for_all_keys() {
        assert_eq!(keys(BLOCK_RECORDS, false, false, None), None, "a full disk");
        assert_eq!(keys(2, false, false, Some("other")), None, "a reboot");
        assert_eq!(keys(2, false, true, None), None, "a lost host");
    }
}
