//! What a check asks of a lock, and what it gets.

use std::time::Duration;

use agents::agent::directed::protocol::Mode;
use plan::Lock;
use strategies::clock::Moment;
use text::audit::Code;

use crate::rig::stop::{Checked, Harm, Lapse, Stop};

/// Servers count a lease in whole milliseconds, on another clock.
pub(crate) const LEASE_MARGIN: Duration = Duration::from_millis(20);

/// What ends a hold that is not released.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Expiry {
    Lease,
    /// The end of its client's session or connection.
    Session,
    Never,
}

/// The arguments of an acquire.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Ask {
    pub(crate) mode: Mode,
    pub(crate) lock: Lock,
    /// How long after its timeout the call counts as unanswered.
    pub(crate) grace: Duration,
}

impl Ask {
    /// One attempt at an exclusive hold that outlasts every check.
    pub(crate) const LONG: Self = Self::lease(Duration::from_mins(1));

    /// Like `LONG`, but for a call under a fault, which its library may retry for a long time.
    pub(crate) const FAULTED: Self = Self::LONG.answered_within(Duration::from_secs(20));

    pub(crate) const fn lease(lease: Duration) -> Self {
        let lock = Lock { lease, renewed: false, patience: Duration::ZERO };
        Self { mode: Mode::Exclusive, lock, grace: Duration::from_secs(10) }
    }

    pub(crate) const fn renewed(lease: Duration) -> Self {
        let ask = Self::lease(lease);
        Self { lock: Lock { renewed: true, ..ask.lock }, ..ask }
    }

    pub(crate) const fn waiting(self, patience: Duration) -> Self {
        Self { lock: Lock { patience, ..self.lock }, ..self }
    }

    pub(crate) const fn in_mode(self, mode: Mode) -> Self {
        Self { mode, ..self }
    }

    pub(crate) const fn answered_within(self, grace: Duration) -> Self {
        Self { grace, ..self }
    }
}

/// An acquisition.
#[derive(Debug, Clone)]
pub(crate) struct Hold {
    pub(crate) holder: String,
    pub(crate) returned: Moment,
    pub(crate) token: Option<u64>,
    /// The earliest time at which its lease can end; `None` if that depends on renewals.
    pub(crate) certain_until: Option<Moment>,
}

/// An acquire, and what has become of it so far.
#[derive(Debug, Clone)]
pub(crate) struct Attempt {
    pub(crate) actor: String,
    /// What follows the case's key in the name of its lock.
    pub(crate) suffix: String,
    pub(crate) ask: Ask,
    pub(crate) called: Moment,
    pub(crate) hold: Option<Hold>,
    /// When its release was called.
    pub(crate) released: Option<Moment>,
    /// When its latest call, the acquire or the release, returned; `None` until then.
    pub(crate) returned: Option<Moment>,
    /// Whether the outcome of that call is unknown.
    pub(crate) failed: bool,
}

impl Attempt {
    pub(crate) const fn is_held(&self) -> bool {
        self.hold.is_some() && self.released.is_none()
    }
}

impl Hold {
    /// Expects its fencing token to be higher than that of `earlier`.
    pub(crate) fn follows(&self, earlier: &Self) -> Checked {
        if self.token > earlier.token {
            return Ok(());
        }
        let token = self.token.unwrap_or_default().to_string();
        let earlier_token = earlier.token.unwrap_or_default().to_string();
        Err(Stop::defect(
            Harm::Unsafe,
            Code::TokenNotHigher.with([&self.holder, &token, &earlier.holder, &earlier_token]),
        ))
    }

    /// The result of a check in which the acquire of `other` returned `at` during this hold.
    pub(crate) fn overlap(&self, other: &str, at: Moment) -> Stop {
        let overlap = Code::Overlap.with([other, &self.holder]);
        match self.certain_until {
            Some(until) if at < until => Stop::defect(Harm::Unsafe, overlap),
            Some(_) => Stop::undecided(Code::TooSlow),
            None => Stop { lapse: self.lapse(at), ..Stop::suspect(Harm::Unsafe, overlap) },
        }
    }

    /// The end of this hold when another is `taken_over`, if it depends on renewals.
    pub(crate) fn lapse(&self, taken_over: Moment) -> Option<Lapse> {
        self.certain_until.is_none().then_some(Lapse { held_since: self.returned, taken_over })
    }
}
