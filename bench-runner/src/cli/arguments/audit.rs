//! The arguments of `lockbench audit`.

use std::path::PathBuf;

use clap::Args;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use results::audit::impact::{Consequence, Trigger};
use serde::de::DeserializeOwned;

use crate::cli::flags::{Details, Exec, Jobs};
use crate::scenario::syntax::values::DAY;

/// Test each property of a lock or an application, and explain its defects.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  lockbench audit redis-set-nx
  lockbench audit my-lock --allow-exec
  lockbench audit scenario.yaml --only 'renewal.*'
  lockbench audit scenario.yaml --baseline runs/known --fail-on unsafe
  lockbench audit redis-lua --explore 10m

Exit codes: 0 no defect; 1 a defect or an inconclusive check that is not accepted.")]
pub(crate) struct AuditArgs {
    /// A strategy name, a driver's directory, or a scenario file.
    pub(crate) target: String,
    /// The directory for runs; `runs` by default.
    #[arg(long, value_name = "DIR")]
    pub(crate) out: Option<PathBuf>,
    /// Audit the locks of this variant of the scenario.
    #[arg(long, value_name = "NAME")]
    pub(crate) variant: Option<String>,
    /// Test only the properties that match this pattern (`*` and `?`), such as `release.*`. Can be repeated.
    #[arg(long, value_name = "GLOB")]
    pub(crate) only: Vec<String>,
    /// Fail only for a finding whose cause this earlier audit lacks, or that is worse now.
    #[arg(long, value_name = "RUN")]
    pub(crate) baseline: Option<PathBuf>,
    /// Fail only for a defect with this consequence or a worse one, or for an inconclusive check.
    #[arg(long, value_name = "CONSEQUENCE")]
    #[arg(value_parser = one_of::<Consequence>(&Consequence::ALL.map(Consequence::name)))]
    pub(crate) fail_on: Option<Consequence>,
    /// Do not fail for a defect that needs this trigger. Can be repeated.
    #[arg(long, value_name = "TRIGGER")]
    #[arg(value_parser = one_of::<Trigger>(&Trigger::ALL.map(Trigger::name)))]
    pub(crate) ignore_trigger: Vec<Trigger>,
    /// Run every combination of the generated cases. This takes much longer.
    #[arg(long)]
    pub(crate) thorough: bool,
    /// Then run random sequences of faults for this long, such as `10m`.
    #[arg(long, value_name = "DURATION", value_parser = seconds)]
    pub(crate) explore: Option<u64>,
    /// The seed of those sequences; random by default.
    #[arg(long, value_name = "N", requires = "explore")]
    pub(crate) seed: Option<u64>,
    /// List the servers and toolchains that the audit needs, as `scripts/setup` names them, and run nothing.
    #[arg(long)]
    pub(crate) needs: bool,
    #[command(flatten)]
    pub(crate) jobs: Jobs,
    #[command(flatten)]
    pub(crate) details: Details,
    #[command(flatten)]
    pub(crate) exec: Exec,
}

/// Parses one of these `names` into the value that is serialized as it.
fn one_of<T>(names: &[&'static str]) -> impl TypedValueParser<Value = T> + use<T>
where
    T: DeserializeOwned + Clone + Send + Sync + 'static,
{
    PossibleValuesParser::new(names.to_vec()).try_map(|name| serde_json::from_value(name.into()))
}

fn seconds(text: &str) -> Result<u64, &'static str> {
    let seconds = humantime::parse_duration(text).ok().map(|it| it.as_secs());
    seconds
        .filter(|it| (1..=DAY.as_secs()).contains(it))
        .ok_or("expected a duration from 1s to 24h with its unit, such as 10m")
}
