//! The property that a case blames for each broken promise.

use itertools::Itertools as _;

use crate::audit::cases::case::{Case, Delay, Disturbance, Lease, Peer, State, Step};

/// What the call of `A` reported.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Ending {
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

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Promise {
    Exclusion(Intruder),
    /// The short lease that `A` acquires lasts.
    Lease,
    /// A renewed hold lasts until its release.
    Renewal,
    /// The other locks of a client stay held.
    SecondKey,
    /// A lock that no client holds can be acquired.
    Freedom(Ending),
    /// The same client can be used again.
    Reuse,
    WakeUp,
    /// A call returns by its timeout.
    Timeout,
}

impl Case {
    /// The property that it is run for.
    pub(crate) fn property(self) -> &'static str {
        let late_request = matches!(self.disturbance, Disturbance::LateRequest(_));
        self.blame(match (self.step, self.state) {
            (Step::Renewal, _) if late_request => Promise::Exclusion(Intruder::Newcomer),
            (_, State::SecondKey) if self.lease != Lease::Renewed => Promise::SecondKey,
            (Step::Renewal, _) | (_, State::SecondKey) => Promise::Renewal,
            (Step::Timeout, State::GivingUp(_)) => Promise::Timeout,
            (Step::Wait, _) | (_, State::Queued(_)) => Promise::WakeUp,
            (Step::Timeout, _) => Promise::Freedom(Ending::Denied),
            _ if late_request || self.peer_holds() => Promise::Exclusion(Intruder::Newcomer),
            _ if self.disturbance.stops_requests() => Promise::Freedom(Ending::Failed),
            _ if self.disturbance.is_on_wire() => Promise::Freedom(Ending::Denied),
            _ => Promise::Freedom(Ending::Succeeded),
        })
    }

    /// All properties in which it can find a defect.
    pub(crate) fn properties(self) -> Vec<&'static str> {
        let (acquires, on_wire) = (self.step.acquires(), self.disturbance.is_on_wire());
        let promises = [
            (Promise::Exclusion(Intruder::A), acquires),
            (Promise::Exclusion(Intruder::Waiter), self.waiters() > 0),
            (Promise::Exclusion(Intruder::Newcomer), true),
            (Promise::Lease, acquires && self.lease == Lease::Short),
            (Promise::Renewal, self.has_renewals()),
            (Promise::SecondKey, self.state == State::SecondKey),
            (Promise::Freedom(Ending::Succeeded), true),
            (Promise::Freedom(Ending::Denied), acquires),
            (Promise::Freedom(Ending::Failed), on_wire),
            (Promise::Reuse, true),
            (Promise::WakeUp, self.step == Step::Wait || self.waiters() > 0),
            (Promise::Timeout, true),
        ];
        let blamed = promises.into_iter().filter(|it| it.1).map(|it| self.blame(it.0));
        blamed.chain([self.property()]).unique().collect()
    }

    pub(super) fn blame(self, promise: Promise) -> &'static str {
        let on_wire = self.disturbance.is_on_wire();
        match (promise, self.disturbance) {
            (_, Disturbance::Clock(_)) => "lease.clock",
            (_, Disturbance::StalledNode) => "quorum.minority",
            (Promise::Exclusion(intruder), _) => self.blame_overlap(intruder),
            (Promise::Lease, _) => "lease.lasts",
            (Promise::Renewal, _) if self.step == Step::Renewal && on_wire => "renewal.outage",
            (Promise::Renewal, _) => "renewal.continues",
            (Promise::SecondKey, _) => "exclusion.keys",
            (Promise::Freedom(ending), _) => self.blame_blockade(ending),
            (Promise::WakeUp, _) => "acquire.handoff",
            (Promise::Timeout, _) if self.step.acquires() || !on_wire => "acquire.timeout",
            (Promise::Reuse, _) if self.step.acquires() && !on_wire => "acquire.no-hold",
            (Promise::Reuse | Promise::Timeout, _) => "acquire.after-error",
        }
    }

    fn blame_overlap(self, intruder: Intruder) -> &'static str {
        let (delay, on_wire) = (self.disturbance.delay(), self.disturbance.is_on_wire());
        let interleaved = delay.is_none_or(|it| it == Delay::Brief) && !self.disturbance.is_error();
        match (self.step, intruder) {
            (Step::Renewal, _) => "renewal.lost",
            (Step::Release, _) if self.state == State::Expired && !on_wire => "release.late",
            _ if self.readers.any() && interleaved => "exclusion.readers",
            (Step::Release, _) if on_wire => "release.delayed",
            (_, Intruder::A) if self.disturbance.is_error() => "acquire.unreachable",
            (_, Intruder::Newcomer) if self.peer_holds() => "acquire.denied",
            _ if !interleaved && self.lease == Lease::Short => "acquire.delayed",
            _ if on_wire => "exclusion.race",
            (_, Intruder::A) if self.peer == Peer::Thread => "exclusion.threads",
            _ => "exclusion.processes",
        }
    }

    fn blame_blockade(self, ending: Ending) -> &'static str {
        let gave_up_on_reply = matches!(
            self.disturbance,
            Disturbance::LostReply(_) | Disturbance::LateReply(Delay::PastReadTimeout)
        );
        match (self.step.acquires(), ending) {
            (false, _) if self.lease == Lease::Renewed => "renewal.stops",
            (true, Ending::Denied) if gave_up_on_reply && !self.peer_holds() => {
                "acquire.lost-reply"
            }
            (true, Ending::Denied) => "acquire.no-hold",
            _ if !self.disturbance.is_on_wire() => "release.frees",
            (true, Ending::Succeeded) => "acquire.lost-reply",
            _ => "acquire.after-error",
        }
    }
}
