//! Tracks which keys a trial used and whether they may still be on its servers, so that they can be
//! deleted even after a crash.
//!
//! An agent records the key of an operation before its first request, in a memory-mapped history
//! file that survives SIGKILL. The histories therefore list every key that was used. If a history
//! may be incomplete, every key counts as used.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use anyhow::{Context as _, Result};
use history::event::EventKind;
use history::reader::HistoryReader;
use history::trial::{AgentFacts, TrialFacts};
use history::{BLOCK_RECORDS, Header, Origin};
use results::check::checked_trial::{RESULT_FILE, TRIAL_FILE};
use system::json_file::read_json;

use crate::store::run_directory::CUT_OFF;

/// The marker file that exists in a trial's folder from before its first key is written until its
/// last key is deleted. Releases up to 0.1.0 do not write it.
const UNCLEANED: &str = "uncleaned";
/// The marker file that replaces `UNCLEANED` once the keys are deleted.
const CLEANED: &str = "cleaned";

/// Creates an empty marker file at `path`. A marker tells `lockbench clean` whether keys may be
/// left on the servers.
pub fn mark(path: &Path) -> Result<()> {
    fs::write(path, "").with_context(|| format!("could not write {}", path.display()))
}

/// Removes a marker file created by [`mark`].
pub fn unmark(path: &Path) -> Result<()> {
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

/// Records that the keys of the trial in `folder` are deleted. It renames the marker file, because
/// that also works on a full disk.
pub fn end(folder: &Path) -> Result<()> {
    let cleaned = folder.join(CLEANED);
    match fs::rename(folder.join(UNCLEANED), &cleaned) {
        Err(error) if error.kind() == ErrorKind::NotFound => mark(&cleaned),
        renamed => renamed.with_context(|| format!("could not write {}", cleaned.display())),
    }
}

/// Whether the trial in `folder` may have left keys.
pub fn is_uncleaned(folder: &Path) -> bool {
    let has = |name| folder.join(name).exists();
    // A trial of an old release has no marker. It counts as cleaned if it ran to its end.
    let ended = has(RESULT_FILE) && !has(CUT_OFF);
    has(UNCLEANED) || folder.exists() && !ended && !has(CLEANED)
}

/// Returns the keys that the trial in `folder` may have used, based only on its saved files. If its
/// metadata file (`TrialFacts`) cannot be read, falls back to all `planned` keys.
pub async fn saved_keys(folder: &Path, planned: u32) -> Vec<u32> {
    let path = folder.join(TRIAL_FILE);
    let marked = folder.join(UNCLEANED).exists();
    match read_json::<TrialFacts>(&path) {
        Ok(facts) if marked => {
            used_keys(folder, facts.agents, !facts.host.remote.is_empty(), facts.keys).await
        }
        Ok(facts) => (0..facts.keys).collect(),
        // The facts are saved before the load starts, so without them no key was used.
        Err(_) if marked && !path.exists() => Vec::new(),
        Err(_) => (0..planned).collect(),
    }
}

/// Returns the sorted keys in `0..key_count` that `agents` may have used. `remote` says whether the
/// agents ran on other hosts.
pub(super) async fn used_keys(
    folder: &Path,
    agents: Vec<AgentFacts>,
    remote: bool,
    key_count: u32,
) -> Vec<u32> {
    let folder = folder.to_owned();
    let reading =
        tokio::task::spawn_blocking(move || keys_in_histories(&folder, &agents, remote, key_count));
    reading.await.ok().flatten().unwrap_or_else(|| (0..key_count).collect())
}

/// Reads the used keys from the histories. Returns `None` if all keys were used, or may have been.
fn keys_in_histories(
    folder: &Path,
    agents: &[AgentFacts],
    remote: bool,
    key_count: u32,
) -> Option<Vec<u32>> {
    let origin = Origin { run: "", cell: "", trial: 0, agent: 0, instance: 0, strategy: "" };
    let boot = Header::of_this_process(&origin).ok()?.boot_id;

    let mut seen = vec![false; key_count as usize];
    let mut keys = Vec::new();
    let histories =
        agents.iter().flat_map(|agent| agent.histories.iter().map(move |name| (agent, name)));
    for (agent, name) in histories {
        let mut history = HistoryReader::open(&folder.join(name)).ok()?;
        let mut events = 0_usize;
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

        // On a full disk, recording stops at the end of a block while the load briefly continues,
        // so such a history may lack keys.
        let stopped = events > 0 && events.is_multiple_of(BLOCK_RECORDS);
        // An unfinished history is complete only if the machine has not rebooted, which loses the
        // page cache. A remote one is trusted only if a fault killed its agent, because a download
        // can be cut short.
        let intact =
            if remote { agent.obituary.is_some() } else { history.header().boot_id == boot };
        let is_complete =
            history.truncated().is_none() || history.unfinished() && intact && !stopped;
        if !is_complete {
            return None;
        }
    }

    keys.sort_unstable();
    Some(keys)
}

#[cfg(test)]
mod tests {
    use history::event::{Event, OpId, StepOutcome};
    use history::writer::HistoryWriter;

    use super::*;

    /// Writes a history of `events` events on the keys 7 and 3, and returns the keys read back from
    /// it.
    fn keys(events: usize, finished: bool, remote: bool, boot: Option<&str>) -> Option<Vec<u32>> {
        let folder = tempfile::tempdir().unwrap();
        let origin = Origin { run: "r", cell: "c", trial: 1, agent: 0, instance: 0, strategy: "s" };
        let mut header = Header::of_this_process(&origin).unwrap();
        header.boot_id = boot.map_or(header.boot_id, str::to_owned);
        let mut writer = HistoryWriter::create(&folder.path().join("h.lbh"), &header).unwrap();
        let steps = [(EventKind::Start, 7), (EventKind::AcquireCall, 3)].into_iter().cycle();
        for (kind, key) in steps.take(events) {
            let op = OpId(1);
            let outcome = StepOutcome::Ok;
            writer.push(Event { at: 1, op, key, kind, outcome, flags: 0, arg: 0, seq: 0 });
        }
        if finished {
            writer.finish().unwrap();
        }
        let agent = AgentFacts { histories: vec!["h.lbh".to_owned()], ..AgentFacts::default() };
        assert_eq!(
            keys_in_histories(&folder.path().join("lost"), std::slice::from_ref(&agent), remote, 9),
            None
        );
        keys_in_histories(folder.path(), &[agent], remote, 9)
    }

    #[test]
    fn keys_are_read_from_finished_and_killed_agents() {
        assert_eq!(keys(BLOCK_RECORDS, true, true, Some("other")), Some(vec![3, 7]));
        assert_eq!(keys(BLOCK_RECORDS + 1, false, false, None), Some(vec![3, 7]));
        assert_eq!(keys(0, false, false, None), Some(Vec::new()));
    }

    #[test]
    fn incomplete_history_counts_all_keys_as_used() {
        assert_eq!(keys(BLOCK_RECORDS, false, false, None), None, "a full disk");
        assert_eq!(keys(2, false, false, Some("other")), None, "a reboot");
        assert_eq!(keys(2, false, true, None), None, "a lost host");
    }
}
