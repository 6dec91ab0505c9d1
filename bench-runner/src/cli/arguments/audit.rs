//! The arguments of `lockbench audit`.

use std::path::PathBuf;

use clap::Args;

use crate::cli::flags::{Details, Exec};
use crate::scenario::syntax::values::DAY;

/// Test each property of a lock or an application, and explain its defects.
#[derive(Debug, Args)]
#[command(
    display_order = 1,
    after_help = "Examples:
  lockbench audit redis-set-nx
  lockbench audit my-lock --allow-exec
  lockbench audit scenario.yaml --only 'renewal.*'
  lockbench audit redis-lua --explore 10m

Exit codes: 0 no defect; 1 a defect or an inconclusive check."
)]
pub(crate) struct AuditArgs {
    /// A strategy name, a driver's directory, or a scenario file.
    pub(crate) target: String,
    /// The directory for runs; `runs` by default.
    #[arg(long, value_name = "DIR")]
    pub(crate) out: Option<PathBuf>,
    /// Test only the properties that match this pattern (`*` and `?`), such as `release.*`.
    #[arg(long, value_name = "GLOB")]
    pub(crate) only: Option<String>,
    /// Run every combination of the generated cases. This takes much longer.
    #[arg(long)]
    pub(crate) thorough: bool,
    /// Then run random sequences of faults for this long, such as `10m`.
    #[arg(long, value_name = "DURATION", value_parser = seconds)]
    pub(crate) explore: Option<u64>,
    /// The seed of those sequences; random by default.
    #[arg(long, value_name = "N", requires = "explore")]
    pub(crate) seed: Option<u64>,
    #[command(flatten)]
    pub(crate) details: Details,
    #[command(flatten)]
    pub(crate) exec: Exec,
}

fn seconds(text: &str) -> Result<u64, &'static str> {
    let seconds = humantime::parse_duration(text).ok().map(|it| it.as_secs());
    seconds
        .filter(|it| (1..=DAY.as_secs()).contains(it))
        .ok_or("expected a duration from 1s to 24h with its unit, such as 10m")
}
