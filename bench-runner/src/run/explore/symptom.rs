//! The violations that are defects: those that no correct lock shows under the explored faults.
//!
//! A holder that runs past its lease, and a reply that arrives after it, are inherent. So are the
//! data anomalies that follow from them.

use history::injection::property::Property;
use history::verdict::{Finding, ViolationKind as Kind};
use results::check::trial_result::TrialResult;
use servers::backends::capability::Capability;

use crate::run::explore::candidate::Candidate;
use crate::run::explore::space::Space;

/// A kind of violation that shows a defect of the lock.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Symptom {
    SurplusPermits,
    NonOwnerRelease,
    DoubleGrant,
    FalseRelease,
    Token,
    Leak,
    PhantomHold,
    LostPermits,
}

/// The symptoms that one defect often causes together. Only one of each group is reported: the
/// first that a schedule shows.
pub(super) const GROUPS: [&[Symptom]; 3] = {
    use Symptom as S;
    [
        &[S::SurplusPermits, S::NonOwnerRelease, S::DoubleGrant, S::FalseRelease],
        &[S::Token],
        &[S::Leak, S::PhantomHold, S::LostPermits],
    ]
};

impl Symptom {
    /// Its kind of violation; `None` if it is an overlap of any kind.
    const fn kind(self) -> Option<Kind> {
        Some(match self {
            Self::DoubleGrant => return None,
            Self::SurplusPermits | Self::LostPermits => Kind::PermitOverIssue,
            Self::NonOwnerRelease => Kind::NonOwnerRelease,
            Self::FalseRelease => Kind::FalseRelease,
            Self::Token => Kind::TokenNotMonotonic,
            Self::Leak => Kind::Leak,
            Self::PhantomHold => Kind::PhantomHold,
        })
    }

    /// The gate metric that counts it.
    pub(super) fn metric(self) -> &'static str {
        self.kind().map_or("double-grants", Kind::name)
    }

    /// The requirement that it violates.
    pub(super) fn demand(self) -> &'static str {
        self.kind().map_or("A lock must not be granted against a valid lease", Kind::requirement)
    }

    /// Whether it rests on a time limit, which a stall of the machine can exceed.
    pub(super) const fn is_timed(self) -> bool {
        matches!(self, Self::Leak | Self::PhantomHold | Self::LostPermits)
    }

    /// Whether it would be a defect of the lock of `space` under `candidate`.
    pub(super) fn counts_for(self, space: &Space, candidate: &Candidate) -> bool {
        let mut faults = candidate.injections.iter().map(|it| it.fault);
        let inherent = match self {
            // A delayed acquire can take the key long after its fault has ended.
            Self::PhantomHold => faults.any(|it| Property::DelaysReplies.holds_for(it)),
            // A request that a node receives late can give a client a key there again, which its
            // release then rightly removes.
            Self::NonOwnerRelease | Self::FalseRelease => space.has(Capability::Voting),
            // Such a session ends with its connection, whatever the lease.
            Self::DoubleGrant => space.has(Capability::Sessions) && !space.has(Capability::Durable),
            _ => false,
        };
        !inherent && self.kind().is_none_or(|it| space.cell.counted.contains(&it))
    }

    /// Whether the trial with this `result` shows the symptom.
    pub(super) fn is_in(self, result: &TrialResult) -> bool {
        let metrics = &result.figures;
        let mut findings = result.findings.iter();
        let is_of_kind = |it: &&Finding| Some(it.kind) == self.kind();
        match self {
            Self::DoubleGrant => {
                metrics.impact.is_some_and(|it| it.double_grants.count > 0)
                    || findings.any(|it| it.within_lease > 0)
            }
            Self::SurplusPermits => metrics.business.permits.and_then(|it| it.surplus) > Some(0),
            // Only a violation in the final count has no events as evidence.
            Self::LostPermits => {
                metrics.business.permits.and_then(|it| it.lost) > Some(0)
                    && findings
                        .filter(is_of_kind)
                        .flat_map(|it| &it.violations)
                        .any(|it| it.evidence.is_empty())
            }
            _ => findings.filter(is_of_kind).any(|it| it.count > 0),
        }
    }
}
