//! Host conditions that affect the verdicts of a trial.

use serde::{Deserialize, Serialize};

use crate::event::Nanos;
use crate::hosts::RemoteHost;

/// Observations of the host during a trial.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct HostFacts {
    /// The largest backward step of the monotonic clock between cores, in nanoseconds; 0 if it
    /// could not be measured.
    pub clock_step_back_ns: Nanos,
    /// Describes an unplanned clock event during the trial: the host was suspended, or its clock
    /// was set.
    pub anomaly: Option<String>,
    /// The start and end of each detected stall of the whole host. The intervals do not overlap.
    pub standstills: Vec<(Nanos, Nanos)>,
    /// Utilisation of the available CPUs during the measurement window, in percent.
    #[serde(default)]
    pub cpu_percent: Option<u64>,
    /// Whether the lock's servers ran on JVMs without their optimising compiler, so that the times are
    /// upper bounds.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub cold_servers: bool,
    /// The load hosts of a distributed trial. The other fields then cover all of them, on the
    /// controller's clock.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub remote: Vec<RemoteHost>,
}

impl HostFacts {
    /// The index of the load host that ran `agent`.
    pub fn of_agent(&self, agent: u32) -> Option<usize> {
        self.remote.iter().position(|host| host.agents.contains(&agent))
    }

    /// The length of `from..to`, excluding host stalls.
    pub fn running_time(&self, from: Nanos, to: Nanos) -> Nanos {
        time_outside(&self.standstills, from, to)
    }
}

/// A time in which the thread of one instance did not run, on the clock of its host.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClientStall {
    /// A worker of that instance.
    pub worker: u32,
    pub from: Nanos,
    pub to: Nanos,
}

/// The length of `from..to` outside the `stalls`, which do not overlap.
pub fn time_outside(stalls: &[(Nanos, Nanos)], from: Nanos, to: Nanos) -> Nanos {
    let stalled = |&(begun, ended): &(Nanos, Nanos)| ended.min(to).saturating_sub(begun.max(from));
    let stalled = stalls.iter().map(stalled).fold(0, Nanos::saturating_add);
    to.saturating_sub(from).saturating_sub(stalled)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn running_time_excludes_stalls() {
        let standstills = vec![(10, 20), (50, 80)];
        let host = HostFacts { standstills, ..HostFacts::default() };
        assert_eq!(host.running_time(0, 100), 60);
        assert_eq!(host.running_time(15, 60), 30);
        assert_eq!(
            (host.running_time(20, 50), host.running_time(55, 70), host.running_time(9, 3)),
            (30, 0, 0)
        );
    }
}
