//! A checker is a pure function from a history to a finding.

use crate::analysis::clocks::Clocks;
use crate::analysis::contention;
use crate::analysis::encounters::Encounters;
use crate::analysis::sort::Sorter;
pub use crate::analysis::token_grant::TokenGrant;
pub use crate::analysis::wait::Wait;
use crate::history::aftermath::Aftermath;
use crate::history::event::{Nanos, OpId};
use crate::history::hold::Hold;
use crate::history::host::HostFacts;
use crate::history::injection::Injection;
use crate::history::verdict::{Finding, ViolationKind};

/// How many violations a finding carries in full; the others are only counted.
pub const EVIDENCE_LIMIT: usize = 5;

/// Everything that the checkers of a trial may look at.
#[derive(Debug, Clone, Default)]
pub struct History {
    /// All grants, sorted by key, then by start.
    pub holds: Vec<Hold>,
    /// All waits without a grant, sorted by key, then by begin.
    pub waits: Vec<Wait>,
    /// Operations that were granted a lock and did not come to their own end: their process died, they were cancelled, or
    /// the effect of what they did is unknown. In ascending order.
    pub cut_short: Vec<OpId>,
    /// Operations that were cancelled while they waited for a lock, because the trial was over. In ascending order.
    pub called_off: Vec<OpId>,
    /// All fencing tokens, in no order; empty for a lock without tokens.
    pub tokens: Vec<TokenGrant>,
    /// Acquisitions that waited in an acknowledged queue position, sorted by key, then by winning request.
    pub queued: Vec<Queued>,
    /// What was done to clients and servers on purpose.
    pub injections: Vec<Injection>,
    /// What the host did meanwhile.
    pub host: HostFacts,
    /// How far times of different hosts can be compared.
    pub clocks: Clocks,
    /// Who met others at the register.
    pub encounters: Encounters,
    /// What was found after everything had come to rest.
    pub aftermath: Aftermath,
    /// Why the history is not whole, if it is not: then no verdict may be `valid`.
    pub truncated: Option<String>,
    /// Whether it is partial, or a file of it is missing or cut: that explains by itself which operations are missing.
    pub cut: bool,
    /// Number of workers that could compete for a key.
    pub workers: u32,
}

/// An acquisition whose position in the lock's queue was acknowledged.
#[derive(Debug, Clone, Copy)]
pub struct Queued {
    pub(crate) op: OpId,
    pub(crate) key: u32,
    pub(crate) acknowledged: Nanos,
    /// When the request that won the lock was sent.
    pub(crate) request_sent: Nanos,
    pub(crate) shared: bool,
}

impl History {
    /// A whole history of these grants and waits, in whatever order they come, of `workers` that could compete.
    pub fn new(holds: Vec<Hold>, waits: Vec<Wait>, workers: u32) -> Self {
        Self::of(holds.into(), waits, workers)
    }

    /// The same of grants that were sorted as they came.
    pub(crate) fn of(holds: Sorter, mut waits: Vec<Wait>, workers: u32) -> Self {
        let mut holds = holds.finish();
        waits.sort_by_key(|wait| (wait.key, wait.from, wait.op));
        contention::mark(&mut holds, &waits);
        Self { holds, waits, workers, ..Self::default() }
    }

    /// The holds of one key, in their order.
    pub(crate) fn holds_of(&self, key: u32) -> &[Hold] {
        let from = self.holds.partition_point(|hold| hold.key < key);
        let to = self.holds.partition_point(|hold| hold.key <= key);
        &self.holds[from..to]
    }

    /// How far the clocks of two operations may differ, between cores and between hosts.
    #[inline]
    pub(crate) fn margin(&self, one: OpId, other: OpId) -> Nanos {
        self.host.clock_step_back_ns.saturating_add(self.clocks.margin(one, other))
    }

    /// Whether `hold` was contended, and can be ordered against the holds of other hosts.
    #[inline]
    pub(crate) fn is_exposed(&self, hold: &Hold) -> bool {
        hold.contended && (self.clocks.widest == 0 || self.clocks.resolves(hold, 0))
    }

    /// Whether the trial ended during `wait`.
    pub(crate) fn was_cancelled(&self, wait: &Wait) -> bool {
        self.called_off.binary_search(&wait.op).is_ok()
    }

    /// Whether any acquisition was contended.
    pub(crate) fn is_contended(&self) -> bool {
        self.holds.iter().any(|hold| hold.contended)
    }

    /// Whether `op` did not come to its own end: what it left half done is held against no lock.
    pub fn interrupted(&self, op: OpId) -> bool {
        self.cut_short.binary_search(&op).is_ok()
    }
}

/// Judges one kind of violation. Implementations are pure: no clock, no randomness, no input but the history.
pub trait Checker {
    /// What it looks for.
    fn kind(&self) -> ViolationKind;

    /// Judges `history`. A proved violation in a truncated history stays `violated`; anything else in one is `unknown`.
    fn check(&self, history: &History) -> Finding;
}
