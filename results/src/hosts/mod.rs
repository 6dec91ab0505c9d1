//! The load hosts of a distributed trial, and their clocks.

mod clock;

use serde::{Deserialize, Serialize};

pub use self::clock::{ClockMap, Probe};
pub(crate) use self::clock::{UNBOUNDED, drift};

/// What `trial.json` saves of one load host. Its histories keep the times of its own clock.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoteHost {
    /// Unique in the run.
    pub name: String,
    /// The agents that it ran.
    pub agents: Vec<u32>,
    /// The first and last worker of each of its instances.
    pub workers: Vec<(u32, u32)>,
    /// The offset of its clock, as estimated when the controller sent the start command.
    pub offset_ns: i64,
    /// The requested start time, on its clock.
    pub start: u64,
    /// How long after `start` the command reached its agents; 0 if it was in time.
    pub late_ns: u64,
    /// How far its clock steps back between cores.
    pub clock_step_back_ns: u64,
    /// Its clock probes.
    pub probes: Vec<Probe>,
    /// Its share of an open-loop schedule within the window.
    pub scheduled: Option<u64>,
    /// Its CPU utilisation during the window, in percent.
    pub cpu_percent: Option<u64>,
    /// Why its results are missing, if they are.
    pub lost: Option<String>,
}

impl RemoteHost {
    /// Converts its times to the controller's clock.
    pub fn clock(&self) -> ClockMap {
        ClockMap::new(&self.probes, self.clock_step_back_ns)
            .unwrap_or_else(|| ClockMap::unbounded(self.offset_ns))
    }
}
