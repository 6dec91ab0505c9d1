//! The messages between the controller and a directed agent: JSON lines with the number of their
//! call. Calls run concurrently, so answers come in any order.

use std::collections::BTreeMap;
use std::num::NonZeroU32;
use std::path::PathBuf;
use std::time::Duration;

use plan::{Chosen, Lock};
use serde::{Deserialize, Serialize};
use strategies::strategy::BackendKind;

/// The first line, in place of an assignment.
pub(crate) const GREETING: &str = "\"directed\"";

/// A call to the application instance `instance`.
#[derive(Serialize, Deserialize)]
pub(super) struct Order {
    pub(super) number: u64,
    pub(super) instance: u32,
    pub(super) call: Call,
}

#[derive(Serialize, Deserialize)]
pub enum Call {
    Open {
        strategy: Chosen,
        servers: Servers,
        workers: u32,
    },
    Acquire {
        worker: u32,
        key: String,
        mode: Mode,
        lock: Lock,
    },
    /// Releases the worker's latest acquisition of `key`.
    Release {
        worker: u32,
        key: String,
    },
    /// Like `Release`, but asks when the holder was told that it had lost the lock.
    Abandon {
        worker: u32,
        key: String,
    },
    /// Cancels the calls of the instance, and closes it.
    Close,
    /// Asks for the offset of the wall clock from `CLOCK_MONOTONIC`.
    Clock,
}

/// The endpoints of an instance, with credentials.
#[derive(Serialize, Deserialize)]
pub struct Servers {
    pub redis: Option<String>,
    pub redis_quorum: Vec<String>,
    pub services: BTreeMap<BackendKind, String>,
    /// The directory of the driver's socket.
    pub folder: Option<PathBuf>,
}

/// The serializable form of [`strategies::lock::Mode`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Mode {
    Exclusive,
    Shared,
    Permit(NonZeroU32),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Answer {
    /// The instance is open. Carries the session timeout, if the servers negotiated one.
    Opened(Option<Duration>),
    /// The lock was acquired. Carries the fencing token, if there is one.
    Granted(Option<u64>),
    Denied,
    Removed,
    NotHeld,
    Unverified,
    /// When the holder was told of its loss, in nanoseconds of `CLOCK_MONOTONIC`.
    Told(Option<u64>),
    Closed,
    /// The offset of the wall clock from `CLOCK_MONOTONIC`, in nanoseconds.
    Clock(i64),
    Failed(String),
    /// The driver has exited or broken its protocol.
    DriverFailed(String),
    /// The controller stopped waiting. An agent never sends this.
    Silent,
}

/// An answer, with the agent's times of `CLOCK_MONOTONIC` before and after the call.
#[derive(Serialize, Deserialize)]
pub(super) struct Report {
    pub(super) number: u64,
    pub(super) called: u64,
    pub(super) returned: u64,
    pub(super) answer: Answer,
}
