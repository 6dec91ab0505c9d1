//! A case in sentences.

use itertools::Itertools as _;
use results::audit::message::{Code, Message};

use crate::audit::cases::case::{Case, Cut, Delay, Disturbance, Lease, Peer, State, Step};
use crate::os::wall_clock::Way;

impl Case {
    /// `nth` is the disturbed request, and `timeout_ms` that of the call.
    pub(super) fn describe(self, nth: usize, timeout_ms: u128) -> Vec<Message> {
        let peer = if self.peer == Peer::Thread { "A.2" } else { "B" };
        let waiters = if self.waiters() > 1 { "C, C.2" } else { "C" };
        let is_late = self.is_late_release();
        let holder = (self.peer_holds() && !is_late).then(|| Code::HeldBy.with([peer]));
        let state = match self.state {
            State::Queued(_) => Some(Code::Queued.with([waiters])),
            State::GivingUp(_) => Some(Code::GaveUpAhead.with([waiters])),
            State::Expired if !is_late => Some(Code::JustExpired.with(["C.2"])),
            State::SecondKey => Some(Code::HeldSecondKey.into()),
            _ => None,
        };
        let readers =
            [(self.readers.peer, peer), (self.readers.first_waiter, "C"), (self.readers.a, "A")];
        let readers = readers.iter().filter(|it| it.0).map(|it| it.1).join(", ");
        let readers = self.readers.any().then(|| Code::Readers.with([readers]));
        let step = match self.step {
            Step::Acquire => Code::Tried.into(),
            Step::Timeout => Code::WaitedInVain.with([timeout_ms]),
            Step::Wait => Code::WaitedForRelease.with([peer]),
            Step::Renewal => Code::Renewed.into(),
            Step::Release if is_late => Code::LateRelease.with([peer]),
            Step::Release => Code::Released.into(),
        };
        let meanwhile = match self.disturbance.delay() {
            _ if self.step == Step::Wait || self.waiters() > 0 => None,
            Some(_) if self.peer_holds() => Some(Code::TriedMeanwhile.with(["C"])),
            Some(Delay::PastLease | Delay::PastReadTimeout) if self.lease != Lease::Long => {
                Some(Code::EndedMeanwhile.with([peer]))
            }
            delay => delay.map(|_| Code::TriedMeanwhile.with([peer])),
        };
        let disturbance = match self.disturbance {
            Disturbance::LateRequest(_) => Some(Code::RequestLate.with([nth])),
            Disturbance::LateReply(_) => Some(Code::ReplyLate.with([nth])),
            Disturbance::LostRequest => Some(Code::RequestReset.with([nth])),
            Disturbance::LostReply(Cut::Reset) => Some(Code::ReplyReset.with([nth])),
            Disturbance::LostReply(Cut::Close) => Some(Code::ReplyClosed.with([nth])),
            Disturbance::ErrorReply => Some(Code::RequestRefused.with([nth])),
            Disturbance::Outage => Some(Code::ReplyOutage.with([nth])),
            Disturbance::StalledNode => Some(Code::NodeStalled.into()),
            Disturbance::Clock(Way::Forward) => Some(Code::SteppedAhead.into()),
            Disturbance::Clock(Way::Backward) => Some(Code::SteppedBack.into()),
            Disturbance::None => None,
        };
        [holder, state, readers, Some(step), disturbance, meanwhile].into_iter().flatten().collect()
    }
}
