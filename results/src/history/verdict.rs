//! What the judge may say, and the kinds of violation it knows.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::history::event::{Event, Nanos};
use crate::text::lang::Lang;

/// Result of a check: a violation is proved, none was seen, or the history is inconclusive.
///
/// Ordered so that `max` merges: violated beats unknown beats valid.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum Verdict {
    /// No violation in a complete history with enough exposures.
    Valid,
    /// The history is inconclusive; the finding gives the reason.
    Unknown,
    /// At least one violation is proved.
    Violated,
}

/// A kind of violation (the codes A1 to A20 are those of `docs/correctness.md`).
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum ViolationKind {
    /// A1: two definite holds of one key intersect.
    MutualExclusion,
    /// A2: a write was applied after that of a later holder.
    StaleWriteAccepted,
    /// A3: a later acquisition did not get a higher token.
    TokenNotMonotonic,
    /// A4: a release removed another client's lock.
    NonOwnerRelease,
    /// A5: a lost lease was used without notice.
    LossUnnoticed,
    /// A6: lock state remained after its clients finished.
    Leak,
    /// A7: units were sold beyond available stock.
    Oversell,
    /// A8: an acknowledged update was lost.
    LostUpdate,
    /// A9: rebuilt more than once.
    DuplicateRebuild,
    /// A10: admitted more than the rule allows.
    OverAdmission,
    /// A11: served out of order.
    FifoInversion,
    /// A12: a writer overlapped with another holder.
    ReaderWriterOverlap,
    /// A13: more holders than permits.
    PermitOverIssue,
    /// A14: a waiter was overtaken too often.
    Starvation,
    /// A15: a job ran twice.
    DoubleRun,
    /// A16: the server keeps a lock that no client believes it holds.
    PhantomHold,
    /// A17: a release misreported its effect.
    FalseRelease,
    /// A18: the lock was free, but no waiter was woken.
    LostWakeUp,
    /// A19: owned on two servers at once.
    SplitGrant,
    /// A20: the lease had expired before acquire returned.
    GrantBornDead,
}

/// What kind of promise a violation breaks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Promise {
    /// Nothing bad happens: always counted.
    Safety,
    /// Something good happens in the end: counted where the strategy claims it.
    Liveness,
    /// The lock is honest and tidy: counted where the strategy claims it.
    Hygiene,
}

impl ViolationKind {
    /// Every kind, in the order of its code.
    pub const ALL: [Self; 20] = [
        Self::MutualExclusion,
        Self::StaleWriteAccepted,
        Self::TokenNotMonotonic,
        Self::NonOwnerRelease,
        Self::LossUnnoticed,
        Self::Leak,
        Self::Oversell,
        Self::LostUpdate,
        Self::DuplicateRebuild,
        Self::OverAdmission,
        Self::FifoInversion,
        Self::ReaderWriterOverlap,
        Self::PermitOverIssue,
        Self::Starvation,
        Self::DoubleRun,
        Self::PhantomHold,
        Self::FalseRelease,
        Self::LostWakeUp,
        Self::SplitGrant,
        Self::GrantBornDead,
    ];

    /// The name used in YAML, gates, reports and run.json.
    pub const fn name(self) -> &'static str {
        match self {
            Self::MutualExclusion => "mutual-exclusion",
            Self::StaleWriteAccepted => "stale-write-accepted",
            Self::TokenNotMonotonic => "token-not-monotonic",
            Self::NonOwnerRelease => "non-owner-release",
            Self::LossUnnoticed => "loss-unnoticed",
            Self::Leak => "leak",
            Self::Oversell => "oversell",
            Self::LostUpdate => "lost-update",
            Self::DuplicateRebuild => "duplicate-rebuild",
            Self::OverAdmission => "over-admission",
            Self::FifoInversion => "fifo-inversion",
            Self::ReaderWriterOverlap => "reader-writer-overlap",
            Self::PermitOverIssue => "permit-over-issue",
            Self::Starvation => "starvation",
            Self::DoubleRun => "double-run",
            Self::PhantomHold => "phantom-hold",
            Self::FalseRelease => "false-release",
            Self::LostWakeUp => "lost-wake-up",
            Self::SplitGrant => "split-grant",
            Self::GrantBornDead => "grant-born-dead",
        }
    }

    /// What a violation of this kind breaks, as a sentence without its full stop.
    pub const fn demand(self) -> &'static str {
        match self {
            Self::MutualExclusion => "A lock has one holder at a time",
            Self::StaleWriteAccepted => {
                "The resource must not accept a write from an earlier holder"
            }
            Self::TokenNotMonotonic => "A later acquisition must have a higher fencing token",
            Self::NonOwnerRelease => "A release must not remove another client's lock",
            Self::LossUnnoticed => "A holder that loses its lock must be notified",
            Self::Leak => {
                "Lock state left on the server must expire; otherwise it may block a key forever"
            }
            Self::Oversell => "Sales must not exceed the available stock",
            Self::LostUpdate => "An acknowledged write must not be lost to another client's write",
            Self::DuplicateRebuild => {
                "An expired value must be rebuilt only once, by the lock holder"
            }
            Self::OverAdmission => "A rate or concurrency limit must not be exceeded",
            Self::FifoInversion => "Queued clients must be served in arrival order",
            Self::ReaderWriterOverlap => "A writer must have exclusive access",
            Self::PermitOverIssue => {
                "Holders must not outnumber permits, and the total number of permits must stay constant"
            }
            Self::Starvation => "A waiter must not be overtaken indefinitely",
            Self::DoubleRun => "A job takes effect once for each tick",
            Self::PhantomHold => "The server must not keep a lock that no client believes it holds",
            Self::FalseRelease => "A release must report its effect correctly",
            Self::LostWakeUp => "A free lock must be handed to a waiting client",
            Self::SplitGrant => "A lock must not be owned on two servers at once",
            Self::GrantBornDead => "A lease must still be valid when acquire returns",
        }
    }

    /// What a violation of this kind breaks.
    pub const fn promise(self) -> Promise {
        match self {
            Self::MutualExclusion
            | Self::StaleWriteAccepted
            | Self::TokenNotMonotonic
            | Self::NonOwnerRelease
            | Self::Oversell
            | Self::LostUpdate
            | Self::DuplicateRebuild
            | Self::OverAdmission
            | Self::ReaderWriterOverlap
            | Self::PermitOverIssue
            | Self::DoubleRun
            | Self::SplitGrant
            | Self::GrantBornDead => Promise::Safety,
            Self::Leak | Self::Starvation | Self::LostWakeUp => Promise::Liveness,
            Self::LossUnnoticed | Self::FifoInversion | Self::PhantomHold | Self::FalseRelease => {
                Promise::Hygiene
            }
        }
    }

    /// Whether this build looks for violations of this kind.
    pub const fn is_judged(self) -> bool {
        true
    }

    /// Whether a violation of this kind is two or more that hold a lock at the same time and must not.
    pub const fn is_overlap(self) -> bool {
        matches!(self, Self::MutualExclusion | Self::ReaderWriterOverlap | Self::PermitOverIssue)
    }

    /// Whether a violation of this kind is harm done to the register, rather than to the lock.
    pub const fn is_damage(self) -> bool {
        matches!(
            self,
            Self::StaleWriteAccepted
                | Self::Oversell
                | Self::LostUpdate
                | Self::DuplicateRebuild
                | Self::OverAdmission
                | Self::DoubleRun
        )
    }
}

/// What proves a violation in a distributed trial.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Proof {
    /// The order of accesses at the resource store.
    Sequence,
    /// Times of different hosts, further apart than their offset bounds. Assumes the drift limit.
    ClockBounds,
    /// Times of one host.
    SameClock,
    /// Replies or the final state of the lock server.
    Server,
}

impl Proof {
    pub(crate) const fn name(self, lang: Lang) -> &'static str {
        match self {
            Self::Sequence => {
                lang.pick("the resource store's sequence numbers", "资源存储的序列号")
            }
            Self::ClockBounds => lang.pick("clock offset bounds", "时钟偏移区间"),
            Self::SameClock => lang.pick("the clock of one host", "同一主机的时钟"),
            Self::Server => lang.pick("the lock server's state", "锁服务端的状态"),
        }
    }
}

/// One proved breach.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Violation {
    /// What was breached.
    pub kind: ViolationKind,
    /// For overlaps: both holders rightly believed in their lease at the same instant. `None` if nobody knows when one ended.
    pub within_lease: Option<bool>,
    /// One sentence for a human, with names and figures.
    pub what: String,
    /// The events that prove it, in order of time; a few at most.
    pub evidence: Vec<Event>,
    /// What proves it, in a distributed trial.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub proof: Option<Proof>,
}

/// What one checker found in one trial.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    /// What was looked for.
    pub kind: ViolationKind,
    /// The answer.
    pub verdict: Verdict,
    /// How often it was breached.
    pub count: u64,
    /// Of these, with both leases good (overlaps only; 0 elsewhere).
    pub within_lease: u64,
    /// Of these, after a lease had ended (overlaps only; 0 elsewhere).
    pub past_lease: u64,
    /// How often it could have been breached.
    pub exposures: u64,
    /// Why the verdict is `unknown`, in words.
    pub reason: Option<String>,
    /// Whether all was seen, and the case in which it could have been breached never came up: then it decides nothing.
    #[serde(default)]
    pub untried: bool,
    /// The first few breaches.
    pub violations: Vec<Violation>,
    /// The count by what proves it; empty unless the trial was distributed.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub proofs: BTreeMap<Proof, u64>,
    /// When each breach came about that did so at an instant. Not saved.
    #[serde(skip)]
    pub instants: Vec<Nanos>,
}

impl Finding {
    /// Turns `valid` into `unknown` for this `reason`. A proved violation stays.
    pub(crate) fn cast_doubt(&mut self, reason: &str) {
        if self.verdict == Verdict::Valid {
            self.verdict = Verdict::Unknown;
            self.reason = Some(reason.to_owned());
        }
    }
}
