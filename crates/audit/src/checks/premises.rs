//! The tests of the preconditions.

use std::time::Duration;

use agents::agent::directed::protocol::Answer;
use results::audit::impact::Trigger;
use results::audit::property_id::PropertyId;
use text::audit::Code;
use tokio::time::sleep;

use crate::checks::acquire::{long_wait, waits};
use crate::checks::check::{Premise, Script};
use crate::checks::exclusion::{processes, threads};
use crate::checks::measuring::takes_its_lease;
use crate::checks::quorum::majority_suffices;
use crate::checks::release::{checks_owner, frees};
use crate::checks::renewal::long_hold;
use crate::checks::steps::{ends_within, hands_over};
use crate::rig::Rig;
use crate::rig::actor::SETTLE;
use crate::rig::ask::{Ask, Expiry};
use crate::rig::stop::{Checked, Harm, Stop};

/// How much longer than requested a lease may last for the checks to wait for it.
const LEASE_EXCESS_MAX: Duration = Duration::from_secs(10);

impl Premise {
    /// What everything else relies on.
    pub(crate) const BASIC: [Self; 4] =
        [Self::ExcludesProcesses, Self::ReleaseFrees, Self::TakesItsLease, Self::DenialEnds];

    /// The property that it is a part of, and its script.
    pub(crate) fn test(self) -> (PropertyId, Script) {
        match self {
            Self::ExcludesProcesses => {
                (PropertyId::ExclusionProcesses, |rig| Box::pin(processes(rig)))
            }
            Self::ReleaseFrees => (PropertyId::ReleaseFrees, |rig| Box::pin(frees(rig))),
            Self::TakesItsLease => (PropertyId::LeaseLasts, |rig| Box::pin(takes_its_lease(rig))),
            Self::DenialEnds => (PropertyId::AcquireNoHold, |rig| Box::pin(denial_ends(rig))),
            Self::ExcludesThreads => (PropertyId::ExclusionThreads, |rig| Box::pin(threads(rig))),
            Self::DenialIsHarmless => {
                (PropertyId::AcquireDenied, |rig| Box::pin(denial_is_harmless(rig)))
            }
            Self::LeaseEnds => (PropertyId::LeaseEnds, |rig| Box::pin(lease_ends(rig))),
            Self::ChecksOwner => (PropertyId::ReleaseLate, |rig| Box::pin(checks_owner(rig))),
            Self::HandsOver => (PropertyId::AcquireHandoff, |rig| Box::pin(waiter_acquires(rig))),
            Self::MajoritySuffices => {
                (PropertyId::QuorumMinority, |rig| Box::pin(majority_suffices(rig)))
            }
            Self::Renews => (PropertyId::RenewalContinues, |rig| Box::pin(long_hold(rig))),
            Self::GivesUp => (PropertyId::AcquireTimeout, |rig| Box::pin(waiter_gives_up(rig))),
        }
    }

    /// The plainest use of `property`, if a failure of that would show in its cases too. It takes
    /// long, so a case waits for it only after a defect.
    pub(crate) const fn plainest_use(property: PropertyId) -> Option<Self> {
        match property {
            PropertyId::RenewalContinues => Some(Self::Renews),
            PropertyId::AcquireTimeout => Some(Self::GivesUp),
            _ => None,
        }
    }
}

async fn denial_is_harmless(rig: &Rig<'_>) -> Checked {
    let [a, b, c] = rig.case(Trigger::NoFault, Code::HeldBy.with(["A"])).await?;
    let hold = a.take(Ask::LONG).await?;
    b.is_denied(&hold).await?;
    c.is_denied(&hold).await
}

async fn denial_ends(rig: &Rig<'_>) -> Checked {
    let what = vec![Code::HeldBy.with(["B"]), Code::Tried.into()];
    let [a, b, c] = rig.case_with(Trigger::NoFault, what, &[]).await?;
    b.take(Ask::LONG).await?;
    // Other checks judge any other answer, and what a denial leaves in a queue.
    if a.acquire(Ask::LONG).await?.answer != Answer::Denied {
        return Ok(());
    }

    sleep(SETTLE).await;
    let released = b.give_up().await?.called;
    sleep(2 * SETTLE).await;
    if rig.journal.requests("A", released).is_empty() {
        return Ok(());
    }
    c.finds_free(Code::HeldAfterTimeout).await.map(drop)
}

async fn waiter_acquires(rig: &Rig<'_>) -> Checked {
    let [a, b] = rig.case(Trigger::NoFault, Code::WaitedForRelease.with(["B"])).await?;
    hands_over(&b, &a).await
}

async fn waiter_gives_up(rig: &Rig<'_>) -> Checked {
    if rig.subject.has_given_up.get() {
        return Ok(());
    }
    waits(rig, long_wait()).await.map(drop)
}

/// Expects a lease to end. If it does so late, later checks wait for that much longer.
async fn lease_ends(rig: &Rig<'_>) -> Checked {
    if rig.subject.expiry != Expiry::Lease {
        return Ok(());
    }
    let [a, b] = rig.case(Trigger::Crash, Code::NotReleased).await?;
    let lease = rig.short();
    let hold = a.take(Ask::lease(lease)).await?;
    if ends_within(&hold, lease, Duration::ZERO, &b).await.is_ok() {
        return Ok(());
    }

    // A stall of the machine can only help `B`, so a denial needs no repetition.
    let polled = b.poll(Ask::LONG, hold.returned + lease + LEASE_EXCESS_MAX).await?;
    let next = polled.map_err(|reply| Stop {
        timed: reply.answer != Answer::Denied,
        ..b.unserved(&reply, Harm::Blocked, Code::BlockedByCrash)
    })?;
    rig.subject.lease_excess.set(next.returned.since(hold.returned + lease).min(LEASE_EXCESS_MAX));
    Ok(())
}
