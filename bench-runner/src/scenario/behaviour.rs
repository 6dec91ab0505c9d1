//! A value of the `callers` axis.

use workloads::caller::Caller;
use workloads::mistake::Mistake;

/// How a client checks its lease, and the mistake that it makes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Behaviour {
    pub(crate) caller: Caller,
    pub(crate) mistake: Option<Mistake>,
}

impl Behaviour {
    pub(super) const fn of(caller: Caller) -> Self {
        Self { caller, mistake: None }
    }

    pub(crate) fn all() -> impl Iterator<Item = Self> {
        let mistakes =
            Mistake::ALL.iter().map(|it| Self { caller: Caller::Naive, mistake: Some(*it) });
        Caller::ALL.into_iter().map(Self::of).chain(mistakes)
    }

    pub(crate) fn name(self) -> &'static str {
        self.mistake.map_or(self.caller.name(), Mistake::name)
    }
}
