//! A checker is a pure function from a history to a finding.

use std::any::Any;
use std::sync::Arc;

use history::aftermath::Aftermath;
use history::event::{Nanos, OpId};
use history::hold::Hold;
use history::host::{HostFacts, time_outside};
use history::injection::Injection;
use history::verdict::{Finding, ViolationKind};
use text::message::Message;

use crate::analysis::arrays::Arrays;
pub use crate::analysis::arrays::Queued;
use crate::analysis::clocks::Clocks;
use crate::analysis::encounters::Encounters;
pub use crate::analysis::token_grant::TokenGrant;
pub use crate::analysis::wait::Wait;
use crate::http::HttpTrial;

/// The maximum number of violations that a finding describes. The rest are only counted.
pub const EVIDENCE_LIMIT: usize = 5;

/// The input of the checkers: everything known about one trial.
#[derive(Debug, Clone, Default)]
pub struct History {
    pub(crate) arrays: Arrays,
    /// The requests and the record of an application's trial, whose history has no holds.
    pub(crate) http_trial: Option<Arc<HttpTrial>>,
    /// Operations that acquired a lock and were interrupted: their process died, they were
    /// cancelled, or their effect is unknown. Sorted.
    pub cut_short: Vec<OpId>,
    /// Operations that were still waiting for a lock when the end of the trial cancelled them.
    /// Sorted.
    pub called_off: Vec<OpId>,
    /// The fault injections.
    pub injections: Vec<Injection>,
    /// Observations of the host during the trial.
    pub host: HostFacts,
    /// The times in which a host or any client did not run, apart from injected pauses.
    pub(crate) stalls: Vec<(Nanos, Nanos)>,
    /// The error bounds for comparing times of different hosts.
    pub clocks: Clocks,
    /// The operations that found other clients in the critical section.
    pub encounters: Encounters,
    /// The final state of the resource and the lock server.
    pub aftermath: Aftermath,
    /// Why the history is incomplete, if it is. No verdict can then be `valid`.
    pub truncated: Option<Message>,
    /// Whether the trial was not completed, or a history file is missing or truncated. Missing
    /// operations are then expected, and do not indicate a bug in lockbench.
    pub cut: bool,
    /// Number of workers that could compete for a key.
    pub workers: u32,
}

impl History {
    /// Builds a complete history from unsorted holds and waits. `workers` is the number of workers
    /// that could compete.
    pub fn new(holds: Vec<Hold>, waits: Vec<Wait>, workers: u32) -> Self {
        let arrays = Arrays { holds: holds.into(), waits: waits.into(), ..Arrays::default() };
        Self { arrays: arrays.prepared(), workers, ..Self::default() }
    }

    /// All acquisitions, sorted by key, then by start.
    pub fn holds(&self) -> &[Hold] {
        &self.arrays.holds
    }

    /// All waits that did not end in an acquisition, sorted by key, then by start.
    pub fn waits(&self) -> &[Wait] {
        &self.arrays.waits
    }

    /// All fencing tokens, unordered; empty for a lock without tokens.
    pub(crate) fn tokens(&self) -> &[TokenGrant] {
        &self.arrays.tokens
    }

    /// Acquisitions that waited in an acknowledged queue position, sorted by key, then by the time
    /// of the successful request.
    pub(crate) fn queued(&self) -> &[Queued] {
        &self.arrays.queued
    }

    /// The analysis of type `T`, which is computed once.
    pub(crate) fn derived<T: Any + Send + Sync>(&self, compute: impl FnOnce() -> T) -> Arc<T> {
        self.arrays.derived.get(compute)
    }

    /// The holds of one key, sorted by start.
    pub(crate) fn holds_of(&self, key: u32) -> &[Hold] {
        let from = self.holds().partition_point(|hold| hold.key < key);
        let to = self.holds().partition_point(|hold| hold.key <= key);
        &self.holds()[from..to]
    }

    /// How far the clocks of two operations may differ, between cores and between hosts.
    #[inline]
    pub(crate) fn margin(&self, one: OpId, other: OpId) -> Nanos {
        self.host.clock_step_back_ns.saturating_add(self.clocks.margin(one, other))
    }

    /// Whether `hold` could have revealed a violation: another client competed for its key, and it
    /// can be ordered against the holds of other hosts.
    #[inline]
    pub(crate) fn is_opportunity(&self, hold: &Hold) -> bool {
        hold.contended && (self.clocks.widest == 0 || self.clocks.resolves(hold, 0))
    }

    /// Whether the trial ended during `wait`.
    pub(crate) fn was_cancelled(&self, wait: &Wait) -> bool {
        self.called_off.binary_search(&wait.op).is_ok()
    }

    /// Whether any acquisition was contended.
    pub(crate) fn is_contended(&self) -> bool {
        self.holds().iter().any(|hold| hold.contended)
    }

    /// Whether `op` was interrupted. Its half-finished work does not count against the lock.
    pub fn interrupted(&self, op: OpId) -> bool {
        self.cut_short.binary_search(&op).is_ok()
    }

    /// The length of `from..to` in which all clients could run. A checker blames a lock for no more.
    pub(crate) fn running_time(&self, from: Nanos, to: Nanos) -> Nanos {
        time_outside(&self.stalls, from, to)
    }
}

/// Checks one kind of violation. Implementations are pure: they use no clock, no randomness and no
/// input but the history.
pub trait Checker {
    /// The kind of violation that this checker detects.
    fn kind(&self) -> ViolationKind;

    /// Checks `history`. If the history is truncated, a proved violation is still `violated`, and
    /// any other result is `unknown`.
    fn check(&self, history: &History) -> Finding;
}
