//! Verdicts, violation kinds and findings.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use text::lang::Lang;
use text::message::{Message, message};

use crate::event::{Event, Nanos};

/// Result of a check: a violation is proved, none was seen, or the history is inconclusive.
///
/// Ordered so that `max` merges: violated beats unknown beats valid.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum Verdict {
    /// No violation in a complete history with enough opportunities for one.
    Valid,
    /// The history is inconclusive; the finding gives the reason.
    Unknown,
    /// At least one violation is proved.
    Violated,
}

/// A kind of violation (the codes A1 to A25 are those of `docs/correctness.md`).
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum ViolationKind {
    /// A1: two clients certainly held one key at the same time.
    MutualExclusion,
    /// A2: a write was applied after that of a later holder.
    StaleWriteAccepted,
    /// A3: a later acquisition did not get a higher token.
    TokenNotMonotonic,
    /// A4: a release removed another client's lock.
    NonOwnerRelease,
    /// A5: a holder used a lost lock and was never notified.
    LossUnnoticed,
    /// A6: lock state remained after its clients finished.
    Leak,
    /// A7: units were sold beyond available stock.
    Oversell,
    /// A8: an acknowledged update was lost.
    LostUpdate,
    /// A9: an expired cache value was rebuilt more than once.
    DuplicateRebuild,
    /// A10: a rate or concurrency limiter admitted more requests than its limit allows.
    OverAdmission,
    /// A11: a queued waiter was served after a later arrival.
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
    /// A19: a lock was owned on two servers at once.
    SplitGrant,
    /// A20: the lease had expired before acquire returned.
    GrantBornDead,
    /// A21: a buyer of an application has more orders than are allowed.
    DuplicateOrder,
    /// A22: an application confirmed a sale, and stored no order.
    LostOrder,
    /// A23: an application's rate limiter rejected a user who had quota left.
    LockOut,
    /// A24: an application's cache served an old value for too long after an update.
    StaleRead,
    /// A25: a query that must return no row has returned one.
    BrokenInvariant,
}

/// The class of guarantee that a violation breaks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Promise {
    /// Nothing bad happens. Counts towards the verdict, unless the resource's own protection covers
    /// the violation.
    Safety,
    /// Something good eventually happens. Counts towards the verdict if the strategy guarantees it.
    Liveness,
    /// The lock reports its state correctly and behaves as documented. Counts towards the verdict
    /// if the strategy guarantees it.
    Hygiene,
}

impl ViolationKind {
    /// Every kind, in the order of its code.
    pub const ALL: [Self; 25] = [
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
        Self::DuplicateOrder,
        Self::LostOrder,
        Self::LockOut,
        Self::StaleRead,
        Self::BrokenInvariant,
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
            Self::DuplicateOrder => "duplicate-order",
            Self::LostOrder => "lost-order",
            Self::LockOut => "lock-out",
            Self::StaleRead => "stale-read",
            Self::BrokenInvariant => "broken-invariant",
        }
    }

    /// The requirement that this kind violates, as a sentence without a full stop.
    pub const fn requirement(self) -> &'static str {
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
            Self::DuplicateOrder => "A buyer must not get more orders than are allowed",
            Self::LostOrder => "A sale that was confirmed must have an order",
            Self::LockOut => "A user who has quota left must be admitted",
            Self::StaleRead => "A reader must see an acknowledged update within the allowed time",
            Self::BrokenInvariant => "The queries of `never` must return no row",
        }
    }

    /// The class of guarantee that this kind violates.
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
            | Self::GrantBornDead
            | Self::DuplicateOrder
            | Self::LostOrder
            | Self::LockOut
            | Self::StaleRead
            | Self::BrokenInvariant => Promise::Safety,
            Self::Leak | Self::Starvation | Self::LostWakeUp => Promise::Liveness,
            Self::LossUnnoticed | Self::FifoInversion | Self::PhantomHold | Self::FalseRelease => {
                Promise::Hygiene
            }
        }
    }

    /// Whether this kind is an overlap of holds that must exclude each other.
    pub const fn is_overlap(self) -> bool {
        matches!(self, Self::MutualExclusion | Self::ReaderWriterOverlap | Self::PermitOverIssue)
    }

    /// Whether this kind is a data anomaly in the protected resource, rather than a failure of the
    /// lock itself.
    pub const fn is_damage(self) -> bool {
        matches!(
            self,
            Self::StaleWriteAccepted
                | Self::Oversell
                | Self::LostUpdate
                | Self::DuplicateRebuild
                | Self::OverAdmission
                | Self::DoubleRun
        ) || self.is_of_application()
    }

    /// Whether only an application can have it. `run.json` and CSV list these kinds apart.
    pub const fn is_of_application(self) -> bool {
        matches!(
            self,
            Self::DuplicateOrder
                | Self::LostOrder
                | Self::LockOut
                | Self::StaleRead
                | Self::BrokenInvariant
        )
    }
}

/// What proves a violation in a distributed trial.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum Proof {
    /// The order of accesses at the resource store.
    Sequence,
    /// Timestamps of different hosts that are further apart than the possible error of their clock
    /// offsets. Assumes that the clocks drift apart by at most 1,000 ppm.
    ClockBounds,
    /// Timestamps of one host.
    SameClock,
    /// Replies or the final state of the lock server.
    Server,
}

impl Proof {
    pub const fn name(self, lang: Lang) -> &'static str {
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

/// One proved violation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Violation {
    /// The kind of violation.
    pub kind: ViolationKind,
    /// For overlaps: whether both leases were valid at the same instant. `None` if the end of a
    /// lease is unknown.
    pub within_lease: Option<bool>,
    /// A one-sentence description, with the operations and values involved.
    pub what: Message,
    /// A few events that prove it, in time order.
    pub evidence: Vec<Event>,
    /// What proves it, in a distributed trial.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub proof: Option<Proof>,
}

/// What one checker found in one trial.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    /// The kind of violation that was checked.
    pub kind: ViolationKind,
    /// The result of the check.
    pub verdict: Verdict,
    /// The number of violations.
    pub count: u64,
    /// Overlaps during which both leases were valid; 0 for other kinds.
    pub within_lease: u64,
    /// Overlaps that began after a lease had expired; 0 for other kinds.
    pub past_lease: u64,
    /// The number of opportunities for a violation.
    pub exposures: u64,
    /// Why the verdict is `unknown`.
    pub reason: Option<Message>,
    /// Whether the history is complete but the precondition for this kind never arose. The finding
    /// then does not affect the trial's verdict.
    #[serde(default)]
    pub untried: bool,
    /// The first few violations.
    pub violations: Vec<Violation>,
    /// Violation counts by proof; empty unless the trial was distributed.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub proofs: BTreeMap<Proof, u64>,
    /// The time of each violation that has one. Not saved.
    #[serde(skip)]
    pub instants: Vec<Nanos>,
}

/// Ends the reason of a finding that is `unknown` for lack of contention. No verdict depends on
/// it once its trial is checked, so its wording can change.
const UNCONTENDED: &str = " (too little contention)";

/// `reason` without that mark, which a quota that was not reached has too, even on a busy key.
pub fn unmarked(reason: &str) -> &str {
    reason.strip_suffix(UNCONTENDED).unwrap_or(reason)
}

impl Finding {
    /// Like [`Self::cast_doubt`], if the cause is lack of contention.
    pub fn doubt_contention(&mut self, what: &Message) {
        self.cast_doubt(&message!("unknown-uncontended", what));
    }

    /// Whether [`Self::doubt_contention`] gave it its reason.
    pub fn lacks_contention(&self) -> bool {
        self.reason.as_ref().is_some_and(|reason| reason.ends_with(UNCONTENDED))
    }

    /// Changes a `valid` verdict to `unknown` with this `reason`. Other verdicts are unchanged.
    pub fn cast_doubt(&mut self, reason: &Message) {
        if self.verdict == Verdict::Valid {
            self.verdict = Verdict::Unknown;
            self.reason = Some(reason.clone());
        }
    }
}
