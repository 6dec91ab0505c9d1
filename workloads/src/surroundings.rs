//! What the callers of an instance share.

use std::rc::Rc;
use std::time::Duration;

use strategies::lock::LeasePolicy;
use strategies::probe::Probe;

use crate::caller::Caller;
use crate::register::Register;
use crate::register::guard::Guard;
use crate::session::recorder::Recorder;
use crate::timer::Timer;

/// How all callers of an instance ask for the lock and how careful they are.
#[derive(Debug, Clone)]
pub struct Terms {
    /// What a caller does before each write.
    pub caller: Caller,
    /// What the register refuses.
    pub guard: Guard,
    /// How long a caller waits for the lock.
    pub patience: Duration,
    /// How long a grant is to last.
    pub lease: LeasePolicy,
    /// Whether the lock has readers, who share it; where it has none, who only wants to read has it alone.
    pub readers: bool,
    /// What the names of all locks begin with; that of key `k` is `<prefix>:<k>`.
    pub locks: Rc<str>,
}

/// What the callers of an instance share.
#[derive(Clone)]
pub struct Surroundings {
    /// How they ask.
    pub terms: Rc<Terms>,
    /// Where facts go.
    pub recorder: Rc<Recorder>,
    /// Their way to the register; `None` for a workload without one.
    pub register: Option<Register>,
    /// Told of the named points of a caller.
    pub probe: Rc<dyn Probe>,
    /// What they sleep on.
    pub timer: Rc<Timer>,
}
