//! Adjusts the findings of a trial with faults. A `valid` verdict needs opportunities for a
//! violation. Without faults these are contended acquisitions. With faults they are the injections
//! that tested the lock, because another client sent an acquire while it could have been granted
//! twice.

use std::collections::HashSet;

use history::event::{Event, Nanos};
use history::injection::{Injection, unconfirmed_reason};
use history::trial::TrialFacts;
use history::verdict::{Finding, Promise, Verdict};
use itertools::Itertools as _;
use text::message::{Message, message};

use crate::analysis::checker::History;
use crate::check::trial_result::TrialMetrics;
use crate::check::{advice, attribution, opportunity};
use crate::metrics::trial_series::FaultOutcome;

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

    // A violation can be attributed to an injection only if the injections ran one at a time.
    let sequential = attribution::are_sequential(&history.injections);
    let violated =
        if sequential { attribution::violated(&history.injections, counted) } else { None };
    metrics.violated_injections = violated.as_ref().map(|violated| violated.len() as u64);
    if let Some(activity) = &mut metrics.activity {
        activity.by_fault =
            violated.map_or_default(|violated| by_fault(&history.injections, &violated));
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

    let doubt = unconfirmed_reason(&history.injections)
        .or_else(|| untested_reason(facts, history, &tested, injections.locks, sequential));
    let rejected = metrics.impact.is_some_and(|impact| impact.refused > 0);
    // A guard that has rejected a stale holder was tested, whatever became of the other.
    let is_cut_off = metrics.turned_away == 0
        && findings.iter().any(|it| is_cut_off(it, history, facts.window_end));
    for finding in findings {
        if finding.kind.promise() == Promise::Safety {
            // A proved violation shows that there was at least one opportunity.
            finding.exposures = injections.hit.max(u64::from(finding.count > 0));

            // A lock that rejected all requests during a fault was tested, even if no hold was
            // contended.
            if rejected && finding.lacks_contention() {
                finding.verdict = Verdict::Valid;
                finding.reason = None;
            }
        }
        if let Some(why) = &doubt {
            finding.cast_doubt(why);
        }
        if is_cut_off && finding.kind.is_damage() {
            finding.cast_doubt(&message!("metric-holders-cut-off"));
        }
    }
}

/// Whether `finding` has overlaps, and the end of the trial cancelled a holder of each. The data then
/// does not show what two holders do to it.
fn is_cut_off(finding: &Finding, history: &History, window_end: Nanos) -> bool {
    let is_cancelled = |event: &Event| event.at >= window_end && history.interrupted(event.op);
    finding.kind.is_overlap()
        && !finding.violations.is_empty()
        && finding.violations.iter().all(|overlap| overlap.evidence.iter().any(is_cancelled))
}

/// The reason for `unknown` if no injection `tested` the lock, or if one fault of a sequence never
/// did. `locks` is the number of held locks that the injections affected.
fn untested_reason(
    facts: &TrialFacts,
    history: &History,
    tested: &[&Injection],
    locks: u64,
    sequential: bool,
) -> Option<Message> {
    if tested.is_empty() && history.http_trial.is_some() {
        Some(message!("sale-fault-untested"))
    } else if tested.is_empty() {
        Some(advice::untested(&history.injections, locks, facts.window_end))
    } else if sequential {
        untested_fault(&history.injections, tested).map(advice::untested_in_sequence)
    } else {
        None
    }
}

/// The outcome of each fault, if the trial had different ones.
fn by_fault(injections: &[Injection], violated: &[&Injection]) -> Vec<FaultOutcome> {
    let faults = injections.iter().map(|it| &it.fault).unique().collect_vec();
    if faults.len() <= 1 {
        return Vec::new();
    }

    let outcome = |fault: &String| {
        let proved = injections.iter().filter(|it| it.fault == *fault && it.is_confirmed());
        let violated = violated.iter().filter(|it| it.fault == *fault);
        FaultOutcome {
            fault: fault.clone(),
            proved: proved.count() as u64,
            violated: violated.count() as u64,
        }
    };
    faults.into_iter().map(outcome).collect()
}

/// An injection of a fault that never tested the lock. If it ran in sequence with others, their
/// opportunities say nothing about it.
fn untested_fault<'a>(injections: &'a [Injection], tested: &[&Injection]) -> Option<&'a Injection> {
    let tested: HashSet<_> = tested.iter().map(|it| &it.fault).collect();
    injections.iter().find(|it| !tested.contains(&it.fault))
}

/// The session timeout, or else the duration of a renewed lease. The history records the expiry of
/// neither.
pub(super) fn unrecorded_lease(facts: &TrialFacts) -> Option<Nanos> {
    let session = facts.agents.iter().find_map(|agent| agent.session_timeout);
    session.map(|it| it.granted_us.saturating_mul(1_000)).or(facts.renewed_lease_ns)
}
