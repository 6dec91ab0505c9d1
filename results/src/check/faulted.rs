//! Adjusts the findings of a trial with faults. A `valid` verdict needs opportunities for a
//! violation. Without faults these are contended acquisitions. With faults they are the injections
//! that tested the lock, because another client sent an acquire while it could have been granted
//! twice.

use std::collections::HashSet;

use itertools::Itertools as _;

use crate::analysis::checker::History;
use crate::check::advice;
use crate::check::attribution;
use crate::check::opportunity;
use crate::check::trial_result::TrialMetrics;
use crate::history::event::Nanos;
use crate::history::injection::{Injection, unconfirmed_reason};
use crate::history::trial::TrialFacts;
use crate::history::verdict::{Finding, Promise, Verdict};
use crate::metrics::trial_series::FaultOutcome;
use crate::text::message::text;

/// Counts the injections that were opportunities for a violation, and those that caused one. A
/// finding cannot be `valid` if there was no opportunity, if a fault of a sequence had none, or if
/// an injection is unconfirmed. The first `counted` findings decide the verdict.
pub(super) fn apply(
    facts: &TrialFacts,
    history: &History,
    metrics: &mut TrialMetrics,
    findings: &mut [Finding],
    counted: usize,
) {
    let Some(injections) = &mut metrics.injections else { return };
    let (counted, others) = findings.split_at(counted);
    let sequential = attribution::are_sequential(&history.injections);
    let violated =
        sequential.then(|| attribution::violated(&history.injections, counted)).flatten();
    metrics.violated_injections = violated.as_ref().map(|it| it.len() as u64);
    if let Some(activity) = &mut metrics.activity {
        activity.by_fault =
            violated.map(|it| by_fault(&history.injections, &it)).unwrap_or_default();
        activity.sequential =
            sequential && !history.injections.iter().map(|it| &it.fault).all_equal();
    }
    // Overlaps are included even if they do not count towards the verdict, because they test the
    // resource-side protection, such as fencing.
    let relevant = counted.iter().filter(|it| it.kind.promise() == Promise::Safety);
    let relevant = relevant.chain(others.iter().filter(|it| it.kind.is_overlap()));
    let violations = relevant.flat_map(|it| &it.instants).copied().sorted().collect_vec();
    let tested = opportunity::tested(history, unrecorded_lease(facts), &violations, sequential);
    injections.hit = tested.len() as u64;

    let doubt = unconfirmed_reason(&history.injections).or_else(|| {
        if tested.is_empty() && history.http_trial().is_some() {
            Some(text!("sale-fault-untested"))
        } else if tested.is_empty() {
            Some(advice::untested(&history.injections, injections.locks, facts.window_end))
        } else {
            let untested = untested_fault(&history.injections, &tested);
            untested.filter(|_| sequential).map(advice::untested_in_sequence)
        }
    });
    let rejected = metrics.impact.is_some_and(|it| it.refused > 0);
    for finding in findings {
        if finding.kind.promise() == Promise::Safety {
            finding.exposures = injections.hit.max(u64::from(finding.count > 0));
            // A lock that rejected all requests during a fault was tested, even if no hold was
            // contended.
            if rejected && finding.lacks_contention() {
                (finding.verdict, finding.reason) = (Verdict::Valid, None);
            }
        }
        if let Some(why) = &doubt {
            finding.cast_doubt(why);
        }
    }
}

/// The outcome of each fault, if the trial had different ones.
fn by_fault(injections: &[Injection], violated: &[&Injection]) -> Vec<FaultOutcome> {
    let faults = injections.iter().map(|it| &it.fault).unique().collect_vec();
    let outcome = |fault: &&String| FaultOutcome {
        fault: (*fault).clone(),
        proved: injections.iter().filter(|it| it.fault == **fault && it.is_confirmed()).count()
            as u64,
        violated: violated.iter().filter(|it| it.fault == **fault).count() as u64,
    };
    faults.iter().filter(|_| faults.len() > 1).map(outcome).collect()
}

/// An injection of a fault that never tested the lock. If it ran in sequence with others, their
/// opportunities say nothing about it.
fn untested_fault<'a>(injections: &'a [Injection], tested: &[&Injection]) -> Option<&'a Injection> {
    let tested: HashSet<_> = tested.iter().map(|it| &it.fault).collect();
    injections.iter().find(|it| !tested.contains(&it.fault))
}

/// The session timeout, or else the duration of a renewed lease. The history records the expiry of
/// neither.
fn unrecorded_lease(facts: &TrialFacts) -> Option<Nanos> {
    let session = facts.agents.iter().find_map(|agent| agent.session_timeout);
    session.map(|it| it.granted_us.saturating_mul(1_000)).or(facts.renewed_lease_ns)
}
