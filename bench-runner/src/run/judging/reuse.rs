//! Decides which saved trials a resumed run keeps.
//!
//! A trial that ended early is repeated in its folder, unless it proved a violation, which a retry
//! cannot undo. It is then marked as replaced, and the cell gets a further trial. Nor can a retry
//! undo that a rule of `stop-on` ended a load, so such a trial is kept too.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use history::verdict::Verdict;
use plan::Cell;
use results::check::checked_trial::{self, CheckError, CheckedTrial, RESULT_FILE, TRIAL_FILE};
use results::check::trial_result::TrialResult;
use results::summary::cell_summary::CellSummary;
use system::json_file::write_json;
use system::terminal;
use text::message::text;
use trials::store::run_directory::CUT_OFF;
use trials::trial::footprint::mark;
use trials::trial::monitor::stops::is_stopped;

/// The marker file of a trial that ended early with a failure, and that another replaces.
const REPLACED: &str = "replaced";

/// The saved result of a trial that need not be repeated: it completed, was stopped by a rule, or
/// found a violation in `cell`. `cell` is `None` for a control (a lock with a known verdict), whose
/// violations may be expected.
pub(crate) fn finished(folder: &Path, cell: Option<&Cell>) -> Result<Option<CheckedTrial>> {
    let has_failed = |checked: &CheckedTrial| {
        is_stopped(folder) || cell.is_some_and(|cell| violations(&checked.result, cell) > 0)
    };
    if folder.join(RESULT_FILE).exists() {
        let kept = |checked: &CheckedTrial| {
            checked.result.partial.is_none() || has_failed(checked) || is_replaced(folder)
        };
        return Ok(load(folder)?.filter(kept));
    }

    // Either the trial never began, or lockbench was killed before it had checked it.
    let checked = cell.and_then(|_| checked_trial::check_trial(folder).ok()).filter(has_failed);
    if let Some(checked) = &checked {
        mark(&folder.join(CUT_OFF))?;
        save(folder, checked)?;
    }
    Ok(checked)
}

/// Like [`finished`], but also marks a kept trial that ended early as replaced. A `control` without
/// a definite verdict is not kept, because the run could never be trusted.
pub(crate) fn keep(folder: &Path, cell: &Cell, control: bool) -> Result<Option<CheckedTrial>> {
    let kept = finished(folder, (!control).then_some(cell))?;
    if kept.as_ref().is_some_and(|checked| checked.result.partial.is_some()) {
        mark(&folder.join(REPLACED))?;
    }
    Ok(kept.filter(|checked| !control || is_decided(checked, cell)))
}

/// Saves the checked trial of `cell` in `folder` as partial for the reason `why`, so that it is repeated.
pub(crate) fn withdraw(folder: &Path, cell: &Cell, why: String) -> Result<CheckedTrial> {
    let mut facts = checked_trial::read_facts(folder)?;
    facts.partial.get_or_insert(why);
    write_json(&folder.join(TRIAL_FILE), &facts)?;

    // Only a trial with a violation stays, and only that is sure to have its histories.
    let mut checked = checked_trial::load(folder)?;
    if violations(&checked.result, cell) > 0 {
        checked = checked_trial::check_trial(folder)?;
    }
    checked.result.partial = facts.partial;
    save(folder, &checked)?;
    Ok(checked)
}

pub(crate) fn is_replaced(folder: &Path) -> bool {
    folder.join(REPLACED).exists()
}

/// Adds the trial that is saved in `folder` to `summary`.
pub(crate) fn summarise(summary: &mut CellSummary<'_>, folder: &Path, checked: CheckedTrial) {
    if is_replaced(folder) {
        summary.add_replaced(checked);
    } else {
        summary.add(checked);
    }
}

/// The number of violations in `result` whose kinds decide the verdict of `cell`.
pub(crate) fn violations(result: &TrialResult, cell: &Cell) -> u64 {
    result.counted_findings(&cell.counted).map(|found| found.count).sum()
}

pub(super) fn save(folder: &Path, checked: &CheckedTrial) -> Result<()> {
    checked_trial::save(folder, checked)
        .with_context(|| text!("run-cannot-save-trial", path = folder.display()))
}

fn is_decided(checked: &CheckedTrial, cell: &Cell) -> bool {
    let counted = checked.result.counted_findings(&cell.counted).filter(|found| !found.untried);
    counted.map(|found| found.verdict).max().is_some_and(|worst| worst != Verdict::Unknown)
}

/// Loads a result, and rebuilds it from the histories if it is outdated or damaged. A damaged one
/// that cannot be rebuilt is removed.
fn load(folder: &Path) -> Result<Option<CheckedTrial>> {
    let saved = match checked_trial::load(folder) {
        Ok(saved) if !saved.result.is_outdated() => return Ok(Some(saved)),
        Err(error @ CheckError::Format { .. }) => return Err(error.into()),
        loaded => loaded.ok(),
    };

    let recorded = fs::read_dir(folder)?
        .flatten()
        .any(|file| file.file_name().to_string_lossy().starts_with("history-"));
    let path = folder.display();
    let warning = match recorded.then(|| checked_trial::check_trial(folder)) {
        Some(Ok(checked)) => {
            if saved.is_none() {
                terminal::warn(&text!("run-result-rebuilt", path));
            }
            save(folder, &checked)?;
            return Ok(Some(checked));
        }
        _ if saved.is_some() => return Ok(saved),
        Some(Err(error)) => {
            let error = format!("{:#}", anyhow::Error::from(error));
            text!("run-result-unrecoverable", path, error)
        }
        None => text!("run-result-repeated", path),
    };

    terminal::warn(&warning);
    fs::remove_file(folder.join(RESULT_FILE))
        .with_context(|| text!("run-cannot-save-trial", path))?;
    Ok(None)
}
