//! The rules of `stop-on` that apply to a trial, and the record of the one that ended it.

use std::path::Path;

use anyhow::{Result, anyhow};
use results::gate::stop::rule::StopRule;
use results::run::scenario::EffectiveScenario;
use results::run::stops::{LoadStop, STOP_FILE};
use system::exit::Exit;
use system::failure::Failure;
use system::json_file::read_json;
use text::message::text;

use crate::trial::spec::TrialSpec;

/// The rules of the effective `scenario` for `job`. A control has none: it is short, has a load of
/// its own, and does not use the lock's servers.
pub(crate) fn rules(scenario: &EffectiveScenario, job: &TrialSpec) -> Vec<StopRule> {
    if job.control {
        return Vec::new();
    }

    // The rules were validated with the scenario.
    let written = &scenario.stop_on;
    written.iter().filter_map(|rule| StopRule::parse(rule).ok()).collect()
}

/// Whether a rule ended the trial in `folder`.
pub fn is_stopped(folder: &Path) -> bool {
    folder.join(STOP_FILE).exists()
}

/// The stop of the trial in `folder`, if it has one.
pub fn saved(folder: &Path) -> Result<Option<LoadStop>> {
    is_stopped(folder).then(|| read_json(&folder.join(STOP_FILE))).transpose()
}

/// Fails like a gate if a rule ended the trial in `folder`, so that no further load follows.
pub fn end_run_if_stopped(folder: &Path) -> Result<(), Failure> {
    if is_stopped(folder) {
        return Err(Failure { exit: Exit::Gate, error: anyhow!(text!("stopped-by-rule")) });
    }
    Ok(())
}
