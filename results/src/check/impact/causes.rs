//! Finds the cause of each overlap of two holds: either the service granted the lock twice (a
//! double grant), or a holder kept working past its lease or session (an overrun).

use std::collections::{BTreeSet, HashMap};

use crate::analysis::checker::History;
use crate::analysis::overlaps::{self, Overlap, within_leases};
use crate::analysis::partition::is_split;
use crate::history::event::Nanos;
use crate::history::event::OpId;
use crate::history::hold::Hold;
use crate::history::injection::Injection;
use crate::history::injection::property::Property;
use crate::history::trial::TrialFacts;
use crate::history::verdict::{Finding, ViolationKind};
use crate::metrics::impact::{Impact, Overlaps};

#[derive(Clone, Copy)]
enum Cause {
    DoubleGrant,
    Overrun,
    Unknown,
}

/// Counts overlaps by cause; the other fields of the result are empty. `learned` has the time at
/// which each holder learned that it had lost its lock.
pub(super) fn count(
    facts: &TrialFacts,
    history: &History,
    findings: &[Finding],
    learned: &HashMap<OpId, Nanos>,
) -> Impact {
    let mut found: [(u64, BTreeSet<Nanos>); 3] = Default::default();
    let mut add = |cause: Cause, count: u64, at: Option<Nanos>| {
        let (sum, injections) = &mut found[cause as usize];
        *sum += count;
        injections.extend(
            history
                .injections
                .iter()
                .filter_map(Injection::effective_at)
                .filter(|begun| Some(*begun) <= at)
                .max(),
        );
    };
    overlaps::each(history, &mut |overlap| {
        add(cause(facts, history, learned, overlap), 1, Some(overlap.at));
    });
    for it in findings.iter().filter(|it| it.kind == ViolationKind::PermitOverIssue) {
        add(Cause::DoubleGrant, it.within_lease, None);
        add(Cause::Overrun, it.past_lease, None);
        add(Cause::Unknown, it.count - it.within_lease - it.past_lease, None);
    }
    // Overlapping holds can undercount double grants: a client that checks its lease stops working
    // before the server expires the lock, so the two clients may never work at the same time. The
    // `SplitGrant` finding instead counts pairs of holds that were valid on two servers at once, so
    // use its count if that is higher.
    if let Some(split) = findings.iter().find(|it| it.kind == ViolationKind::SplitGrant) {
        split.instants.iter().for_each(|at| add(Cause::DoubleGrant, 0, Some(*at)));
        let (sum, _) = &mut found[Cause::DoubleGrant as usize];
        *sum = split.count.max(*sum);
    }
    let [double_grants, overruns, unattributed] =
        found.map(|(count, injections)| Overlaps { count, injections: injections.len() as u64 });
    Impact { double_grants, overruns, unattributed, ..Impact::default() }
}

fn cause(
    facts: &TrialFacts,
    history: &History,
    learned: &HashMap<OpId, Nanos>,
    Overlap { earlier, later, .. }: Overlap<'_>,
) -> Cause {
    let both = [earlier, later];
    let unexpired = |lease: Nanos| {
        both.iter().all(|hold| {
            later.start + history.clocks.margin(earlier.op, later.op)
                < hold.request_sent().saturating_add(lease)
        })
    };
    match within_leases(history, earlier, later) {
        Some(true) => Cause::DoubleGrant,
        Some(false) => Cause::Overrun,
        // A lease expired too close to the later acquisition for the clocks to order them, but its
        // holder definitely kept working past the expiry.
        None if history.clocks.widest > 0
            && both.iter().all(|it| it.valid_until() != Nanos::MAX)
            && both.iter().any(|it| it.end() > it.valid_until()) =>
        {
            Cause::Overrun
        }
        None if facts.renewed_lease_ns.is_some_and(unexpired)
            || is_split(history, earlier, later) =>
        {
            Cause::DoubleGrant
        }
        None if both
            .iter()
            .any(|hold| could_not_renew(facts, hold, learned.get(&hold.op), later.start)) =>
        {
            Cause::Overrun
        }
        None => Cause::Unknown,
    }
}

/// Whether, before `at`, a fault ended the session of `hold`, or kept its client from renewing for
/// a whole renewal interval.
fn could_not_renew(facts: &TrialFacts, hold: &Hold, learned: Option<&Nanos>, at: Nanos) -> bool {
    let session = facts
        .agents
        .iter()
        .find_map(|agent| Some(agent.session_timeout?.granted_us.saturating_mul(1000)));
    facts.injections.iter().any(|injection| {
        let Some((from, to)) = injection
            .active_interval()
            .filter(|(from, to)| *from <= at && *to > hold.request_sent())
        else {
            return false;
        };
        let affected = match &injection.cut {
            // A partition stops renewals only for session-based locks, because an isolated Redis
            // master goes on renewing leases.
            Some(cut) => cut.isolates(hold.op) && session.is_some(),
            None => injection.workers.is_some() && injection.concerns(hold.op.worker()),
        };
        let long =
            session.or(facts.renewed_lease_ns).is_some_and(|lease| to.min(at) - from >= lease / 3);
        // No client can renew during a leader election, so a client on the majority side may
        // abandon its session too.
        let gave_up = session.is_some()
            && injection.has(Property::ForcesElection)
            && learned.is_some_and(|it| (from..at).contains(it));
        gave_up || affected && (long || injection.has(Property::EndsSessions))
    })
}
