//! Infers the consequence and the trigger of a finding from its sentences.
//!
//! A check states both itself, so its new sentences need no entry here. This serves runs that saved
//! neither, and `Finding::new`. The findings of a load and of an exploration come from there, and
//! are rated by the names of their violations.

use history::verdict::ViolationKind as Violation;
use text::audit::{Code, Message};

use crate::audit::impact::{Consequence, Trigger};
use crate::audit::property_id::PropertyId;

/// The sentences that show two holders or damaged data.
const UNSAFE: &[Code] = &[
    Code::Overlap,
    Code::PermitsExceeded,
    Code::GrantedAnyway,
    Code::GrantedHeldKey,
    Code::RenewedLockLost,
    Code::SecondKeyLost,
    Code::TokenNotHigher,
    Code::Unbalanced,
    Code::LimitsNoMore,
    Code::CounterExpiresEarly,
    Code::QuotaNotShared,
    Code::StaleUntilTtl,
    Code::StaleWithoutTtl,
];

/// The sentences that show a wait which no lease ends.
const BLOCKED: &[Code] = &[
    Code::LeaseOutlasted,
    Code::BlockedByCrash,
    Code::BlockedBySilence,
    Code::BlockedWhileConnected,
    Code::RenewedForEver,
    Code::Retaken,
    Code::SleptOn,
    Code::StuckAfterError,
    Code::DeniedAlone,
    Code::FreeKeyDenied,
    Code::DriverExited,
    Code::ItemStuck,
    Code::ItemBlocked,
    Code::InstanceStuck,
    Code::LockWithoutTtl,
    Code::UnitsUnsold,
    Code::BuyerLockedOut,
    Code::StoresNoOrder,
    Code::StaysLimited,
    Code::NotRebuilt,
    Code::CounterWithoutTtl,
    Code::CounterExpiresLate,
    Code::QuotaShared,
];

/// The sentences that show a lock which stays taken without a holder, unless
/// [`Code::UntilLeaseEnds`] follows.
const STAYS_TAKEN: &[Code] = &[
    Code::NotFree,
    Code::LeftBehind,
    Code::HeldAfterTimeout,
    Code::HeldAfterRelease,
    Code::BlockedByItself,
    Code::DeniedThroughout,
    Code::NodesStayLocked,
    Code::PermitDenied,
];

/// The sentences whose first or second value is the name of a violation.
const VIOLATED: &[Code] =
    &[Code::Violated, Code::LoadViolated, Code::ExploreReduced, Code::ExploreWithoutFault];

/// The sentences that describe each trigger. The first that matches decides.
#[rustfmt::skip]
const SITUATIONS: &[(Trigger, &[Code])] = &[
    (Trigger::NoFault, &[Code::OneAfterAnother, Code::ExploreWithoutFault]),
    (Trigger::Faults, &[Code::ExploreReduced]),
    (Trigger::Coincidence, &[Code::RequestStranded, Code::CleanUpLate]),
    (Trigger::Failover, &[
        Code::AfterScriptFlush, Code::AfterRestart, Code::HeldThroughRestart, Code::HeldThroughElection,
        Code::AcquiredBeforeFailover, Code::AcquiredAfterReplicasReturned, Code::KeyLost,
        Code::EvictedBeforeRelease, Code::EvictedBeforeRenewal,
    ]),
    (Trigger::ClockStep, &[Code::ClockAhead, Code::ClockBehind, Code::SteppedAhead, Code::SteppedBack]),
    (Trigger::Crash, &[
        Code::CrashInAcquire, Code::CrashInHold, Code::CrashInRelease, Code::CrashInQueue,
        Code::CrashAfterRenewals, Code::WentSilent, Code::NotReleased, Code::ExpiresWhileWaiting,
    ]),
    (Trigger::FailedRequest, &[
        Code::RequestReset, Code::ReplyReset, Code::ReplyClosed, Code::RequestRefused, Code::ReplyOutage,
        Code::ReleaseReplyLost, Code::ReleaseWithoutServers, Code::ReleaseRejected,
        Code::ServersRefuse, Code::HalfReachable, Code::BareMajority, Code::MajorityHeld, Code::MinorityWon,
        Code::MinorityDown, Code::OneReplyLost, Code::ConnectionsReset, Code::DelayedRollback,
    ]),
    (Trigger::SlowRequest, &[
        Code::RequestLate, Code::ReplyLate, Code::NodeStalled, Code::LateRelease, Code::LateClose,
        Code::ReleaseAfterSuccessor, Code::HolderPauses, Code::ReplyAfterLease, Code::ServersSilent,
        Code::MinoritySilent, Code::SlowerThanLease, Code::DelayedRenewal, Code::RenewalOfFreeKey,
        Code::RenewedAfterLoss, Code::DeniedWithoutReplicas, Code::AcquiredWithoutReplicas, Code::JustExpired,
        Code::ShorterLeaseBeside, Code::LateForPermit,
    ]),
];

impl Consequence {
    /// The worst consequence that the `messages` of a defect in `property` show.
    pub(super) fn of(property: &str, messages: &[Message]) -> Self {
        let has = |code| messages.iter().any(|message| message.code == code);
        let needs_service = PropertyId::named(property).is_some_and(PropertyId::needs_service);

        let of_message = |message: &Message| match message.code {
            // The second rebuild follows the first, so the lock has held.
            Code::Violated if has(Code::NoSecondLook) => Self::Contract,
            code if VIOLATED.contains(&code) => {
                // `LoadViolated` has the number of violations before their name.
                let name = match code {
                    Code::LoadViolated => message.values.get(1),
                    _ => message.values.first(),
                };
                name.map_or(Self::Unsafe, |name| Self::of_violation(name))
            }
            code if UNSAFE.contains(&code) => Self::Unsafe,
            code if BLOCKED.contains(&code) => Self::Blocked,
            code if STAYS_TAKEN.contains(&code) && !has(Code::UntilLeaseEnds) => Self::Blocked,
            Code::CallFailed | Code::NoAnswer if needs_service => Self::Blocked,
            _ => Self::Contract,
        };
        messages.iter().map(of_message).max().unwrap_or(Self::Contract)
    }

    /// The consequence of the violation `name`. One that this version does not know counts as the
    /// worst.
    fn of_violation(name: &str) -> Self {
        let is = |kinds: &[Violation]| kinds.iter().any(|kind| kind.name() == name);
        if name == "lock-out"
            || is(&[Violation::Leak, Violation::Starvation, Violation::LostWakeUp])
        {
            Self::Blocked
        } else if is(&[Violation::FifoInversion, Violation::FalseRelease, Violation::PhantomHold]) {
            Self::Contract
        } else {
            Self::Unsafe
        }
    }
}

impl Trigger {
    /// The trigger that the `messages` of a defect in `property` describe.
    pub(super) fn of(property: &str, messages: &[Message]) -> Self {
        let is_said = |codes: &[Code]| messages.iter().any(|message| codes.contains(&message.code));
        match SITUATIONS.iter().find(|(_, codes)| is_said(codes)) {
            Some((trigger, _)) => *trigger,
            // Each property of an application has one kind of fault.
            None => PropertyId::named(property).map_or(Self::NoFault, Self::of_application),
        }
    }

    const fn of_application(property: PropertyId) -> Self {
        match property {
            PropertyId::HolderSlow
            | PropertyId::HolderOverrun
            | PropertyId::LockServerSlow
            | PropertyId::CacheOverrun
            | PropertyId::CacheLateWrite => Self::SlowRequest,
            PropertyId::HolderLostCommit
            | PropertyId::LockServerDown
            | PropertyId::LimiterServerDown => Self::FailedRequest,
            PropertyId::HolderCrash | PropertyId::LimiterCrash | PropertyId::CacheCrash => {
                Self::Crash
            }
            PropertyId::LockServerFailover => Self::Failover,
            _ => Self::NoFault,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_worst_sentence_gives_the_consequence() {
        use Consequence::{Blocked, Contract, Unsafe};
        let load = |kind| Code::LoadViolated.with(["7", kind]);
        let violated = |kind| Code::Violated.with([kind, "details"]);
        for (property, messages, expected) in [
            ("lease.clock", vec![Code::LeftBehind.into()], Blocked),
            ("lease.clock", vec![Code::LeftBehind.into(), Code::UntilLeaseEnds.into()], Contract),
            ("lease.clock", vec![Code::SteppedBack.into(), Code::Overlap.into()], Unsafe),
            ("release.truthful", vec![Code::FalselyNotHeld.into()], Contract),
            ("acquire.timeout", vec![Code::NoAnswer.into()], Contract),
            ("quorum.minority", vec![Code::NoAnswer.into()], Blocked),
            ("exclusion.load", vec![load("leak")], Blocked),
            ("exclusion.load", vec![load("leak"), load("mutual-exclusion")], Unsafe),
            ("explore.faults", vec![Code::ExploreReduced.with(["double-grants", "leak"])], Unsafe),
            ("holder.crash", vec![violated("lost-order"), Code::InstanceStuck.into()], Unsafe),
            ("limiter.quota", vec![Code::CounterExpiresEarly.into()], Unsafe),
            ("limiter.quota", vec![Code::QuotaNotShared.into()], Unsafe),
            ("cache.update", vec![Code::StaleUntilTtl.into()], Unsafe),
            ("limiter.crash", vec![Code::CounterWithoutTtl.into()], Blocked),
            ("limiter.refill", vec![Code::CounterExpiresLate.into()], Blocked),
            ("limiter.new-user", vec![Code::QuotaShared.into()], Blocked),
            ("limiter.refill", vec![violated(crate::http::limiter::shortfall::LOCK_OUT)], Blocked),
        ] {
            assert_eq!(Consequence::of(property, &messages), expected, "{messages:?}");
        }
    }

    #[test]
    fn the_rarest_event_of_a_case_is_its_trigger() {
        for (property, codes, expected) in [
            ("exclusion.race", &[Code::RequestOvertaken][..], Trigger::NoFault),
            ("release.delayed", &[Code::RequestLate], Trigger::SlowRequest),
            ("lease.clock", &[Code::LateRelease, Code::SteppedBack], Trigger::ClockStep),
            ("lease.crash", &[Code::WentSilent], Trigger::Crash),
            ("race.commit", &[Code::RivalBuysAtCommit], Trigger::NoFault),
            ("lock-server.failover", &[Code::RivalBuysAfterFailover], Trigger::Failover),
        ] {
            let messages: Vec<Message> = codes.iter().map(|code| (*code).into()).collect();
            assert_eq!(Trigger::of(property, &messages), expected, "{property}");
        }
    }
}
