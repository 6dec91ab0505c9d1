//! Sums the counters that servers and agents reported for a trial.

use std::collections::BTreeMap;

use history::trial::{ServerFacts, TrialFacts, WITNESS};
use history::wake_ups::WakeUps;

use crate::check::trial_result::TrialMetrics;

impl TrialMetrics {
    /// Fills in the counters of the lock servers, the driver and the agents from `facts`.
    pub(crate) fn add_costs(&mut self, facts: &TrialFacts) {
        // What the resource store costs is not attributed to the lock.
        let of_lock = || facts.servers.iter().filter(|(name, _)| *name != WITNESS);
        // The sum is unknown if any server did not report the counter.
        let sum = |cost: fn(&ServerFacts) -> Option<u64>| {
            let costs = of_lock().map(|(_, server)| cost(server));
            costs.reduce(|sum, cost| Some(sum?.saturating_add(cost?))).flatten()
        };
        self.commands = sum(|server| server.commands);
        self.server_requests = sum(|server| server.requests);
        self.bytes = sum(|server| server.bytes);
        self.server_cpu_us = sum(|server| server.cpu_us);
        self.syncs = sum(|server| server.syncs);
        self.sync_us = sum(|server| server.sync_us);
        self.watches = sum(|server| server.watches);

        for (name, server) in &facts.servers {
            if let Some(slow) = server.slowlog.as_ref().filter(|slow| !slow.is_empty()) {
                self.slowlog.insert(name.clone(), slow.clone());
            }
        }

        self.driver.clone_from(&facts.driver);
        self.driver_cpu_us = facts.driver_cpu_us;

        let agents = facts.agents.iter().map(|agent| agent.cpu_us);
        self.agent_cpu_us = agents.reduce(|sum, cpu| Some(sum?.saturating_add(cpu?))).flatten();
        self.wake_ups = WakeUps::sum(facts.agents.iter().map(|agent| agent.wake_ups));
        self.session_timeout = facts.agents.iter().filter_map(|agent| agent.session_timeout).max();
        for agent in &facts.agents {
            add_counts(&mut self.errors, &agent.errors);
            self.request_errors.merge(&agent.request_errors);
            self.scripts_reloaded = self.scripts_reloaded.saturating_add(agent.scripts_reloaded);
        }
    }
}

/// Adds `more` to `counts`, name by name.
pub(crate) fn add_counts(counts: &mut BTreeMap<String, u64>, more: &BTreeMap<String, u64>) {
    for (name, count) in more {
        let sum = counts.entry(name.clone()).or_default();
        *sum = sum.saturating_add(*count);
    }
}
