//! The names that a trial uses on servers. Its keys are found and deleted by these names only.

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
