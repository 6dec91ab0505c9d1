//! The settings and services that the clients of an instance (one simulated application process)
//! share.

use std::rc::Rc;
use std::time::Duration;

use strategies::lock::LeasePolicy;
use strategies::probe::Probe;

use crate::caller::Caller;
use crate::register::Register;
use crate::register::guard::Guard;
use crate::session::recorder::Recorder;
use crate::timer::Timer;

/// The lock settings and client behaviour of an instance.
#[derive(Debug, Clone)]
pub struct Terms {
    /// What a client checks before each write.
    pub caller: Caller,
    /// How the protected resource defends itself if the lock fails, for example by fencing.
    pub guard: Guard,
    /// The acquire timeout.
    pub patience: Duration,
    /// The lease to request.
    pub lease: LeasePolicy,
    /// Whether the lock supports shared holds. If not, readers acquire it exclusively.
    pub readers: bool,
    /// The prefix of all lock names. Key `k` is named `<prefix>:<k>`.
    pub locks: Rc<str>,
}

/// What the clients of an instance share.
#[derive(Clone)]
pub struct Surroundings {
    /// The lock settings and client behaviour.
    pub terms: Rc<Terms>,
    /// Records the clients' events.
    pub recorder: Rc<Recorder>,
    /// The connection to the protected resource; `None` for a workload without one.
    pub register: Option<Register>,
    /// Notified when a client reaches a fault injection point.
    pub probe: Rc<dyn Probe>,
    /// The timer for all sleeps.
    pub timer: Rc<Timer>,
}
