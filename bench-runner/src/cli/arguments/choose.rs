//! The arguments of `lockbench choose`.

use std::path::PathBuf;

use clap::Args;

use crate::cli::flags::{Details, Exec, Jobs};

/// Recommend a lock for your traffic: measure each candidate's speed, and inject the same faults.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  lockbench choose shop.yaml
  lockbench choose shop.yaml --from runs/latest
  lockbench report runs/latest --format markdown > lock.md

Exit codes: 0 a lock is recommended; 1 no lock qualifies.")]
pub(crate) struct ChooseArgs {
    /// The scenario file. It needs `slo.response`, unless its workload is a job.
    pub(crate) scenario: PathBuf,
    /// The directory for runs; `runs` by default.
    #[arg(long, value_name = "DIR")]
    pub(crate) out: Option<PathBuf>,
    /// Continue an interrupted choice.
    #[arg(long, value_name = "RUN")]
    pub(crate) resume: Option<PathBuf>,
    /// Measure nothing, and apply the scenario's `gates` and `slo` to this saved choice.
    #[arg(long, value_name = "RUN", conflicts_with_all = ["out", "resume"])]
    pub(crate) from: Option<PathBuf>,
    /// The format of that answer, as for `lockbench report`; `text` by default.
    #[arg(long, value_name = "FORMAT", requires = "from")]
    pub(crate) format: Option<String>,
    /// Time limit for warming each managed backend; `0s` turns it off. Overrides the scenario.
    #[arg(long, value_name = "DURATION", env = "LOCKBENCH_SERVER_WARMUP")]
    pub(crate) server_warmup: Option<humantime::Duration>,
    #[command(flatten)]
    pub(crate) jobs: Jobs,
    #[command(flatten)]
    pub(crate) details: Details,
    #[command(flatten)]
    pub(crate) exec: Exec,
}
