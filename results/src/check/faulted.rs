//! Adjusts the findings of a trial with faults. In such a trial, the opportunities for a violation
//! are fault injections instead of acquisitions.

use itertools::Itertools as _;

use crate::analysis::checker::History;
use crate::analysis::tally::UNCONTENDED;
use crate::check::trial_result::TrialMetrics;
use crate::check::{advice, attribution, opportunity};
use crate::history::event::Nanos;
use crate::history::injection::unconfirmed_reason;
use crate::history::trial::TrialFacts;
use crate::history::verdict::{Finding, Promise, Verdict};

/// Counts the injections that were opportunities for a violation, and those that caused one. A
/// finding cannot be `valid` if there was no opportunity, or if an injection is unconfirmed.
pub(super) fn apply(
    facts: &TrialFacts,
    history: &History,
    metrics: &mut TrialMetrics,
    findings: &mut [Finding],
) {
    let Some(injections) = &mut metrics.injections else { return };
    let counted = |finding: &&Finding| facts.counted.contains(&finding.kind);
    metrics.violated_injections =
        attribution::violated(&history.injections, &findings.iter().filter(counted).collect_vec());
    // Overlaps are included even if they do not count towards the verdict, because they test the
    // resource-side protection, such as fencing.
    let relevant = findings
        .iter()
        .filter(|it| it.kind.is_overlap() || counted(it) && it.kind.promise() == Promise::Safety);
    let violations = relevant.flat_map(|it| &it.instants).copied().sorted().collect_vec();
    injections.hit = opportunity::count(history, unrecorded_lease(facts), &violations);

    let doubt = unconfirmed_reason(&history.injections).or_else(|| {
        (injections.hit == 0)
            .then(|| advice::untested(&history.injections, injections.locks, facts.window_end))
    });
    let rejected = metrics.impact.is_some_and(|it| it.refused > 0);
    for finding in findings {
        if finding.kind.promise() == Promise::Safety {
            finding.exposures = injections.hit.max(u64::from(finding.count > 0));
            // A lock that rejected all requests during a fault was tested, even if no hold was
            // contended.
            if rejected && finding.reason.take_if(|it| it.ends_with(UNCONTENDED)).is_some() {
                finding.verdict = Verdict::Valid;
            }
        }
        if let Some(why) = &doubt {
            finding.cast_doubt(why);
        }
    }
}

/// The session timeout, or else the duration of a renewed lease. The history records the expiry of
/// neither.
fn unrecorded_lease(facts: &TrialFacts) -> Option<Nanos> {
    let session = facts.agents.iter().find_map(|agent| agent.session_timeout);
    session.map(|it| it.granted_us.saturating_mul(1_000)).or(facts.renewed_lease_ns)
}
