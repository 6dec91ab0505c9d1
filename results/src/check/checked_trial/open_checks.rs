//! `open-checks.json`: the open kinds to check in a trial, for which `trial.json` has no field.

use std::collections::BTreeMap;
use std::path::Path;

use serde::de::Error as _;
use serde_json::Value;

use super::{CheckError, TrialFacts, TrialMetrics, hosts, read_optional};
use crate::analysis::checker::History;
use crate::analysis::tally::Tally;
use crate::checkers::open::OPEN_CHECKERS;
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
    directory: &Path,
    facts: &TrialFacts,
    history: &History,
) -> Result<(Vec<OpenKind>, Vec<Finding>), CheckError> {
    let path = directory.join(OPEN_CHECKS_FILE);
    let checks: OpenChecks = read_optional(path.clone())?.unwrap_or_default();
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
    let found: serde_json::Result<_> = checks.iter().map(run).collect();
    found.map_err(|source| CheckError::Malformed { path, source })
}

/// Moves the findings of `kinds`, which are the first of `findings`, to their place in the result.
pub(super) fn set_apart(
    kinds: Vec<OpenKind>,
    findings: &mut Vec<Finding>,
    figures: &mut TrialMetrics,
) {
    for (finding, kind) in findings.drain(..kinds.len()).zip(kinds) {
        figures.activity.get_or_insert_default().open_findings.push(OpenFinding { kind, finding });
    }
}
