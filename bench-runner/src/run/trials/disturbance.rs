//! Decides whether a trial that ran beside others has shown what it would have shown alone.

use history::trial::TrialFacts;
use history::verdict::{Verdict, ViolationKind};
use plan::Cell;
use results::cause::host;
use results::check::trial_result::{TrialMetrics, TrialResult};

use crate::planning::overlap::Overlap;

/// Without a fault, the threads of a request may wait for a CPU for this share of its median time. Near
/// its capacity, a lock reacts to every delay within its holds.
const WAIT_SHARE_MAX: f64 = 0.1;
/// With a fault, which delays requests far longer, no thread may wait for more than this share of the
/// time.
const LONGEST_WAIT_MAX: f64 = 0.2;

/// Whether the other trials may have changed the `result` of one of `cell`, which has this `overlap`.
pub(super) fn is_disturbed(
    overlap: Overlap,
    cell: &Cell,
    facts: &TrialFacts,
    result: &TrialResult,
) -> bool {
    let findings = || result.counted_findings(&cell.counted).filter(|it| !it.untried);
    let has_missed_fault = facts.injections.iter().any(|it| it.missed.is_some());
    let is_violated = findings().any(|it| it.count > 0);
    let has_stalled = !facts.host.standstills.is_empty();

    match overlap {
        Overlap::Never => false,
        // A busy host can hide a violation, but no repetition undoes one.
        Overlap::Verdict => {
            let mut exclusion = findings().filter(|it| it.kind == ViolationKind::MutualExclusion);
            let is_unknown = exclusion.any(|it| it.verdict == Verdict::Unknown);
            !is_violated && (has_missed_fault || is_unknown || result.partial.is_some())
        }
        Overlap::Timed if is_violated && cell.faults.is_empty() => false,
        Overlap::Timed => {
            has_missed_fault
                || has_stalled
                || result.partial.is_some()
                || host::may_be_blamed(&result.figures)
                || has_waited(cell, &result.figures)
        }
    }
}

/// Whether the threads of a trial of `cell` waited for a CPU noticeably, or may have.
fn has_waited(cell: &Cell, metrics: &TrialMetrics) -> bool {
    let Some(evidence) = metrics.time_account.as_deref().map(|it| &it.evidence) else {
        return true;
    };
    let Some(wait) = evidence.cpu_wait else { return true };
    if !cell.faults.is_empty() {
        return wait.longest > LONGEST_WAIT_MAX;
    }

    let each_us = wait.threads * 1e6 / evidence.served_per_second.max(1.0);
    let median_us = metrics.latencies.get("hold.granted").and_then(|it| it.p50);
    median_us.is_none_or(|median_us| each_us > WAIT_SHARE_MAX * median_us)
}
