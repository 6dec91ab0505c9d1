//! Cross-checks of a trial's records. A failure is a bug in lockbench.

use crate::analysis::checker::History;
use crate::analysis::tally::{Named, epsilon};
use crate::history::event::{Outcome, StepOutcome};
use crate::history::operation::Operation;
use crate::history::trial::{AgentFacts, TrialFacts};

/// Whether an operation claims a success that it cannot have had.
pub(super) fn is_contradiction(operation: &Operation) -> bool {
    let asked = operation.acquire_call != 0;
    let got = operation.acquired == StepOutcome::Ok || operation.did_without();
    asked && operation.outcome == Outcome::Granted && !got
}

pub(super) fn false_grants(count: u64) -> Option<String> {
    (count > 0).then(|| {
        format!("{count} operations ended as granted although their acquire did not succeed")
    })
}

/// Every agent ended well and tells how many operations it finished: then the histories must hold just as many.
pub(super) fn imbalance(facts: &TrialFacts, history: &History, recorded: u64) -> Option<String> {
    if history.cut || facts.agents.iter().any(AgentFacts::gone) {
        return None;
    }
    let told = facts.agents.iter().map(|agent| agent.finished);
    let told = told.reduce(|sum, finished| Some(sum?.saturating_add(finished?))).flatten()?;
    (told != recorded).then(|| {
        format!("agents finished {told} operations, but their histories contain {recorded}")
    })
}

/// Whom the register saw and the histories do not know. Of a trial with faults, or without all its histories, nobody can
/// tell.
pub(super) fn strangers(history: &History) -> Option<String> {
    if history.cut || !history.injections.is_empty() {
        return None;
    }
    let (count, first) = history
        .encounters
        .unexplained(&history.holds, epsilon(history).saturating_add(history.clocks.widest))?;
    Some(format!(
        "the resource saw concurrent access during {count} operations that the histories show as exclusive, starting with {}",
        Named(first)
    ))
}
