//! What the host of a trial did that bears on its verdicts.

use serde::{Deserialize, Serialize};

use crate::history::event::Nanos;
use crate::hosts::RemoteHost;

/// What is known of the host while a trial ran on it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct HostFacts {
    /// How far its monotonic clock steps back from one core to another, nanoseconds; 0 if nobody could measure it.
    pub clock_step_back_ns: Nanos,
    /// What happened to its clocks meanwhile that nobody had planned, in words: it slept, or its time was set.
    pub anomaly: Option<String>,
    /// From when to when everything on it stood still, as far as that was noticed. No two of them overlap.
    pub standstills: Vec<(Nanos, Nanos)>,
    /// Utilisation of the available CPUs during the window, percent.
    #[serde(default)]
    pub cpu_percent: Option<u64>,
    /// The load hosts of a distributed trial. The other fields then cover all of them, on the controller's clock.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub remote: Vec<RemoteHost>,
}

impl HostFacts {
    /// The index of the load host that ran `agent`.
    pub(crate) fn of_agent(&self, agent: u32) -> Option<usize> {
        self.remote.iter().position(|host| host.agents.contains(&agent))
    }

    /// For how much of the time `from..to` it did not stand still.
    pub(crate) fn awake(&self, from: Nanos, to: Nanos) -> Nanos {
        let still =
            |&(begun, ended): &(Nanos, Nanos)| ended.min(to).saturating_sub(begun.max(from));
        let still = self.standstills.iter().map(still).fold(0, Nanos::saturating_add);
        to.saturating_sub(from).saturating_sub(still)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_is_awake_where_it_did_not_stand_still() {
        let standstills = vec![(10, 20), (50, 80)];
        let host = HostFacts { standstills, ..HostFacts::default() };
        assert_eq!(host.awake(0, 100), 60);
        assert_eq!(host.awake(15, 60), 30);
        assert_eq!((host.awake(20, 50), host.awake(55, 70), host.awake(9, 3)), (30, 0, 0));
    }
}
