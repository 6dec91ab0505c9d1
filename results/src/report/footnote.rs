//! What the row of a cell does not say: its breaches first, then what is open, then what is not held against it.

use crate::history::verdict::{Promise, Verdict, ViolationKind};
use crate::report::column::Lines;
use crate::report::remarks::excused;
use crate::run::CellResult;
use crate::run::finding_summary::FindingSummary;
use crate::run::wording;

/// Examples of one kind that are shown; the rest is counted.
const EXAMPLES_SHOWN: usize = 1;

/// The lines of the footnote on `cell`, none if its row says it all. `run` is what commands call the run.
pub(crate) fn footnote(run: &str, cell: &CellResult) -> Lines {
    let mut notes = proved(run, cell);
    let open = found(cell, Verdict::Unknown, true).map(|(kind, finding)| {
        (kind, finding.reason.as_deref().unwrap_or("the history cannot decide").to_owned())
    });
    for (kinds, why) in wording::by_reason(open) {
        notes.extend([format!("unknown: {kinds}"), format!("because {why}")]);
    }
    let unseen = cell.counted.iter().filter(|kind| cell.finding(**kind).is_none());
    let unseen: Vec<&str> = unseen.map(|kind| kind.name()).collect();
    if !unseen.is_empty() {
        notes.push(format!("{}: nobody looked for it", unseen.join(", ")));
    }
    let uncounted = found(cell, Verdict::Violated, false);
    let uncounted = wording::by_reason(uncounted.map(|(kind, _)| (kind, excuse(kind, cell))));
    notes.extend(uncounted.map(|(kinds, why)| format!("{kinds} seen and not counted: {why}")));
    notes.extend(excused(cell));
    notes.extend(cell.notes.iter().cloned());
    notes
}

/// The breaches that decide the verdict, and how to see the first of them.
fn proved(run: &str, cell: &CellResult) -> Lines {
    let mut notes = Vec::new();
    for (kind, finding) in found(cell, Verdict::Violated, true) {
        notes.push(format!("{}: {}", kind.name(), wording::breaches(finding)));
        let shown = finding.examples.iter().take(EXAMPLES_SHOWN);
        notes.extend(shown.map(|what| format!("e.g. {what}")));
    }
    if !notes.is_empty() {
        let violation = cell.first_violation().map_or_else(String::new, |place| {
            format!(" --trial {} --violation {}", place.trial, place.violation)
        });
        notes.push(format!("evidence: lockbench history {run} {}{violation}", cell.head.id));
    }
    notes
}

/// The kinds with this verdict that count for `cell`, or those that do not.
fn found(
    cell: &CellResult,
    verdict: Verdict,
    counted: bool,
) -> impl Iterator<Item = (ViolationKind, &FindingSummary)> {
    let found =
        cell.violations.iter().filter_map(|(kind, finding)| Some((*kind, finding.as_ref()?)));
    found.filter(move |(kind, finding)| {
        finding.verdict == verdict && cell.counted.contains(kind) == counted
    })
}

/// Why breaches of `kind` that were seen do not decide the verdict of `cell`.
fn excuse(kind: ViolationKind, cell: &CellResult) -> String {
    match kind.promise() {
        Promise::Safety => format!("with the guard {} only damage counts", cell.head.guard),
        Promise::Liveness | Promise::Hygiene => "this lock makes no such guarantee".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::sample::{finding, head};

    #[test]
    fn breaches_come_first_and_one_reason_is_said_once() {
        let kinds = [ViolationKind::Leak, ViolationKind::MutualExclusion, ViolationKind::Oversell];
        let mut cell = CellResult::empty(head("redis-lua", "closed", "none"), kinds.to_vec());
        for kind in [ViolationKind::MutualExclusion, ViolationKind::Leak] {
            cell.violations.insert(kind, Some(finding(0, 10, Verdict::Unknown)));
        }
        let broken = FindingSummary { within_lease: 0, ..finding(212, 1, Verdict::Violated) };
        cell.violations.insert(ViolationKind::Oversell, Some(broken));
        let notes = footnote("run", &cell);
        assert!(notes[0].starts_with("oversell: 212 breaches in 1 chance, "), "{notes:?}");
        let open = ["unknown: mutual-exclusion, leak", "because agent 1 was killed"];
        assert_eq!(notes[notes.len() - 2..], open);
    }
}
