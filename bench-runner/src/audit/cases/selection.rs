//! Which combinations are possible for a lock, and which of them the default audit runs.

use itertools::iproduct;

use crate::audit::cases::case::{
    Abilities, Case, Cut, Delay, Disturbance, Lease, Peer, Readers, State, Step,
};
use crate::audit::checks::check::Need;
use crate::audit::rig::ask::Expiry;
use crate::audit::rig::subject::Subject;
use crate::os::wall_clock::Way;

const STEPS: [Step; 5] = [Step::Acquire, Step::Timeout, Step::Wait, Step::Renewal, Step::Release];

const STATES: [State; 8] = [
    State::Free,
    State::Held,
    State::Expired,
    State::Queued(1),
    State::Queued(2),
    State::GivingUp(1),
    State::GivingUp(2),
    State::SecondKey,
];

/// Undisturbed cases come early, because their defects explain those of the others.
const DISTURBANCES: [Disturbance; 15] = [
    Disturbance::None,
    Disturbance::LateRequest(Delay::PastReadTimeout),
    Disturbance::LateReply(Delay::PastReadTimeout),
    Disturbance::StalledNode,
    Disturbance::LateRequest(Delay::PastLease),
    Disturbance::LateReply(Delay::PastLease),
    Disturbance::LostReply(Cut::Reset),
    Disturbance::LostReply(Cut::Close),
    Disturbance::ErrorReply,
    Disturbance::LostRequest,
    Disturbance::Outage,
    Disturbance::LateRequest(Delay::Brief),
    Disturbance::LateReply(Delay::Brief),
    Disturbance::Clock(Way::Forward),
    Disturbance::Clock(Way::Backward),
];

/// The cases for `subject`: with `thorough`, all that are possible.
pub(crate) fn of(subject: &Subject<'_>, thorough: bool) -> impl Iterator<Item = Case> + use<> {
    let has = |need: Need| need.unmet(subject).is_none();
    let lock = Abilities {
        expiry: subject.expiry,
        renews: subject.renews_lease(),
        readers: has(Need::Readers),
        spare_nodes: has(Need::Quorum) && has(Need::SpareNodes),
        clock: has(Need::Clock),
    };
    possible(lock).filter(move |case| thorough || case.is_default())
}

fn possible(lock: Abilities) -> impl Iterator<Item = Case> {
    let readers = iproduct!([false, true], [false, true], [false, true])
        .map(|(a, peer, first_waiter)| Readers { a, peer, first_waiter });
    let leases = [Lease::Long, Lease::Short, Lease::Renewed];
    iproduct!(DISTURBANCES, [Peer::Process, Peer::Thread], readers, STEPS, STATES, leases)
        .map(move |(disturbance, peer, readers, step, state, lease)| Case {
            lock,
            peer,
            readers,
            lease,
            state,
            step,
            disturbance,
        })
        .filter(|it| it.has_state() && it.has_clients() && it.has_lease() && it.has_disturbance())
}

impl Case {
    fn has_state(self) -> bool {
        match (self.step, self.state) {
            (Step::Acquire, State::Expired) => self.lock.expiry == Expiry::Lease,
            (Step::Release, State::Expired) => self.lock.expiry != Expiry::Never,
            (Step::Release, State::Held) => self.readers.a && self.readers.peer,
            (Step::Acquire | Step::Release, state) => !matches!(state, State::GivingUp(_)),
            (Step::Timeout | Step::Wait, state) => !matches!(state, State::Free | State::Expired),
            (Step::Renewal, state) => matches!(state, State::Free | State::SecondKey),
        }
    }

    fn has_clients(self) -> bool {
        let peer_acts =
            self.peer_holds() || self.disturbance.delay().is_some() && self.waiters() == 0;
        // The threads of a client share its session.
        let may_be_thread = self.state != State::SecondKey
            && self.step != Step::Renewal
            && (self.state != State::Expired || self.lock.expiry == Expiry::Lease);
        (self.peer == Peer::Process || peer_acts && may_be_thread)
            && (self.lock.readers || !self.readers.any())
            && (peer_acts || !self.readers.peer)
            && (self.waiters() > 0 || !self.readers.first_waiter)
    }

    fn has_lease(self) -> bool {
        match self.lease {
            Lease::Renewed => self.lock.renews && !self.is_late_release(),
            Lease::Short if self.lock.expiry != Expiry::Lease => false,
            lease if lease == self.usual_lease() => true,
            Lease::Long => false,
            Lease::Short => {
                self.disturbance.is_on_wire()
                    && self.step != Step::Renewal
                    && self.state != State::SecondKey
            }
        }
    }

    fn has_disturbance(self) -> bool {
        match self.disturbance {
            // A waiter may give each node a share of its timeout, so it need not wake up soon.
            Disturbance::StalledNode => self.lock.spare_nodes && self.step != Step::Wait,
            // Most libraries count a wait by the wall clock.
            Disturbance::Clock(_) => {
                self.lock.clock
                    && self.variations() == 0
                    && !matches!(self.step, Step::Timeout | Step::Wait)
                    && (self.state != State::Expired || self.lock.expiry == Expiry::Lease)
            }
            _ => true,
        }
    }

    fn usual_lease(self) -> Lease {
        match self.step {
            Step::Renewal => Lease::Renewed,
            _ if self.is_late_release() && self.lock.expiry == Expiry::Lease => Lease::Short,
            _ => Lease::Long,
        }
    }

    /// In how many dimensions it differs from two processes that each want one exclusive hold.
    fn variations(self) -> usize {
        let more_clients = self.waiters() > 0 || self.state == State::SecondKey;
        [self.peer == Peer::Thread, self.readers.any(), more_clients]
            .iter()
            .filter(|it| **it)
            .count()
    }

    /// The more a disturbance costs, the fewer variations it is combined with.
    fn is_default(self) -> bool {
        let (usual, variations) = (self.lease == self.usual_lease(), self.variations());
        let (free, renewed) = (self.state == State::Free, self.lease == Lease::Renewed);
        // A renewal is the harder way to keep a second key.
        let second_key =
            self.state == State::SecondKey && variations == 1 && renewed == self.lock.renews;
        match self.disturbance {
            Disturbance::None if self.step == Step::Wait => {
                usual && variations <= 2 || variations == 0
            }
            Disturbance::None => usual && variations <= 1 || second_key,
            Disturbance::LateRequest(Delay::Brief) => {
                usual && (variations == 0 || free && self.peer == Peer::Process)
            }
            Disturbance::LateReply(Delay::Brief) => {
                (free || usual && self.state == State::Held)
                    && self.lease != Lease::Short
                    && variations == usize::from(self.peer == Peer::Thread)
            }
            Disturbance::LateRequest(Delay::PastLease) if self.lease == Lease::Short => {
                free && self.peer == Peer::Process && !self.readers.peer
            }
            Disturbance::LateRequest(_) | Disturbance::LateReply(_) => {
                usual && free && variations == 0
            }
            Disturbance::Clock(_) => usual && self.step != Step::Acquire,
            Disturbance::LostReply(Cut::Close) => usual && free && variations == 0,
            Disturbance::LostReply(Cut::Reset) if second_key => self.step != Step::Wait,
            _ if (self.step, self.state) == (Step::Acquire, State::Expired) => false,
            _ => variations == 0 && (usual || free),
        }
    }
}

#[cfg(test)]
mod tests {
    use itertools::Itertools as _;

    use super::*;
    use crate::audit::checks;

    fn locks() -> impl Iterator<Item = Abilities> {
        let expiries = [Expiry::Lease, Expiry::Session, Expiry::Never];
        iproduct!(expiries, [false, true], [false, true]).map(|(expiry, readers, renews)| {
            Abilities {
                expiry,
                renews: renews && expiry == Expiry::Lease,
                readers,
                spare_nodes: true,
                clock: true,
            }
        })
    }

    #[test]
    fn the_default_has_every_possible_value_of_every_dimension() {
        let values = |case: Case| {
            let Case { peer, readers, lease, state, step, disturbance, .. } = case;
            format!("{peer:?}|{readers:?}|{lease:?}|{state:?}|{step:?}|{disturbance:?}")
        };
        for lock in locks() {
            let of = |cases: &[Case]| {
                let all = cases.iter().map(|it| values(*it)).join("|");
                all.split('|').map(str::to_owned).sorted().dedup().collect_vec()
            };
            let all = possible(lock).collect_vec();
            let default = all.iter().copied().filter(|it| it.is_default()).collect_vec();
            assert_eq!(of(&default), of(&all), "{lock:?}");
            assert!(default.len() * 4 < all.len(), "{lock:?}");
        }
    }

    #[test]
    fn every_property_without_a_script_is_the_subject_of_a_default_case() {
        for lock in locks() {
            let applies = |need: &Need| match need {
                Need::Lease => lock.expiry == Expiry::Lease,
                Need::LeaseOrSession => lock.expiry != Expiry::Never,
                Need::Renewal => lock.renews,
                _ => false,
            };
            let tested =
                possible(lock).filter(|it| it.is_default()).map(Case::property).collect_vec();
            for check in checks::all().filter(|it| it.script.is_none()) {
                let is_due = check.needs.iter().all(applies);
                assert!(!is_due || tested.contains(&check.id), "{} of {lock:?}", check.id);
            }
        }
    }

    #[test]
    fn cases_blame_only_known_properties() {
        let blamed = locks().flat_map(possible).flat_map(Case::properties).unique();
        let unknown = blamed.filter(|id| checks::all().all(|it| it.id != *id));
        assert_eq!(unknown.collect_vec(), [""; 0]);
    }
}
