//! How the clients used the lock service: deadlocks, rebuilds, requests, leases and waiting time.

use history::event::Nanos;
use history::trial::TrialFacts;

use crate::analysis::checker::History;
use crate::analysis::window::Window;
use crate::check::impact;
use crate::check::trial_result::TrialMetrics;
use crate::metrics::deadlocks::Deadlocks;
use crate::run::queries::serving::REBUILDS;
use crate::workload::cache::whole_rebuilds;

/// Adds the deadlocks, the rebuilds, the requests, the use of leases and the waiting time to `metrics`.
pub(super) fn add(
    metrics: &mut TrialMetrics,
    facts: &TrialFacts,
    history: &History,
    window: Window<'_>,
) {
    // Only transfers between accounts take several locks, and so can deadlock.
    if let (Some(service), Some(_)) = (&mut metrics.service, &history.aftermath.accounts) {
        service.deadlocks = Some(Deadlocks::of(history, window));
    }

    if let Some(count) = whole_rebuilds(history, window, facts.window_end) {
        metrics.counts.insert(REBUILDS.to_owned(), count);
    }

    let requests =
        facts.agents.iter().try_fold(0, |sum: u64, agent| sum.checked_add(agent.requests?));
    metrics.requests = requests.map(|requests| (requests, history.holds().len() as u64));

    metrics.leased = history
        .holds()
        .first()
        .map(|hold| hold.valid_until() != Nanos::MAX || facts.renewed_lease_ns.is_some());
    metrics.waiting_ns = facts.servers_seen.map(|seen| impact::waiting_time(history, seen));
}
