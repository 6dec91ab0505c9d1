//! Which combinations are possible for a lock, and which of them the default audit runs.

use itertools::iproduct;
use system::wall_clock::Way;

use crate::cases::case::{
    Abilities, Case, Cut, Delay, Disturbance, Lease, Peer, Readers, State, Step, Successor,
};
use crate::checks::check::Need;
use crate::rig::ask::Expiry;
use crate::rig::subject::Subject;

const STEPS: [Step; 5] = [Step::Acquire, Step::Timeout, Step::Wait, Step::Renewal, Step::Release];

const STATES: [State; 9] = [
    State::Free,
    State::Held,
    State::Expired,
    State::Expiring,
    State::Queued(1),
    State::Queued(2),
    State::GivingUp(1),
    State::GivingUp(2),
    State::SecondKey,
];

/// The disturbances that are most common in production come first, so that a defect is reported
/// with its most likely trigger.
const DISTURBANCES: [Disturbance; 24] = [
    Disturbance::None,
    Disturbance::LateRequest(Delay::Brief),
    Disturbance::LateReply(Delay::Brief),
    Disturbance::Lockstep(2),
    Disturbance::Lockstep(3),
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
    Disturbance::Stranded(Successor::SameThread),
    Disturbance::Stranded(Successor::Peer),
    Disturbance::LateCleanUp(1),
    Disturbance::LateCleanUp(2),
    Disturbance::LateCleanUp(3),
    Disturbance::Loss,
    Disturbance::Silence,
    Disturbance::Clock(Way::Forward),
    Disturbance::Clock(Way::Backward),
];

/// The cases for `subject`: with `thorough`, all that are possible.
pub(crate) fn of(subject: &Subject<'_>, thorough: bool) -> impl Iterator<Item = Case> + use<> {
    let has = |need: Need| need.unmet(subject).is_none();
    let lock = Abilities {
        expiry: subject.expiry,
        renews: subject.renews_lease(),
        keeps_alive: subject.keeps_session_alive(),
        on_redis: subject.is_on_redis(),
        on_sql: subject.is_on_sql(),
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
    let peers = [Peer::Process, Peer::Thread];
    iproduct!(DISTURBANCES, peers, readers, STEPS, STATES, [false, true], leases)
        .map(move |(disturbance, peer, readers, step, state, is_used, lease)| Case {
            lock,
            peer,
            readers,
            lease,
            state,
            is_used,
            step,
            disturbance,
        })
        .filter(|it| it.has_state() && it.has_clients() && it.has_lease() && it.has_disturbance())
}

impl Case {
    /// Whether the call is possible in the state of the key.
    fn has_state(self) -> bool {
        match (self.step, self.state) {
            // A release leaves a parent node or a row, with which an acquire sends other requests.
            call if self.is_used => call == (Step::Acquire, State::Free) && !self.lock.on_redis,
            (step, State::Expiring) => {
                (step, self.lock.expiry) == (Step::Acquire, Expiry::Lease)
                    && self.disturbance.delay() == Some(Delay::PastLease)
            }
            (Step::Acquire, State::Expired) => self.lock.expiry == Expiry::Lease,
            (Step::Release, State::Expired) => self.lock.expiry != Expiry::Never,
            (Step::Release, State::Held) => self.readers.a && self.readers.peer,
            (Step::Acquire | Step::Release, state) => !matches!(state, State::GivingUp(_)),
            (Step::Timeout | Step::Wait, state) => !matches!(state, State::Free | State::Expired),
            (Step::Renewal, state) => matches!(state, State::Free | State::SecondKey),
        }
    }

    /// Whether the lock supports the peer and the readers of this case, and each has a part in it.
    fn has_clients(self) -> bool {
        let peer_acts = self.peer_holds()
            || self.disturbance.delay().is_some() && self.waiters() == 0
            || self.disturbance == Disturbance::Stranded(Successor::Peer);
        // The threads of a client share its session.
        let may_be_thread = self.state != State::SecondKey
            && self.step != Step::Renewal
            && (self.state != State::Expired || self.lock.expiry == Expiry::Lease);
        (self.peer == Peer::Process || peer_acts && may_be_thread)
            && (self.lock.readers || !self.readers.any())
            && (peer_acts || !self.readers.peer)
            && (self.waiters() > 0 || !self.readers.first_waiter)
    }

    /// Whether the lock supports the lease of this case, and the lease matters in it.
    fn has_lease(self) -> bool {
        match self.lease {
            // A keep-alive that is delayed may rightly end its session.
            Lease::Renewed if self.lock.keeps_alive => {
                use Disturbance::{LostReply, LostRequest, Outage};
                (self.step, self.state) == (Step::Renewal, State::Free)
                    && matches!(self.disturbance, LostRequest | LostReply(Cut::Reset) | Outage)
            }
            Lease::Renewed => self.lock.renews && !self.is_late_release(),
            Lease::Short if self.lock.expiry != Expiry::Lease => false,
            lease if lease == self.usual_lease() => true,
            Lease::Long => false,
            Lease::Short if self.disturbance == Disturbance::Loss => self.step == Step::Release,
            Lease::Short => {
                self.disturbance.is_on_wire()
                    && self.step != Step::Renewal
                    && self.state != State::SecondKey
            }
        }
    }

    /// Whether the disturbance can be applied to this call and this lock.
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
            // The peer needs proxies of its own, and a call that does not wait.
            Disturbance::Lockstep(_) => {
                self.peer == Peer::Process
                    && matches!(self.step, Step::Acquire | Step::Release)
                    && matches!(self.state, State::Free | State::Held | State::Expired)
            }
            Disturbance::Silence => self.can_go_silent(),
            Disturbance::Stranded(_) => {
                self.state == State::Free
                    && (self.step == Step::Release || self.lock.expiry == Expiry::Lease)
            }
            Disturbance::LateCleanUp(_) => (self.state, self.lease) == (State::Free, Lease::Short),
            // Only on Redis can the audit delete a key that is renewed.
            Disturbance::Loss => {
                self.state == State::SecondKey
                    && !self.step.acquires()
                    && (self.lease == Lease::Short
                        || self.lease == Lease::Renewed && self.lock.on_redis)
            }
            _ => true,
        }
    }

    fn can_go_silent(self) -> bool {
        let has_state = matches!(
            (self.step, self.state),
            (_, State::Free) | (Step::Acquire, State::Expired) | (Step::Timeout, State::Held)
        );
        let can_end = match self.lock.expiry {
            Expiry::Lease => self.lease != Lease::Long,
            // One case shows that such a session lasts as long as its connection.
            Expiry::Session if self.lock.on_sql => {
                self.step == Step::Release && !self.readers.any()
            }
            Expiry::Session => true,
            Expiry::Never => false,
        };
        self.peer == Peer::Process && has_state && can_end
    }

    /// The simplest lease with which this call can be made.
    fn usual_lease(self) -> Lease {
        match self.step {
            Step::Renewal => Lease::Renewed,
            _ if self.is_late_release() && self.lock.expiry == Expiry::Lease => Lease::Short,
            _ => Lease::Long,
        }
    }

    /// In how many dimensions this case differs from two processes that each want one exclusive
    /// hold.
    fn variations(self) -> usize {
        let more_clients = self.waiters() > 0 || self.state == State::SecondKey;
        [self.peer == Peer::Thread, self.readers.any(), more_clients]
            .iter()
            .filter(|it| **it)
            .count()
    }

    /// Whether an audit without `--thorough` runs this case. The more time a disturbance costs, the
    /// fewer variations it is combined with.
    fn is_default(self) -> bool {
        let usual = self.lease == self.usual_lease();
        let variations = self.variations();
        let free = self.state == State::Free;
        let renewed = self.lease == Lease::Renewed;
        // A renewal is the harder way to keep a second key.
        let second_key =
            self.state == State::SecondKey && variations == 1 && renewed == self.lock.renews;

        match self.disturbance {
            _ if self.is_used => {
                variations == 0 && usual && Self { is_used: false, ..self }.is_default()
            }
            _ if self.state == State::Expiring => {
                usual
                    && self.peer == Peer::Process
                    && !self.readers.peer
                    && self.disturbance.is_late_request()
            }
            // The clean-up of one thread can hit the hold of another.
            Disturbance::LostRequest if self.peer == Peer::Thread => {
                usual && variations == 1 && (self.step, self.state) == (Step::Acquire, State::Held)
            }
            Disturbance::LateCleanUp(_) => variations == 0,
            Disturbance::None if self.step == Step::Wait => {
                usual && variations <= 2 || variations == 0
            }
            Disturbance::None => usual && variations <= 1 || second_key,
            // A loser's short lease can replace that of the winner.
            Disturbance::LateRequest(Delay::Brief) if self.lease == Lease::Short && !usual => {
                variations == 0 && self.step == Step::Acquire
            }
            Disturbance::LateRequest(Delay::Brief) => {
                usual && (variations == 0 || free && self.peer == Peer::Process)
            }
            Disturbance::Lockstep(_) => usual,
            Disturbance::Silence => variations == 0 && (!renewed || self.step == Step::Renewal),
            Disturbance::Stranded(Successor::SameThread) => !renewed || self.step == Step::Renewal,
            Disturbance::Stranded(Successor::Peer) => {
                !self.readers.any()
                    && (self.lease == Lease::Short || usual && self.step != Step::Acquire)
            }
            Disturbance::Loss => variations == 1,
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
    use crate::checks;

    fn locks() -> impl Iterator<Item = Abilities> {
        let expiries = [Expiry::Lease, Expiry::Session, Expiry::Never];
        iproduct!(expiries, [false, true], [false, true]).map(|(expiry, readers, renews)| {
            Abilities {
                expiry,
                renews: renews && expiry == Expiry::Lease,
                keeps_alive: renews && expiry == Expiry::Session,
                on_redis: expiry != Expiry::Session,
                on_sql: !renews && expiry == Expiry::Session,
                readers,
                spare_nodes: true,
                clock: true,
            }
        })
    }

    #[test]
    fn the_default_has_every_possible_value_of_every_dimension() {
        let values = |case: Case| {
            let Case { peer, readers, lease, state, is_used, step, disturbance, .. } = case;
            format!("{peer:?}|{readers:?}|{lease:?}|{state:?}|{is_used}|{step:?}|{disturbance:?}")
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
                Need::Renewal => lock.renews || lock.keeps_alive,
                Need::KeepAlive => lock.expiry == Expiry::Lease || lock.keeps_alive,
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
        let blamed = locks().flat_map(possible).flat_map(Case::risks).unique();
        let unknown = blamed.filter(|id| checks::all().all(|it| it.id != *id));
        assert_eq!(unknown.collect_vec(), []);
    }
}
