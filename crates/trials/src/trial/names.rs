//! The names that a trial uses on servers. Its keys are found and deleted by these names only.

use generator::rehearsal;
use plan::resolved::ResolvedCell;
use workloads::workload::Workload;

use crate::trial::schedule::Job;

/// Names of one trial.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TrialNames {
    /// Prefix of every lock.
    pub lock_prefix: String,
    /// Prefix of every resource key.
    pub register_prefix: String,
    /// How many lock keys there are.
    pub keys: u32,
}

impl TrialNames {
    /// The names for `job`, which runs `workload` in the run with the key prefix `prefix`.
    pub fn of(prefix: &str, job: &Job<'_>, workload: &dyn Workload) -> Self {
        let prefix = format!("{prefix}:{}:{}", job.tag, job.trial);
        Self {
            lock_prefix: format!("{prefix}:lock"),
            register_prefix: format!("{prefix}:register"),
            keys: workload.keys(job.cell.clients.total()),
        }
    }
}

/// The keys whose locks a trial of `cell` may have left: those that its load `used`, and those on
/// which its drivers rehearsed.
pub fn locked_keys(cell: &ResolvedCell, used: &[u32]) -> Vec<u32> {
    let keys = cell.workload.keys(cell.clients.total());
    let rehearsing = cell.strategy.driver().map_or(0, |_| cell.clients.instances);
    let rehearsed = (0..rehearsing).map(|instance| rehearsal::key(keys, instance));
    used.iter().copied().chain(rehearsed).collect()
}
