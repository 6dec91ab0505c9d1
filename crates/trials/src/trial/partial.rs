//! The reasons why a trial is incomplete. They are recorded afterwards, and provisionally
//! beforehand in case lockbench is killed.

use std::path::Path;

use agents::agent::process::AgentEnd;
use agents::agent::protocol::Assignment;
use anyhow::Result;
use history::aftermath::Aftermath;
use history::trial::{AgentFacts, TrialFacts};
use results::check::checked_trial::TRIAL_FILE;
use system::json_file::write_json;
use text::message::text;

use crate::trial::aftermath;
use crate::trial::monitor::Watched;

/// The reason recorded if lockbench is killed or cannot continue during a trial.
const TRUNCATED: &str = "truncated: lockbench ended before the trial did";

/// Saves provisional files in the trial's `folder` before the load starts, so that its histories
/// can be checked if lockbench is killed: the `known` facts, with every agent marked as not having
/// reported. They are replaced when the trial ends.
pub(crate) fn foresee(folder: &Path, known: TrialFacts, assignments: &[Assignment]) -> Result<()> {
    let agents = assignments.iter().map(placeholder_facts).collect();
    let facts = TrialFacts { agents, partial: Some(TRUNCATED.to_owned()), ..known };
    // A trial counts as saved once its facts exist, so they are written last.
    aftermath::write(folder, &Aftermath::default())?;
    write_json(&folder.join(TRIAL_FILE), &facts)
}

/// Placeholder facts for the agent with `assignment`, used until it reports.
pub(super) fn placeholder_facts(assignment: &Assignment) -> AgentFacts {
    AgentFacts {
        agent: assignment.agent,
        histories: assignment.histories().collect(),
        lost: Some(text!("agent-never-reported")),
        ..AgentFacts::default()
    }
}

/// Why the `watched` trial, whose agents finished with `ends`, is incomplete; `None` if it is
/// complete. `hopeless` is the failure that ends the whole run, if any.
pub(crate) fn reasons(
    watched: &Watched,
    ends: &[AgentEnd],
    hopeless: Option<&str>,
) -> Option<String> {
    let mut reasons: Vec<String> = hopeless.map(str::to_owned).into_iter().collect();
    if watched.interrupted {
        reasons.push(text!("partial-interrupted"));
    }

    for AgentEnd { facts, .. } in ends {
        if let Some(how) = &facts.lost {
            reasons.push(text!("partial-agent-lost", count = facts.agent, what = how));
        }
        if let Some(panics) = facts.errors.get("panic") {
            reasons.push(text!(
                "partial-workers-panicked",
                count = panics,
                count_agent = facts.agent
            ));
        }
    }
    (!reasons.is_empty()).then(|| reasons.join("; "))
}
