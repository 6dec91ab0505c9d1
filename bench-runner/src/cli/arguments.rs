//! The command-line arguments.

pub(crate) mod audit;
mod capacity;
pub(crate) mod choose;
pub(crate) mod driver;
mod kind;
mod kubernetes;
pub(crate) mod profile;
mod saved;

use std::net::SocketAddr;
use std::path::PathBuf;

use clap::{Args, CommandFactory as _, Parser, Subcommand, ValueEnum};
use clap_complete::Shell;

pub use self::capacity::CapacityArgs;
pub(crate) use self::capacity::{SearchFlags, Target};
pub use self::driver::{DriverCommand, Language};
pub use self::kind::Kind;
pub use self::kubernetes::KubernetesArgs;
pub use self::saved::{
    CompareArgs, CompareFormat, GateArgs, HistoryArgs, ReportArgs, RunPath, TrendArgs, TrendFormat,
};
use crate::cli::flags::{self, Details, Exec, Global, Hosts, Launch, RunFlags};
use crate::fleet::broker::BrokerArgs;
pub use crate::host::HostArgs;

/// Benchmark distributed locks and check their safety in the same run.
///
/// A scenario file expands into cells (strategy x workload x load x caller x guard x fault). Each cell runs several times against
/// real servers, and every timed acquisition is also checked for violations.
#[derive(Debug, Parser)]
#[command(name = "lockbench", version, propagate_version = true, max_term_width = 100)]
#[command(args = flags::of::<Global>())]
#[command(after_help = "Examples:
  lockbench init --from shop shop.yaml     create a starter scenario
  lockbench choose shop.yaml               find the lock that suits it
  lockbench capacity shop.yaml             find how much load it can take
  lockbench run scenario.yaml              run a scenario and check its gates
  lockbench compare runs/base runs/latest  see if a change made it slower or less safe
  lockbench audit redis-set-nx             find the defects of a lock

Exit codes: 0 all gates passed; 1 a gate failed or has no data, or `stop-on` ended the load;
2 invalid usage or scenario; 3 could not measure; 4 partial results; 70 internal error;
130/143 interrupted.")]
pub struct Arguments {
    /// Print only results and errors.
    #[arg(long, short, global = true)]
    pub quiet: bool,
    /// What to do.
    #[command(subcommand)]
    pub command: Command,
}

/// The whole command line: [`Arguments`], and the commands that are newer than [`Command`].
pub(crate) fn command() -> clap::Command {
    Arguments::command()
        .subcommand(audit::AuditArgs::augment_args(clap::Command::new("audit")))
        .subcommand(choose::ChooseArgs::augment_args(clap::Command::new("choose")))
        .subcommand(profile::ProfileArgs::augment_args(clap::Command::new("profile")))
}

/// Any command of [`command`].
#[derive(Subcommand)]
pub(crate) enum AnyCommand {
    Audit(audit::AuditArgs),
    Choose(choose::ChooseArgs),
    Profile(profile::ProfileArgs),
    #[command(flatten)]
    Released(Box<Command>),
}

impl AnyCommand {
    /// Whether it is started by another lockbench.
    pub(super) fn is_child(&self) -> bool {
        matches!(self, Self::Released(it) if matches!(**it, Command::Agent | Command::Supervisor))
    }
}

/// The commands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Run a scenario, then print and save the results.
    #[command(after_help = "Examples:
  lockbench run scenarios/quickstart.yaml
  lockbench run scenario.yaml --only 'redis-lua.*'
  lockbench run scenario.yaml --resume runs/flash-sale-1
  lockbench run locks.yaml --base origin/main --allow-exec
  lockbench run nightly.yaml --metrics-address 127.0.0.1:9464")]
    #[command(args = flags::of::<Details>(), args = flags::of::<Launch>())]
    #[command(args = flags::of::<BrokerArgs>(), args = flags::of::<RunFlags>())]
    Run(RunArgs),
    /// Find the highest arrival rate that meets the SLO, its bottleneck, and what a target rate needs.
    #[command(after_help = "Examples:
  lockbench capacity scenarios/capacity.yaml
  lockbench capacity scenario.yaml --target 20000/s")]
    #[command(args = flags::of::<Details>(), args = flags::of::<Launch>())]
    #[command(args = flags::of::<BrokerArgs>())]
    Capacity(CapacityArgs),
    /// Generate load on this machine for `run --hosts` or `capacity --hosts`.
    #[command(after_help = "Examples:
  lockbench host --nats nats://127.0.0.1:4222
  lockbench host --nats tls://nats.example.com --nats-cert host.crt --nats-key host.key")]
    Host(HostArgs),
    /// Print the Kubernetes manifests that run a scenario on several hosts.
    #[command(after_help = "Examples:
  lockbench kubernetes scenario.yaml --hosts 3 --image IMAGE | kubectl apply --server-side -f -
  lockbench kubernetes scenario.yaml --hosts 3 --image IMAGE --capacity -- --target 20000/s")]
    Kubernetes(KubernetesArgs),
    /// Validate a scenario and preview its cells, duration, disk usage and backends.
    #[command(after_help = "Examples:
  lockbench plan scenarios/quickstart.yaml
  lockbench plan scenario.yaml --capacity --target 20000/s
  lockbench plan scenario.yaml --acl
  lockbench plan scenario.yaml --format json | jq '.cells[].head.id'")]
    #[command(args = flags::of::<Exec>().into_iter().map(|flag| flag.hide(true)))]
    #[command(args = flags::of::<Hosts>(), args = flags::of::<SearchFlags>())]
    Plan(PlanArgs),
    /// Create or check a driver for your own lock.
    #[command(
        subcommand,
        after_help = "Examples:
  lockbench driver new java my-lock
  lockbench driver new java my-lock --project services/locks
  lockbench driver check my-lock"
    )]
    Driver(DriverCommand),
    /// List the available strategies, workloads, faults and other components.
    #[command(after_help = "Examples:
  lockbench list
  lockbench list strategies
  lockbench list scenarios")]
    List(ListArgs),
    /// Describe a strategy, workload, load, caller, guard, fault, gate metric or report format.
    #[command(after_help = "Example:
  lockbench explain redis-lua")]
    Explain(ExplainArgs),
    /// Create a commented starter scenario; never overwrites a file.
    #[command(after_help = "Examples:
  lockbench init flash-sale.yaml
  lockbench init --from four-locks
  lockbench init --from app app.yaml")]
    #[command(args = flags::of::<flags::InitFlags>())]
    Init(InitArgs),
    /// Print the JSON Schema of scenarios, for editors.
    #[command(after_help = "Example:
  lockbench schema > lockbench.schema.json
  # first line of a scenario: # yaml-language-server: $schema=lockbench.schema.json")]
    Schema,
    /// Print a shell completion script.
    #[command(after_help = "Example:
  lockbench completions bash > ~/.local/share/bash-completion/completions/lockbench")]
    Completions(CompletionsArgs),
    /// Re-run the checkers on the histories of a saved run.
    #[command(after_help = "Example:
  lockbench judge runs/latest")]
    #[command(args = flags::of::<Details>())]
    Judge(RunPath),
    /// Print the report of a saved run.
    #[command(after_help = "Examples:
  lockbench report runs/latest
  lockbench report runs/latest --format html --lang zh > report.html
  lockbench report runs/latest --format csv > run.csv")]
    #[command(args = flags::of::<Details>())]
    Report(ReportArgs),
    /// Print the events of a cell as JSON lines, or trace one of its violations.
    #[command(after_help = "Examples:
  lockbench history runs/latest redis-lua.seckill.closed.naive.none.none --trial 2 --key 0
  lockbench history runs/latest CELL --violation list
  lockbench history runs/latest CELL --violation 1
  lockbench history runs/latest CELL --violation 1 --svg violation.svg")]
    History(HistoryArgs),
    /// Re-evaluate the gates of a saved run.
    #[command(after_help = "Examples:
  lockbench gate runs/latest
  lockbench gate runs/latest --baseline runs/main")]
    Gate(GateArgs),
    /// Compare two runs, or two variants of one run, for performance and safety regressions.
    #[command(after_help = "Examples:
  lockbench compare runs/base runs/candidate
  lockbench compare runs/latest --variants base,candidate
  lockbench compare runs/base runs/candidate --format markdown >> $GITHUB_STEP_SUMMARY

Exit codes: 0 no regression detected; 1 regression or insufficient data; 2 the runs are not comparable.")]
    Compare(CompareArgs),
    /// Track a metric across runs and detect change points.
    #[command(after_help = "Examples:
  lockbench trend throughput runs/2026-*-nightly
  lockbench trend response.p99 runs/2026-*-nightly --format svg >trend.svg

Runs are read in the order given. `lockbench list gates` lists the metrics.")]
    Trend(TrendArgs),
    /// Delete only the keys that an aborted run left on external servers.
    #[command(after_help = "Example:
  lockbench clean runs/2026-12-01T05-00-00Z-flash-sale")]
    Clean(CleanArgs),
    /// Verify that the checkers detect known defects and pass correct locks.
    #[command(after_help = "Examples:
  lockbench selftest
  lockbench selftest --format json | jq .caught")]
    Selftest(SelftestArgs),
    /// Check this machine for prerequisites and suggest fixes.
    #[command(
        after_help = "Example:
  lockbench doctor
  lockbench doctor scenario.yaml",
        name = "doctor",
        args = flags::of::<Hosts>().into_iter().map(|flag| flag.requires("scenario"))
    )]
    Diagnose {
        /// Check the servers of this scenario instead, without sending load.
        scenario: Option<PathBuf>,
    },
    /// Equivalent to `Diagnose` without a scenario. Not parsed from the command line.
    #[command(skip)]
    Doctor,
    /// Generates load; started by `lockbench run`.
    #[command(hide = true)]
    Agent,
    /// Owns managed servers; started by `lockbench run`.
    #[command(hide = true)]
    Supervisor,
    /// Writes the man pages; used by `make dist`.
    #[command(hide = true)]
    Man {
        /// An existing directory.
        directory: PathBuf,
    },
}

/// The arguments of `lockbench run`.
#[derive(Debug, Clone, Args)]
pub struct RunArgs {
    /// The scenario file, or - for standard input.
    pub scenario: PathBuf,
    /// Output directory for runs (default: `runs`).
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,
    /// Run only the cells whose id matches this pattern (`*` and `?`).
    #[arg(long, value_name = "GLOB")]
    pub only: Option<String>,
    /// Run only this trial of each cell, with the same traffic and faults as in a full run.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    pub trial: Option<u32>,
    /// Time limit for warming each managed backend; `0s` turns it off. Overrides the scenario.
    #[arg(long, value_name = "DURATION", env = "LOCKBENCH_SERVER_WARMUP")]
    pub server_warmup: Option<humantime::Duration>,
    /// Resume an interrupted run.
    #[arg(long, value_name = "RUN")]
    pub resume: Option<PathBuf>,
    /// Serve Prometheus `/metrics` on this address during the run; port 0 picks a free port.
    #[arg(long, value_name = "ADDRESS")]
    pub metrics_address: Option<SocketAddr>,
    /// Print only results and errors.
    #[arg(skip)]
    pub quiet: bool,
}

/// The arguments of `lockbench plan`.
#[derive(Debug, Clone, Args)]
pub struct PlanArgs {
    /// The scenario file, or - for standard input.
    pub scenario: PathBuf,
    /// Output format.
    #[arg(long, value_enum, default_value_t = PlanFormat::Text)]
    pub format: PlanFormat,
    /// Print the commands that create the minimal ACL on each server, instead of the plan.
    #[arg(long, conflicts_with = "format")]
    pub acl: bool,
}

/// How a plan is printed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum PlanFormat {
    /// Human-readable table.
    Text,
    /// JSON, as saved in plan.json.
    Json,
    /// The servers and toolchains that must be installed, one per line.
    Needs,
}

/// The arguments of `lockbench clean`.
#[derive(Debug, Clone, Args)]
pub struct CleanArgs {
    /// The directory of the run.
    pub run: PathBuf,
    /// The original scenario file, if it contains credentials (these are not saved with the run).
    #[arg(long, value_name = "FILE")]
    pub scenario: Option<PathBuf>,
}

/// The arguments of `lockbench selftest`.
#[derive(Debug, Clone, Args)]
pub struct SelftestArgs {
    /// Output format.
    #[arg(long, value_enum, default_value_t = SelftestFormat::Text)]
    pub format: SelftestFormat,
    /// Random seed.
    #[arg(long, default_value_t = 1)]
    pub seed: u64,
}

/// How the score of a selftest is printed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum SelftestFormat {
    /// Human-readable table.
    Text,
    /// Machine-readable JSON.
    Json,
}

/// The arguments of `lockbench list`.
#[derive(Debug, Clone, Args)]
pub struct ListArgs {
    /// List only this kind.
    #[arg(value_enum)]
    pub kind: Option<Kind>,
}

/// The arguments of `lockbench explain`.
#[derive(Debug, Clone, Args)]
pub struct ExplainArgs {
    /// A name from `lockbench list`, or a gate metric.
    #[arg(required = true)]
    pub name: Vec<String>,
}

/// The arguments of `lockbench init`.
#[derive(Debug, Clone, Args)]
pub struct InitArgs {
    /// The file to create.
    #[arg(default_value = "scenario.yaml")]
    pub path: PathBuf,
    /// Copy this built-in scenario; `lockbench list scenarios` shows them.
    #[arg(long, value_name = "NAME")]
    pub from: Option<String>,
}

/// The arguments of `lockbench completions`.
#[derive(Debug, Clone, Args)]
pub struct CompletionsArgs {
    /// The shell.
    #[arg(value_enum)]
    pub shell: Shell,
}
