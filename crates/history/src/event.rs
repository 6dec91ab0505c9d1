//! The events of a history, and the ids, outcomes and flags that they carry.
//!
//! The resource store is the Redis server that holds the data that the lock protects. It gives each
//! access a sequence number, which orders accesses without a clock. In a SQL store that number is
//! 0.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use zerocopy::{FromZeros, Immutable, IntoBytes, KnownLayout, TryFromBytes};

use crate::hosts::ClockMap;

/// A `CLOCK_MONOTONIC` timestamp of the recording host, in nanoseconds.
///
/// Timestamps from different hosts, boots or time namespaces must never be compared directly. The
/// header of a history identifies its clock.
pub type Nanos = u64;

/// The `arg` of an `AcquireCall` within the hold of a replayed request. The metrics of such an operation are
/// those of its outermost lock, whose hold includes this one.
pub const INNER_LOCK: u64 = 1;

/// An operation id, unique within a trial: the worker in the upper 24 bits, and a per-worker
/// counter in the lower 40.
#[derive(
    Debug,
    Clone,
    Copy,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Serialize,
    Deserialize,
    FromZeros,
    IntoBytes,
    KnownLayout,
    Immutable,
)]
#[repr(transparent)]
#[serde(transparent)]
pub struct OpId(pub u64);

impl OpId {
    /// The `sequence`-th operation of `worker`.
    pub const fn new(worker: u32, sequence: u64) -> Self {
        Self(((worker as u64) << 40) | (sequence & 0xff_ffff_ffff))
    }

    /// The worker's number, unique within the trial.
    pub const fn worker(self) -> u32 {
        (self.0 >> 40) as u32
    }

    /// The index of the operation within its worker, from 0.
    pub const fn sequence(self) -> u64 {
        self.0 & 0xff_ffff_ffff
    }
}

/// What happened. The numbers are the on-disk codes and never change.
#[derive(
    Debug,
    Clone,
    Copy,
    PartialEq,
    Eq,
    Serialize,
    Deserialize,
    TryFromBytes,
    IntoBytes,
    KnownLayout,
    Immutable,
)]
#[serde(rename_all = "kebab-case")]
#[repr(u8)]
pub enum EventKind {
    /// A worker took the operation. `arg`: its scheduled start; `seq`: when the load generator
    /// dispatched it.
    Start = 1,
    /// Acquire is about to be called. The clock is read before any request is sent. `arg`: [`INNER_LOCK`] or 0;
    /// `seq`: the number of the lock's family in a capture, from 1, or else 0.
    AcquireCall = 2,
    /// Acquire returned. On success, `arg`: when the successful request was sent; `seq`: the end of
    /// the lease (0 if it has none).
    AcquireReturn = 3,
    /// `arg`: the fencing token of the acquisition. Recorded only for locks with tokens.
    Token = 4,
    /// The resource store acknowledged entry into the critical section. `arg`: other clients
    /// inside; `seq`: the store's sequence number.
    Enter = 5,
    /// The resource store answered a read. `arg`: workload-specific; `seq`: the store's sequence
    /// number.
    Read = 6,
    /// The resource store answered a write. `arg`: workload-specific; `seq`: the store's sequence
    /// number. `Fail` means that the resource-side protection rejected the write.
    Write = 7,
    /// The resource store acknowledged exit from the critical section. `seq`: the store's sequence
    /// number.
    Exit = 8,
    /// The client checked its lease and found it valid (`Ok`) or lost (`Fail`).
    Check = 9,
    /// The lock notified its holder that the lease was lost. `arg`: the time of the notification,
    /// or 0 if it is the time of the event.
    LostSignal = 10,
    /// Release is about to be called. The clock is read before any request is sent. `arg`: the
    /// nanoseconds of simulated work since the lock was acquired, as measured, and at least 1. It
    /// is 0 if they were not recorded, as for the release of a re-entry.
    ReleaseCall = 11,
    /// Release returned. `arg`: a [`Released`] code.
    ReleaseReturn = 12,
    /// The operation ended. `arg`: an [`Outcome`] code; `seq`: the sleeps of a polling lock between
    /// its acquire attempts, with their number in the upper 16 bits and their total measured length
    /// in microseconds in the lower 48.
    Finish = 13,
    /// A renewal was sent (`Info`) or answered. `arg`: the new end of the lease, or 0 if the client
    /// does not report it.
    Renew = 14,
    /// A position in the lock's queue was acknowledged (`Ok`) or lost (`Fail`). `arg`: the
    /// position, or 0 if unknown.
    Enqueued = 15,
    /// A fault began; written by the controller. `arg`: index of the fault.
    FaultBegin = 16,
    /// A fault was healed; written by the controller. `arg`: index of the fault.
    FaultEnd = 17,
    /// An agent (load process) was confirmed dead. `arg`: index of the agent.
    Obituary = 18,
    /// The client waited for a pooled connection; `arg`: nanoseconds.
    PoolWait = 19,
    /// The operation passed a fault injection point; `arg`: index of the point.
    Point = 20,
    /// The holder finished and deliberately lets its lease expire instead of releasing the lock.
    /// `arg`: when the hold ends.
    Lapse = 21,
}

impl EventKind {
    /// Whether the event reports a fault or an agent's death rather than a step of an operation.
    pub const fn is_news(self) -> bool {
        matches!(self, Self::FaultBegin | Self::FaultEnd | Self::Obituary)
    }

    /// Decodes an on-disk code; `None` if this build does not know it.
    pub const fn from_code(code: u8) -> Option<Self> {
        Some(match code {
            1 => Self::Start,
            2 => Self::AcquireCall,
            3 => Self::AcquireReturn,
            4 => Self::Token,
            5 => Self::Enter,
            6 => Self::Read,
            7 => Self::Write,
            8 => Self::Exit,
            9 => Self::Check,
            10 => Self::LostSignal,
            11 => Self::ReleaseCall,
            12 => Self::ReleaseReturn,
            13 => Self::Finish,
            14 => Self::Renew,
            15 => Self::Enqueued,
            16 => Self::FaultBegin,
            17 => Self::FaultEnd,
            18 => Self::Obituary,
            19 => Self::PoolWait,
            20 => Self::Point,
            21 => Self::Lapse,
            _ => return None,
        })
    }
}

/// Whether a step happened, did not happen, or cannot be known.
#[derive(
    Debug,
    Clone,
    Copy,
    PartialEq,
    Eq,
    Serialize,
    Deserialize,
    TryFromBytes,
    IntoBytes,
    KnownLayout,
    Immutable,
)]
#[serde(rename_all = "kebab-case")]
#[repr(u8)]
pub enum StepOutcome {
    /// It happened.
    Ok = 0,
    /// It certainly did not happen.
    Fail = 1,
    /// It may have happened.
    Info = 2,
}

impl StepOutcome {
    /// Decodes an on-disk code.
    pub const fn from_code(code: u8) -> Option<Self> {
        Some(match code {
            0 => Self::Ok,
            1 => Self::Fail,
            2 => Self::Info,
            _ => return None,
        })
    }
}

/// Outcome of an operation, as seen by the client.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
#[repr(u8)]
pub enum Outcome {
    /// The lock was acquired and the work completed.
    Granted = 0,
    /// The lock was not acquired in time.
    Denied = 1,
    /// The workload rejected the operation (sold out, rate limited).
    Refused = 2,
    /// The operation failed and definitely had no effect.
    Error = 3,
    /// It may have had an effect.
    Unknown = 4,
    /// The run ended first.
    Cancelled = 5,
}

impl Outcome {
    /// Every outcome, in the order in which results list them.
    pub const ALL: [Self; 6] =
        [Self::Granted, Self::Denied, Self::Refused, Self::Error, Self::Unknown, Self::Cancelled];

    /// The name used in reports, run.json and tags of histograms.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Granted => "granted",
            Self::Denied => "denied",
            Self::Refused => "refused",
            Self::Error => "error",
            Self::Unknown => "unknown",
            Self::Cancelled => "cancelled",
        }
    }

    /// Decodes an on-disk code.
    pub const fn from_code(code: u64) -> Option<Self> {
        Some(match code {
            0 => Self::Granted,
            1 => Self::Denied,
            2 => Self::Refused,
            3 => Self::Error,
            4 => Self::Unknown,
            5 => Self::Cancelled,
            _ => return None,
        })
    }
}

/// The result that a release reported.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[repr(u8)]
pub enum Released {
    /// The server removed a lock.
    Removed = 0,
    /// The server replied that this client did not hold the lock.
    NotHeld = 1,
    /// The lock does not report the effect of a release.
    Unverified = 2,
}

impl Released {
    /// Decodes an on-disk code.
    pub const fn from_code(code: u64) -> Option<Self> {
        Some(match code {
            0 => Self::Removed,
            1 => Self::NotHeld,
            2 => Self::Unverified,
            _ => return None,
        })
    }
}

/// One step of an operation. It takes 40 bytes, with the same layout on disk as in memory (see
/// `docs/agent-protocol.md`).
#[derive(
    Debug,
    Clone,
    Copy,
    PartialEq,
    Eq,
    Serialize,
    Deserialize,
    TryFromBytes,
    IntoBytes,
    KnownLayout,
    Immutable,
)]
#[repr(C)]
pub struct Event {
    /// The timestamp, taken on the recording thread.
    pub at: Nanos,
    /// The operation that the event belongs to.
    pub op: OpId,
    /// Index of the lock key within the trial.
    pub key: u32,
    /// What happened.
    pub kind: EventKind,
    /// Whether the step happened, did not happen, or may have happened.
    pub outcome: StepOutcome,
    /// Bits of [`flags`].
    #[serde(default)]
    pub flags: u16,
    /// An argument whose meaning depends on `kind`; see `EventKind`.
    #[serde(default)]
    pub arg: u64,
    /// The resource store's sequence number, unless the kind defines another meaning; 0 if none.
    #[serde(default)]
    pub seq: u64,
}

impl Event {
    /// Converts all times of an event from the clock of a load host to the controller's clock.
    #[must_use]
    pub fn converted(mut self, clock: &ClockMap) -> Self {
        use EventKind::{AcquireReturn, Lapse, LostSignal, Renew, Start};
        self.at = clock.convert(self.at);
        if matches!(self.kind, Start | AcquireReturn | LostSignal | Renew | Lapse) {
            self.arg = clock.convert(self.arg);
        }
        if matches!(self.kind, Start | AcquireReturn) {
            self.seq = clock.convert(self.seq);
        }
        self
    }
}

/// Bits of [`Event::flags`].
pub mod flags {
    /// A shared (reader's) hold.
    pub const SHARED: u16 = 1;
    /// A hold of one of a semaphore's permits.
    pub const PERMIT: u16 = 1 << 1;
    /// The client checks its lease (`deadline` or `lost-signal`), so it certainly held the lock
    /// only until its last successful check.
    pub const CHECKING_CALLER: u16 = 1 << 2;
    /// Reserved: lockbench neither sets nor reads it.
    pub const WAITED: u16 = 1 << 3;
    /// On `Start`: the client retries a request that did not succeed.
    pub const RETRY: u16 = 1 << 4;
    /// On `Start`: a duplicate submission of an earlier request.
    pub const DOUBLE: u16 = 1 << 5;
    /// The workload continues without the lock if the acquire is denied.
    pub const OPTIONAL: u16 = 1 << 6;
    /// On `Read` or `Write`: the resource rejected the access because it had already seen a higher
    /// fencing token.
    pub const STALE: u16 = 1 << 7;
    /// The workload only reads under this lock, whether or not the lock has a shared mode. After an
    /// `OPTIONAL` acquire that was denied: it has read a fresh value without the lock.
    pub const READER: u16 = 1 << 8;
    /// The event belongs to a re-entry: a nested acquire or release of a lock that the client
    /// already holds.
    pub const AGAIN: u16 = 1 << 9;
    /// On `ReleaseReturn`: the release succeeded, but the server replied that the client still
    /// holds the lock.
    pub const STILL_HELD: u16 = 1 << 10;
    /// An operation of a contender: an extra client that tries a lock once when a fault may have
    /// freed it. It is checked like any other, but is not part of the load.
    pub const CONTENDER: u16 = 1 << 11;
    /// On `AcquireReturn`: the server rejected the acquire to end a deadlock. On `LostSignal`: the
    /// server ended the lock's transaction in reply to a statement, and `arg` is when that was
    /// sent.
    pub const ABORTED: u16 = 1 << 12;
    /// Derived, never recorded: the operation wrote after its release had returned. It uses the bit
    /// of `WAITED`, which is cleared when events are read.
    pub const WROTE_AFTER_RELEASE: u16 = WAITED;
    /// Derived, never recorded: the acquire may have ended with an error instead of a rejection.
    pub const ACQUIRE_FAILED: u16 = 1 << 13;
    /// Derived, never recorded: a release of the operation failed or was not answered.
    pub const RELEASE_FAILED: u16 = 1 << 14;
    /// Derived, never recorded: the client signalled the loss of the lock.
    pub const LOSS_SIGNALLED: u16 = 1 << 15;
}
