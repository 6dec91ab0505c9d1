//! The load hosts of a distributed trial, and their clocks.
//!
//! Each host records its histories on its own monotonic clock. The controller takes [`Probe`]s of
//! that clock, and saves them in the [`RemoteHost`]. When the trial is checked, a [`ClockMap`]
//! built from the probes converts the host's times to the controller's clock, and bounds the error
//! of that conversion. Checkers allow for the error whenever they compare times of two hosts.

mod clock;

use serde::{Deserialize, Serialize};

pub use self::clock::{ClockMap, Probe, UNBOUNDED, drift};

/// One load host (a remote machine that generates load), as saved in `trial.json`. Its histories
/// are saved with the times of its own clock.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoteHost {
    /// Its name, unique within the run.
    pub name: String,
    /// The numbers of the agents (load processes) that it ran.
    pub agents: Vec<u32>,
    /// The first and last worker of each of its instances.
    pub workers: Vec<(u32, u32)>,
    /// The offset of its clock, as estimated when the controller sent the start command.
    pub offset_ns: i64,
    /// The requested start time, on its clock.
    pub start: u64,
    /// How long after `start` the command reached its agents; 0 if it was in time.
    pub late_ns: u64,
    /// The largest backward step of its monotonic clock between CPU cores.
    pub clock_step_back_ns: u64,
    /// The readings of its clock that bound its offset from the controller's.
    pub probes: Vec<Probe>,
    /// The operations scheduled for it within the measurement window; `None` for closed-loop load.
    pub scheduled: Option<u64>,
    /// Its CPU utilisation during the window, in percent.
    pub cpu_percent: Option<u64>,
    /// Why its results are missing, if they are.
    pub lost: Option<String>,
}

impl RemoteHost {
    /// The map that converts its timestamps to the controller's clock.
    pub fn clock(&self) -> ClockMap {
        ClockMap::new(&self.probes, self.clock_step_back_ns)
            .unwrap_or_else(|| ClockMap::unbounded(self.offset_ns))
    }
}
