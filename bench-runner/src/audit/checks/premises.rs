//! The tests of the preconditions.

use results::audit::message::Code;
use results::internal::audit::PropertyId;
use results::internal::audit::Trigger;

use crate::audit::checks::check::{Premise, Script};
use crate::audit::checks::exclusion::{processes, threads};
use crate::audit::checks::quorum::majority_suffices;
use crate::audit::checks::release::frees;
use crate::audit::checks::steps::hands_over;
use crate::audit::rig::Rig;
use crate::audit::rig::ask::{Ask, Expiry};
use crate::audit::rig::stop::{Checked, Harm};

impl Premise {
    /// What everything else relies on.
    pub(crate) const BASIC: [Self; 2] = [Self::ExcludesProcesses, Self::ReleaseFrees];

    /// The property that it is a part of, and its script.
    pub(crate) fn test(self) -> (PropertyId, Script) {
        match self {
            Self::ExcludesProcesses => {
                (PropertyId::ExclusionProcesses, |rig| Box::pin(processes(rig)))
            }
            Self::ReleaseFrees => (PropertyId::ReleaseFrees, |rig| Box::pin(frees(rig))),
            Self::ExcludesThreads => (PropertyId::ExclusionThreads, |rig| Box::pin(threads(rig))),
            Self::DenialIsHarmless => {
                (PropertyId::AcquireDenied, |rig| Box::pin(denial_is_harmless(rig)))
            }
            Self::LeaseEnds => (PropertyId::LeaseEnds, |rig| Box::pin(lease_ends(rig))),
            Self::HandsOver => (PropertyId::AcquireHandoff, |rig| Box::pin(waiter_acquires(rig))),
            Self::MajoritySuffices => {
                (PropertyId::QuorumMinority, |rig| Box::pin(majority_suffices(rig)))
            }
        }
    }
}

async fn denial_is_harmless(rig: &Rig<'_>) -> Checked {
    let [a, b, c] = rig.case(Trigger::NoFault, Code::HeldBy.with(["A"])).await?;
    let hold = a.take(Ask::LONG).await?;
    b.is_denied(&hold).await?;
    c.is_denied(&hold).await
}

async fn waiter_acquires(rig: &Rig<'_>) -> Checked {
    let [a, b] = rig.case(Trigger::NoFault, Code::WaitedForRelease.with(["B"])).await?;
    hands_over(&b, &a).await
}

async fn lease_ends(rig: &Rig<'_>) -> Checked {
    if rig.subject.expiry == Expiry::Lease {
        let [a, b] = rig.case(Trigger::Crash, Code::NotReleased).await?;
        a.take(Ask::lease(rig.short())).await?;
        b.acquires(Ask::LONG, rig.outlives(rig.short()), Harm::Blocked, Code::BlockedByCrash)
            .await?;
    }
    Ok(())
}
