//! Cross-checks of a trial's records. A failure is a bug in lockbench.

use history::event::{Outcome, StepOutcome};
use history::operation::Operation;
use history::trial::{AgentFacts, TrialFacts};
use text::message::text;

use crate::analysis::checker::History;
use crate::analysis::tally::{epsilon, named};

/// Whether an operation is recorded as granted although its acquire did not succeed.
pub(super) fn is_contradiction(operation: &Operation) -> bool {
    let asked = operation.acquire_call != 0;
    let got = operation.acquired == StepOutcome::Ok || operation.continued_without_lock();
    asked && operation.outcome == Outcome::Granted && !got
}

/// Describes `count` operations for which [`is_contradiction`] holds, unless there are none.
pub(super) fn false_grants(count: u64) -> Option<String> {
    (count > 0).then(|| text!("history-false-grants", count))
}

/// Describes a mismatch between the number of operations that the agents report as finished and the
/// number `recorded` in their histories. Checked only if every agent exited normally and reported a
/// count.
pub(super) fn imbalance(facts: &TrialFacts, history: &History, recorded: u64) -> Option<String> {
    if history.cut || facts.agents.iter().any(AgentFacts::gone) {
        return None;
    }

    let reported = facts.agents.iter().map(|agent| agent.finished);
    let reported =
        reported.reduce(|sum, finished| Some(sum?.saturating_add(finished?))).flatten()?;
    (reported != recorded)
        .then(|| text!("history-imbalance", count = reported, count_recorded = recorded))
}

/// Describes concurrent accesses that the resource recorded but the histories cannot explain. Not
/// checked if the trial has faults or incomplete histories.
pub(super) fn unexplained_accesses(history: &History) -> Option<String> {
    if history.cut || !history.injections.is_empty() {
        return None;
    }

    let (count, first) = history
        .encounters
        .unexplained(history.holds(), epsilon(history).saturating_add(history.clocks.widest))?;
    Some(text!("history-unexplained-access", count, what = named(first)))
}
