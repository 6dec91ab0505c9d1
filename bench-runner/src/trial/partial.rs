//! Why a trial is not whole: as it is told afterwards, and beforehand, in case nobody is left to tell it.

use std::path::Path;

use anyhow::Result;
use results::check::judgement::{AFTERMATH_FILE, TRIAL_FILE};
use results::history::aftermath::Aftermath;
use results::history::trial::{AgentFacts, TrialFacts};
use results::text::quantity::quantity;

use crate::agent::process::AgentEnd;
use crate::agent::protocol::Assignment;
use crate::ceilings::guard::REMEDY;
use crate::store::run_directory::write_json;
use crate::trial::monitor::Watched;

/// Why a trial is not whole in the middle of which lockbench was killed, or could not go on.
const TRUNCATED: &str = "truncated: lockbench ended before the trial did";

/// Saves in the `folder` of a trial, before its load begins, what makes its recordings judgeable if lockbench is killed: what is
/// `known` of it, and that nobody has reported. All of it is replaced when the trial has ended.
pub fn foresee(folder: &Path, known: TrialFacts, assignments: &[Assignment]) -> Result<()> {
    let agents = assignments.iter().map(unheard).collect();
    let facts = TrialFacts { agents, partial: Some(TRUNCATED.to_owned()), ..known };
    // A trial counts as saved as soon as its facts are there, so they come last.
    write_json(&folder.join(AFTERMATH_FILE), &Aftermath::default())?;
    write_json(&folder.join(TRIAL_FILE), &facts)
}

/// What is known of the agent that was given `assignment` for as long as it has not reported.
pub(super) fn unheard(assignment: &Assignment) -> AgentFacts {
    AgentFacts {
        agent: assignment.agent,
        histories: assignment.histories().collect(),
        lost: Some("never reported".to_owned()),
        ..AgentFacts::default()
    }
}

/// What is missing of a trial that was `watched` and whose agents came to these `ends`; `None` if it is whole.
pub fn reasons(watched: &Watched, ends: &[AgentEnd], hopeless: Option<&str>) -> Option<String> {
    // The error of the run has the remedy.
    let cause = hopeless.map(|it| it.split_once(REMEDY).map_or(it, |(cause, _)| cause));
    let mut reasons: Vec<String> = cause.map(str::to_owned).into_iter().collect();
    if watched.interrupted {
        reasons.push("interrupted".to_owned());
    }
    for AgentEnd { facts, .. } in ends {
        reasons.extend(facts.lost.iter().map(|how| format!("agent {} {how}", facts.agent)));
        let panics = facts.errors.get("panic");
        reasons.extend(
            panics.map(|n| format!("{} of agent {} panicked", quantity(n, "worker"), facts.agent)),
        );
    }
    (!reasons.is_empty()).then(|| reasons.join("; "))
}
