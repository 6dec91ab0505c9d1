//! The names that a trial uses on servers: by them alone its keys are found and deleted.

use workloads::workload::Workload;

use crate::trial::schedule::Job;

/// Names of one trial.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TrialNames {
    /// Prefix of every lock.
    pub lock_prefix: String,
    /// Prefix of every key of the register.
    pub register_prefix: String,
    /// How many lock keys there are.
    pub keys: u32,
}

impl TrialNames {
    /// The names of `job`, which carries out `workload` in the run whose keys begin with `prefix`.
    pub fn of(prefix: &str, job: &Job<'_>, workload: &dyn Workload) -> Self {
        let prefix = format!("{prefix}:{}:{}", job.tag, job.trial);
        Self {
            lock_prefix: format!("{prefix}:lock"),
            register_prefix: format!("{prefix}:register"),
            keys: workload.keys(job.cell.clients.total()),
        }
    }
}
