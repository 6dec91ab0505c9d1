//! The property that a case blames for each broken promise.

use itertools::Itertools as _;
use results::audit::impact::Consequence;
use results::audit::property_id::PropertyId;

use crate::cases::case::{Case, Delay, Disturbance, Lease, Peer, State, Step};
use crate::rig::ask::Expiry;

/// What the call of `A` reported.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum CallResult {
    Succeeded,
    Denied,
    Failed,
}

/// Who acquired a lock that was held.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Intruder {
    A,
    Waiter,
    Newcomer,
}

/// A guarantee of a lock that a case can find broken.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Promise {
    /// A lock that is held is not acquired by another client.
    Exclusion(Intruder),
    /// The short lease that `A` acquires lasts.
    Lease,
    /// A renewed hold lasts until its release.
    Renewal,
    /// The other locks of a client stay held.
    SecondKey,
    /// A lock that no client holds can be acquired, after a call of `A` with this result.
    Freedom(CallResult),
    /// The same client can be used again.
    Reuse,
    /// A waiter acquires a lock that has become free.
    WakeUp,
    /// A call returns by its timeout.
    Timeout,
}

impl Promise {
    /// The worst consequence of breaking this promise.
    const fn worst(self) -> Consequence {
        match self {
            Self::Timeout => Consequence::Contract,
            Self::Freedom(_) | Self::WakeUp => Consequence::Blocked,
            _ => Consequence::Unsafe,
        }
    }
}

impl Case {
    /// The property that this case is run for.
    pub(crate) fn property(self) -> PropertyId {
        self.blame(self.aim())
    }

    /// Whether this case is run to show two holders. That includes the cases with an error, because
    /// a client may mistake a failed acquire for a success.
    pub(crate) fn aims_at_overlap(self) -> bool {
        self.disturbance != Disturbance::Silence
            && (self.aim().worst() == Consequence::Unsafe
                || self.disturbance.is_error() && self.waiters() == 0)
    }

    /// The promise that this case is mainly meant to test.
    fn aim(self) -> Promise {
        let late_request = self.disturbance.is_late_request();
        match (self.step, self.state) {
            _ if self.disturbance == Disturbance::Silence => Promise::Freedom(CallResult::Failed),
            (Step::Renewal, _) if late_request => Promise::Exclusion(Intruder::Newcomer),
            (_, State::SecondKey) if !self.has_renewals() => Promise::SecondKey,
            (Step::Renewal, _) | (_, State::SecondKey) => Promise::Renewal,
            (Step::Timeout, State::GivingUp(_)) => Promise::Timeout,
            (Step::Wait, _) | (_, State::Queued(_)) => Promise::WakeUp,
            (Step::Timeout, _) => Promise::Freedom(CallResult::Denied),
            _ if late_request || self.peer_holds() => Promise::Exclusion(Intruder::Newcomer),
            _ if self.disturbance.stops_requests() => Promise::Freedom(CallResult::Failed),
            _ if self.disturbance.is_on_wire() => Promise::Freedom(CallResult::Denied),
            _ => Promise::Freedom(CallResult::Succeeded),
        }
    }

    /// All properties in which this case can find a defect.
    pub(crate) fn risks(self) -> Vec<PropertyId> {
        let acquires = self.step.acquires();
        let on_wire = self.disturbance.is_on_wire();
        let promises = [
            (Promise::Exclusion(Intruder::A), acquires),
            (Promise::Exclusion(Intruder::Waiter), self.waiters() > 0),
            (Promise::Exclusion(Intruder::Newcomer), true),
            (Promise::Lease, acquires && self.lease == Lease::Short),
            (Promise::Renewal, self.has_renewals()),
            (Promise::SecondKey, self.state == State::SecondKey),
            (Promise::Freedom(CallResult::Succeeded), true),
            (Promise::Freedom(CallResult::Denied), acquires),
            (Promise::Freedom(CallResult::Failed), on_wire),
            (Promise::Reuse, true),
            (Promise::WakeUp, self.step == Step::Wait || self.waiters() > 0),
            (Promise::Timeout, true),
        ];

        // A case in which `A` goes silent tests nothing but its aim.
        let mut at_risk = Vec::new();
        if self.disturbance != Disturbance::Silence {
            at_risk.extend(
                promises.into_iter().filter_map(|(promise, applies)| applies.then_some(promise)),
            );
        }
        at_risk.push(self.aim());

        at_risk.into_iter().map(|promise| self.blame(promise)).unique().collect()
    }

    /// The property that has a defect if this case finds `promise` broken.
    pub(super) fn blame(self, promise: Promise) -> PropertyId {
        let on_wire = self.disturbance.is_on_wire();
        match (promise, self.disturbance) {
            (_, Disturbance::Clock(_)) => PropertyId::LeaseClock,
            (_, Disturbance::StalledNode) => PropertyId::QuorumMinority,
            (_, Disturbance::Silence) => PropertyId::LeaseCrash,
            (Promise::Reuse, Disturbance::Stranded(_) | Disturbance::LateCleanUp(_)) => {
                PropertyId::AcquireAfterError
            }
            (_, Disturbance::Stranded(_) | Disturbance::LateCleanUp(_)) => match self.step {
                Step::Release => PropertyId::ReleaseDelayed,
                Step::Renewal => PropertyId::RenewalLost,
                _ => PropertyId::AcquireDelayed,
            },
            (Promise::Exclusion(intruder), _) => self.blame_overlap(intruder),
            (Promise::Lease, _) => PropertyId::LeaseLasts,
            (Promise::Renewal, _) if self.step == Step::Renewal && on_wire => {
                PropertyId::RenewalOutage
            }
            (Promise::Renewal, _) => PropertyId::RenewalContinues,
            (Promise::SecondKey, _) => PropertyId::ExclusionKeys,
            (Promise::Freedom(call_result), _) => self.blame_blockade(call_result),
            (Promise::WakeUp, _) => PropertyId::AcquireHandoff,
            (Promise::Timeout, _) if self.step.acquires() || !on_wire => PropertyId::AcquireTimeout,
            (Promise::Reuse, _) if self.step.acquires() && !on_wire => PropertyId::AcquireNoHold,
            (Promise::Reuse | Promise::Timeout, _) => PropertyId::AcquireAfterError,
        }
    }

    fn blame_overlap(self, intruder: Intruder) -> PropertyId {
        let delay = self.disturbance.delay();
        let on_wire = self.disturbance.is_on_wire();
        let interleaved = delay.is_none_or(|it| it == Delay::Brief) && !self.disturbance.is_error();
        match (self.step, intruder) {
            (Step::Renewal, _) => PropertyId::RenewalLost,
            (Step::Release, _) if self.disturbance == Disturbance::Loss => PropertyId::ReleaseLate,
            (Step::Release, _) if self.state == State::Expired && !on_wire => {
                PropertyId::ReleaseLate
            }
            _ if self.readers.any() && interleaved => PropertyId::ExclusionReaders,
            (Step::Release, _) if on_wire => PropertyId::ReleaseDelayed,
            (_, Intruder::A) if self.disturbance.is_error() => PropertyId::AcquireUnreachable,
            (_, Intruder::Newcomer) if self.peer_holds() => PropertyId::AcquireDenied,
            _ if !interleaved && (self.lease == Lease::Short || self.state == State::Expiring) => {
                PropertyId::AcquireDelayed
            }
            _ if on_wire => PropertyId::ExclusionRace,
            (_, Intruder::A) if self.peer == Peer::Thread => PropertyId::ExclusionThreads,
            _ => PropertyId::ExclusionProcesses,
        }
    }

    /// The property to blame if a lock that no client holds cannot be acquired.
    fn blame_blockade(self, call_result: CallResult) -> PropertyId {
        let gave_up_on_reply = matches!(
            self.disturbance,
            Disturbance::LostReply(_) | Disturbance::LateReply(Delay::PastReadTimeout)
        );
        match (self.step.acquires(), call_result) {
            // No reply was lost and no call timed out, so two acquires have got in each other's way.
            _ if self.step == Step::Acquire && self.disturbance.delay() == Some(Delay::Brief) => {
                PropertyId::ExclusionRace
            }
            (false, _) if (self.lease, self.lock.expiry) == (Lease::Renewed, Expiry::Lease) => {
                PropertyId::RenewalStops
            }
            (true, CallResult::Denied) if gave_up_on_reply && !self.peer_holds() => {
                PropertyId::AcquireLostReply
            }
            (true, CallResult::Denied) => PropertyId::AcquireNoHold,
            _ if !self.disturbance.is_on_wire() => PropertyId::ReleaseFrees,
            (true, CallResult::Succeeded) => PropertyId::AcquireLostReply,
            _ => PropertyId::AcquireAfterError,
        }
    }
}
