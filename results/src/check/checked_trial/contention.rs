//! How contention, or its absence, affects the findings and metrics of a trial.

use history::event::flags;
use history::trial::TrialFacts;
use history::verdict::{Finding, Verdict};
use text::message::message;

use crate::analysis::checker::History;

/// Calls `measure` on `history` without the unsuccessful acquires of contenders. These are extra
/// clients that try a lock when a fault may have freed it, and are not part of the load.
pub(super) fn without_contenders<T>(
    history: &mut History,
    measure: impl FnOnce(&History) -> T,
) -> T {
    // Only a trial with faults has contenders.
    if history.injections.is_empty() {
        return measure(history);
    }

    let load_waits = history.waits().iter().filter(|wait| wait.flags & flags::CONTENDER == 0);
    let load_waits = load_waits.copied().collect();
    let all_waits = std::mem::replace(&mut history.arrays.waits, load_waits);

    let measured = measure(history);

    history.arrays.waits = all_waits;
    measured
}

/// Whether some `counted` findings are not `valid`, and lack of contention is the only reason.
pub(super) fn only_uncontended(facts: &TrialFacts, counted: &[Finding]) -> bool {
    let mut not_valid =
        counted.iter().filter(|it| it.verdict != Verdict::Valid && !it.untried).peekable();
    facts.injections.is_empty()
        && not_valid.peek().is_some()
        && not_valid.all(Finding::lacks_contention)
}

/// For a finding about the protected data, such as lost updates, caps the number of opportunities
/// for a violation at the number of contended holds. An uncontended write cannot corrupt data.
pub(super) fn cap_opportunities(findings: &mut [Finding], history: &History) {
    if history.http_trial.is_some() {
        return;
    }

    let contended = history.holds().iter().filter(|hold| hold.contended).count() as u64;
    for finding in findings.iter_mut().filter(|it| it.kind.is_damage()) {
        finding.exposures = finding.exposures.min(contended.max(finding.count));
        if finding.exposures == 0 {
            finding.doubt_contention(&message!("unknown-no-rival"));
        }
    }
}
