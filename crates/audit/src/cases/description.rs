//! A case in sentences, and as the trigger of a defect.

use itertools::Itertools as _;
use results::audit::impact::Trigger;
use system::wall_clock::Way;
use text::audit::{Code, Message};

use crate::cases::case::{Case, Cut, Delay, Disturbance, Lease, Peer, State, Step, Successor};

impl Case {
    /// The sentences that describe this case. `nth` is the disturbed request, and `timeout_ms` the
    /// timeout of the call.
    pub(super) fn describe(self, nth: usize, timeout_ms: u128) -> Vec<Message> {
        let peer = if self.peer == Peer::Thread { "A.2" } else { "B" };
        let waiters = if self.waiters() > 1 { "C, C.2" } else { "C" };
        let is_late = self.is_late_release();
        let was_held = self.peer_holds() && !is_late && self.disturbance != Disturbance::Loss;
        let holder = was_held.then(|| Code::HeldBy.with([peer]));
        let state = match self.state {
            State::Queued(_) => Some(Code::Queued.with([waiters])),
            State::GivingUp(_) => Some(Code::GaveUpAhead.with([waiters])),
            State::Expired if !is_late => Some(Code::JustExpired.with(["C.2"])),
            State::Expiring => Some(Code::AboutToExpire.with(["C.2"])),
            State::SecondKey => Some(Code::HeldSecondKey.into()),
            _ => self.is_used.then(|| Code::UsedBefore.with(["C"])),
        };

        let readers =
            [(self.readers.peer, peer), (self.readers.first_waiter, "C"), (self.readers.a, "A")];
        let readers = readers.iter().filter(|(reads, _)| *reads).map(|(_, name)| *name).join(", ");
        let readers = self.readers.any().then(|| Code::Readers.with([readers]));

        let step = match self.step {
            Step::Acquire => Code::Tried.into(),
            Step::Timeout => Code::WaitedInVain.with([timeout_ms]),
            Step::Wait => Code::WaitedForRelease.with([peer]),
            Step::Renewal if self.lock.keeps_alive => Code::KeptAlive.into(),
            Step::Renewal => Code::Renewed.into(),
            Step::Release if is_late => Code::LateRelease.with([peer]),
            Step::Release => Code::Released.into(),
        };

        let meanwhile = self.describe_meanwhile(peer);
        let disturbance = self.describe_disturbance(nth, peer);
        [holder, state, readers, Some(step), disturbance, meanwhile].into_iter().flatten().collect()
    }

    /// The rarest event that this case brings about. A brief delay is mere concurrency.
    pub(super) fn trigger(self) -> Trigger {
        let has_expired = self.state == State::Expired || self.is_late_release();
        match self.disturbance {
            Disturbance::Loss if self.lease == Lease::Renewed => Trigger::Failover,
            Disturbance::Stranded(_) | Disturbance::LateCleanUp(_) => Trigger::Coincidence,
            Disturbance::Clock(_) => Trigger::ClockStep,
            Disturbance::Silence => Trigger::Crash,
            Disturbance::StalledNode => Trigger::SlowRequest,
            disturbance if disturbance.is_error() => Trigger::FailedRequest,
            disturbance if has_expired || disturbance.delay() > Some(Delay::Brief) => {
                Trigger::SlowRequest
            }
            _ => Trigger::NoFault,
        }
    }

    /// What the other clients do while the call is disturbed.
    fn describe_meanwhile(self, peer: &str) -> Option<Message> {
        match self.disturbance {
            Disturbance::Lockstep(other) => {
                return Some(Code::InLockstep.with([peer, &other.to_string()]));
            }
            Disturbance::LateCleanUp(later) => {
                return Some(Code::CleanUpLate.with([&later.to_string(), peer]));
            }
            _ => {}
        }
        if self.step == Step::Wait || self.waiters() > 0 {
            return None;
        }

        Some(match self.disturbance.delay()? {
            _ if self.peer_holds() => Code::TriedMeanwhile.with(["C"]),
            Delay::PastLease | Delay::PastReadTimeout if self.lease != Lease::Long => {
                Code::EndedMeanwhile.with([peer])
            }
            _ => Code::TriedMeanwhile.with([peer]),
        })
    }

    fn describe_disturbance(self, nth: usize, peer: &str) -> Option<Message> {
        match self.disturbance {
            Disturbance::LateRequest(Delay::Brief) | Disturbance::Lockstep(_) => {
                Some(Code::RequestOvertaken.with([nth]))
            }
            Disturbance::LateReply(Delay::Brief) => Some(Code::ReplyOvertaken.with([nth])),
            Disturbance::LateRequest(_) => Some(Code::RequestLate.with([nth])),
            Disturbance::LateReply(_) => Some(Code::ReplyLate.with([nth])),
            Disturbance::LateCleanUp(_) if self.step.acquires() => {
                Some(Code::ReplyReset.with([nth]))
            }
            Disturbance::LostRequest | Disturbance::LateCleanUp(_) => {
                Some(Code::RequestReset.with([nth]))
            }
            Disturbance::LostReply(Cut::Reset) => Some(Code::ReplyReset.with([nth])),
            Disturbance::LostReply(Cut::Close) => Some(Code::ReplyClosed.with([nth])),
            Disturbance::ErrorReply => Some(Code::RequestRefused.with([nth])),
            Disturbance::Outage => Some(Code::ReplyOutage.with([nth])),
            Disturbance::StalledNode => Some(Code::NodeStalled.into()),
            Disturbance::Clock(Way::Forward) => Some(Code::SteppedAhead.into()),
            Disturbance::Clock(Way::Backward) => Some(Code::SteppedBack.into()),
            Disturbance::Silence => Some(Code::WentSilent.with([nth])),
            Disturbance::Stranded(successor) => {
                let next = if successor == Successor::Peer { peer } else { "A" };
                Some(Code::RequestStranded.with([&nth.to_string(), next]))
            }
            Disturbance::Loss => (self.lease == Lease::Renewed).then(|| Code::KeyLost.into()),
            Disturbance::None => None,
        }
    }
}
