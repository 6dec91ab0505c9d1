//! `open-checks.json`: the open kinds to check in a trial, for which `trial.json` has no field.

use std::collections::BTreeMap;

use serde::de::Error as _;
use serde_json::Value;

use crate::analysis::checker::History;
use crate::analysis::tally::Tally;
use crate::check::hosts;
use crate::check::trial_result::TrialMetrics;
use crate::checkers::open::OPEN_CHECKERS;
use crate::history::trial::TrialFacts;
use crate::history::verdict::Finding;
use crate::history::verdict::kind::OpenKind;
use crate::metrics::open_findings::OpenFinding;

/// The file of the checks; present only if there are any.
pub const OPEN_CHECKS_FILE: &str = "open-checks.json";

/// The parameters of each check, by the name of its kind.
type OpenChecks = BTreeMap<String, Value>;

/// The kinds of `checks`, and their findings in the same order. A kind that this build does not
/// know is an error, because skipping it could turn a violation into `valid`.
pub(super) fn run(
    checks: &OpenChecks,
    facts: &TrialFacts,
    history: &History,
) -> serde_json::Result<(Vec<OpenKind>, Vec<Finding>)> {
    let emptied = hosts::without_evidence(facts, history);
    let history = emptied.as_ref().unwrap_or(history);

    let run = |(name, parameters): (&String, &Value)| {
        let entry =
            OPEN_CHECKERS.iter().find(|entry| entry.kind.name == *name).ok_or_else(|| {
                serde_json::Error::custom(format_args!(
                    "this build cannot check `{name}`; use the lockbench version that ran the trial"
                ))
            })?;
        Ok((entry.kind.clone(), (entry.check)(Tally::new(entry.kind.like), history, parameters)?))
    };
    checks.iter().map(run).collect()
}

/// Moves the findings of `kinds`, which are the first of `findings`, to their place in the result.
pub(super) fn set_apart(
    kinds: Vec<OpenKind>,
    findings: &mut Vec<Finding>,
    metrics: &mut TrialMetrics,
) {
    for (finding, kind) in findings.drain(..kinds.len()).zip(kinds) {
        metrics.activity.get_or_insert_default().open_findings.push(OpenFinding { kind, finding });
    }
}
