//! The dimensions of a case. `A` makes a call, and its peer is the other client or thread that
//! wants the lock.

use proxy::tap::Effect;
use system::wall_clock::Way;

use crate::checks::check::Premise;
use crate::rig::ask::Expiry;

/// One generated test: a value for each dimension.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Case {
    pub(super) lock: Abilities,
    pub(super) peer: Peer,
    pub(super) readers: Readers,
    pub(super) lease: Lease,
    pub(super) state: State,
    /// Whether a third client has acquired and released the key before.
    pub(super) is_used: bool,
    pub(super) step: Step,
    pub(super) disturbance: Disturbance,
}

/// What the lock under audit and its servers can do.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[expect(clippy::struct_excessive_bools, reason = "independent properties")]
pub(super) struct Abilities {
    pub(super) expiry: Expiry,
    pub(super) renews: bool,
    /// Whether the lock keeps a session alive that outlasts a connection.
    pub(super) keeps_alive: bool,
    pub(super) on_redis: bool,
    pub(super) on_sql: bool,
    pub(super) readers: bool,
    pub(super) spare_nodes: bool,
    pub(super) clock: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Peer {
    Process,
    /// Another thread of the client `A`.
    Thread,
}

/// Who asks for a shared hold.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(super) struct Readers {
    pub(super) a: bool,
    pub(super) peer: bool,
    pub(super) first_waiter: bool,
}

/// The lease of `A`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Lease {
    /// The lease outlasts the case, so whatever a call leaves behind is seen.
    Long,
    /// The lease ends within the case.
    Short,
    Renewed,
}

/// What others have done with the key before the call of `A`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum State {
    Free,
    /// The peer holds the key. If `A` is about to release, both hold it as readers.
    Held,
    /// This many clients wait for the peer, or `A`, to release the key.
    Queued(u32),
    /// The peer holds the key, and this many clients wait until their timeouts.
    GivingUp(u32),
    /// A lease has just ended. If `A` is about to release, the lease was its own, and the peer now
    /// holds the key.
    Expired,
    /// The lease of a third client ends during the call. That client is a reader if `A` is one.
    Expiring,
    /// Another thread of `A` holds a second key.
    SecondKey,
}

/// The call of `A`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Step {
    Acquire,
    /// An acquire that waits until its timeout, and then cleans up.
    Timeout,
    /// An acquire that waits until the peer releases.
    Wait,
    Renewal,
    Release,
}

/// What happens to the call of `A`. All but the last four affect one of its requests.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Disturbance {
    LateRequest(Delay),
    LateReply(Delay),
    LostRequest,
    LostReply(Cut),
    ErrorReply,
    /// A lost reply, after which the clean-up cannot reach the servers either.
    Outage,
    /// The request is held back while the peer makes a call. The peer's request with this number is
    /// in turn held back until the call of `A` has returned.
    Lockstep(usize),
    /// From the request on, nothing that `A` sends arrives, but its connections stay open.
    Silence,
    /// The connection is reset, and the request still arrives once the key has a new holder.
    Stranded(Successor),
    /// The request fails. Of the requests that follow the error, the one with this number arrives
    /// only once the key has a new holder.
    LateCleanUp(usize),
    StalledNode,
    Clock(Way),
    /// `A` has lost the key to its peer, and still has a second one.
    Loss,
    None,
}

/// Who acquires the key next.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Successor {
    SameThread,
    Peer,
}

/// How a connection ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Cut {
    Reset,
    Close,
}

/// How long a request or a reply is held back.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Delay {
    /// For one call of the peer.
    Brief,
    /// Past the acquire timeout and a short lease.
    PastLease,
    /// Until the client gives up on the request.
    PastReadTimeout,
}

impl Readers {
    pub(super) fn any(self) -> bool {
        self != Self::default()
    }
}

impl Step {
    pub(super) const fn acquires(self) -> bool {
        matches!(self, Self::Acquire | Self::Timeout | Self::Wait)
    }
}

impl Disturbance {
    /// What the proxy does to the disturbed request; `None` if no single request is affected.
    pub(super) const fn effect(self) -> Option<Effect> {
        Some(match self {
            Self::LateRequest(_) | Self::Lockstep(_) | Self::Silence => Effect::HoldRequest,
            Self::Stranded(_) => Effect::Strand,
            Self::LateReply(_) => Effect::HoldReply,
            Self::LostRequest | Self::LateCleanUp(_) => Effect::LoseRequest,
            Self::LostReply(Cut::Reset) => Effect::LoseReply,
            Self::LostReply(Cut::Close) => Effect::CloseBeforeReply,
            Self::ErrorReply => Effect::Reject,
            Self::Outage => Effect::Outage,
            Self::StalledNode | Self::Clock(_) | Self::Loss | Self::None => return None,
        })
    }

    pub(super) const fn delay(self) -> Option<Delay> {
        match self {
            Self::LateRequest(delay) | Self::LateReply(delay) => Some(delay),
            Self::Lockstep(_) => Some(Delay::Brief),
            _ => None,
        }
    }

    /// Whether a request arrives after another client has acted.
    pub(super) const fn is_late_request(self) -> bool {
        matches!(
            self,
            Self::LateRequest(_) | Self::Lockstep(_) | Self::Stranded(_) | Self::LateCleanUp(_)
        )
    }

    /// Whether the client sees an error, however long its timeouts are.
    pub(super) const fn is_error(self) -> bool {
        self.effect().is_some() && self.delay().is_none()
    }

    /// Whether the disturbance affects the connections of the client.
    pub(super) const fn is_on_wire(self) -> bool {
        !matches!(self, Self::Clock(_) | Self::Loss | Self::None)
    }

    /// Whether a request may not take effect before the client gives up on it.
    pub(super) const fn stops_requests(self) -> bool {
        self.is_on_wire() && !matches!(self, Self::LateReply(_) | Self::LostReply(_))
    }
}

impl Case {
    /// A name that the same case has for every lock.
    pub(crate) fn name(self) -> String {
        let Self { peer, readers, lease, state, is_used, step, disturbance, lock: _ } = self;
        let readers = [readers.a, readers.peer, readers.first_waiter].map(u8::from);
        let key = if is_used { "Used" } else { "New" };
        format!("{step:?} {state:?} {key} {disturbance:?} {peer:?} {lease:?} {readers:?}")
    }

    /// The same case without its disturbance, and with another process in place of a thread. A
    /// defect that one of them shows too is not blamed on this case.
    pub(crate) fn simpler(self) -> impl Iterator<Item = Self> {
        let undisturbed = Self { disturbance: Disturbance::None, ..self };
        [undisturbed, Self { peer: Peer::Process, ..self }]
            .into_iter()
            .filter(move |it| *it != self)
    }

    /// Whether this case would affect others: through the process of `A`, or through a transaction
    /// that stays open and may lock more than its own row.
    pub(crate) const fn runs_alone(self) -> bool {
        match self.disturbance {
            Disturbance::Clock(_) => true,
            Disturbance::Silence => self.lock.on_sql && matches!(self.lock.expiry, Expiry::Lease),
            _ => false,
        }
    }

    pub(crate) fn premises(self) -> impl Iterator<Item = Premise> {
        let threads = self.peer == Peer::Thread || self.waiters() > 1 || self.follows_expiry();
        let expires =
            self.lease != Lease::Long || matches!(self.state, State::Expired | State::Expiring);

        let mut premises = vec![Premise::DenialIsHarmless];
        if threads {
            premises.push(Premise::ExcludesThreads);
        }
        if expires {
            premises.push(Premise::LeaseEnds);
        }
        premises.into_iter()
    }

    pub(super) const fn waiters(self) -> u32 {
        match self.state {
            State::Queued(count) | State::GivingUp(count) => count,
            _ => 0,
        }
    }

    /// Whether `A` acquires after a third client that does not release.
    pub(super) const fn follows_expiry(self) -> bool {
        self.step.acquires() && matches!(self.state, State::Expired | State::Expiring)
    }

    /// Whether `A` releases after its lease has ended and the peer has taken the key.
    pub(super) fn is_late_release(self) -> bool {
        (self.step, self.state) == (Step::Release, State::Expired)
            || (self.disturbance, self.lease) == (Disturbance::Loss, Lease::Short)
    }

    /// Whether `A` must not be denied after a lost reply, because nothing but its own earlier
    /// attempt can be holding the key.
    pub(super) fn must_outlast_loss(self) -> bool {
        matches!(self.disturbance, Disturbance::LostReply(_))
            && (self.step, self.state) == (Step::Acquire, State::Free)
            && (self.lock.expiry, self.lease) == (Expiry::Lease, Lease::Long)
    }

    /// Whether the peer asks for a renewed lease. The threads of a client share its watchdog.
    pub(super) fn peer_renews(self) -> bool {
        let succeeds_a = self.is_late_release() && self.disturbance == Disturbance::None;
        self.peer == Peer::Thread
            && (self.lease == Lease::Renewed || succeeds_a && self.lock.renews)
    }

    /// Whether a watchdog with long timeouts can lose its lease in this case, which is then
    /// repeated with a longer lease.
    pub(crate) fn may_need_longer_lease(self) -> bool {
        self.lease == Lease::Renewed
            && self.disturbance.is_on_wire()
            && !matches!(self.disturbance, Disturbance::Silence | Disturbance::Stranded(_))
    }

    /// Whether any client asks for a renewed lease.
    pub(super) fn has_renewals(self) -> bool {
        self.lease == Lease::Renewed
            || self.peer_renews()
            || self.disturbance == Disturbance::Loss && self.lock.renews
    }

    /// Whether the peer holds the key when `A` calls.
    pub(super) const fn peer_holds(self) -> bool {
        match (self.step, self.state) {
            (Step::Timeout | Step::Wait, _)
            | (Step::Acquire, State::Queued(_))
            | (Step::Release, State::Expired) => true,
            (_, state) => {
                matches!(state, State::Held) || matches!(self.disturbance, Disturbance::Loss)
            }
        }
    }
}
