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

use clap::{ArgAction, Args, Parser, Subcommand, ValueEnum};
use clap_complete::Shell;
use system::language;
use text::lang::Lang;

pub(crate) use self::capacity::{CapacityArgs, SearchFlags, Target};
pub(crate) use self::driver::{DriverCommand, Language};
pub(crate) use self::kind::Kind;
pub(crate) use self::kubernetes::KubernetesArgs;
pub(crate) use self::saved::{
    CompareArgs, CompareFormat, GateArgs, HistoryArgs, JudgeArgs, ReportArgs, TrendArgs,
    TrendFormat,
};
use crate::cli::flags::{Details, Exec, Hosts, Jobs, LaunchFlags};
pub(crate) use crate::host::HostArgs;

/// The place of the global flags in a command's help. No command has this many flags of its own.
const AFTER_OWN_FLAGS: usize = 100;

/// Benchmark distributed locks and check their safety in the same run.
///
/// A scenario file expands into cells (strategy x workload x load x caller x guard x fault). Each cell runs several times against
/// real servers, and every timed acquisition is also checked for violations.
#[derive(Debug, Parser)]
#[command(name = "lockbench", version, propagate_version = true, max_term_width = 100)]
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
pub(crate) struct Arguments {
    /// Print only results and errors.
    #[arg(long, short, global = true, display_order = AFTER_OWN_FLAGS)]
    pub quiet: bool,
    /// Log each step to standard error; -vv adds details. LOCKBENCH_LOG selects targets.
    #[arg(long, short, global = true, display_order = AFTER_OWN_FLAGS + 1, action = ArgAction::Count)]
    #[expect(clippy::doc_markdown, reason = "this is help text")]
    pub(crate) verbose: u8,
    /// Language of the output: en or zh. By default that of LC_ALL, LC_MESSAGES or LANG.
    #[arg(long, value_name = "LANG", global = true, display_order = AFTER_OWN_FLAGS + 2)]
    #[arg(value_parser = |tag: &str| language::of_tag(tag).ok_or("expected `en` or `zh`"))]
    #[expect(clippy::doc_markdown, reason = "this is help text")]
    pub(crate) lang: Option<Lang>,
    /// What to do.
    #[command(subcommand)]
    pub command: Command,
}

/// The commands.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Run a scenario, then print and save the results.
    #[command(after_help = "Examples:
  lockbench run scenarios/quickstart.yaml
  lockbench run scenario.yaml --only 'redis-lua.*'
  lockbench run scenario.yaml --resume runs/flash-sale-1
  lockbench run locks.yaml --base origin/main --allow-exec
  lockbench run nightly.yaml --metrics-address 127.0.0.1:9464")]
    Run(Box<RunArgs>),
    /// Find the highest arrival rate that meets the SLO, its bottleneck, and what a target rate needs.
    #[command(after_help = "Examples:
  lockbench capacity scenarios/capacity.yaml
  lockbench capacity scenario.yaml --target 20000/s")]
    Capacity(Box<CapacityArgs>),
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
    Judge(JudgeArgs),
    /// Print the report of a saved run.
    #[command(after_help = "Examples:
  lockbench report runs/latest
  lockbench report runs/latest --format html --lang zh > report.html
  lockbench report runs/latest --format csv > run.csv")]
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
    /// Track a metric across runs, and detect its steps and drifts.
    #[command(after_help = "Examples:
  lockbench trend throughput runs/2026-*-nightly
  lockbench trend served runs/2026-*-nightly --max-loss 10%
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
    #[command(after_help = "Example:
  lockbench doctor
  lockbench doctor scenario.yaml")]
    #[command(mut_arg("hosts", |flag| flag.requires("scenario")))]
    Doctor {
        /// Check the servers of this scenario instead, without sending load.
        scenario: Option<PathBuf>,
        #[command(flatten)]
        hosts: Hosts,
    },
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
    Audit(audit::AuditArgs),
    Choose(choose::ChooseArgs),
    Profile(profile::ProfileArgs),
}

impl Command {
    /// Whether it is started by another lockbench.
    pub(super) const fn is_child(&self) -> bool {
        matches!(self, Self::Agent | Self::Supervisor)
    }
}

/// The arguments of `lockbench run`.
#[derive(Debug, Args)]
pub(crate) struct RunArgs {
    #[command(flatten)]
    pub(crate) options: RunOptions,
    /// Record the commands and replies through proxies, and show them with each violation.
    #[arg(id = "trace-wire", long)]
    pub(crate) trace_wire: bool,
    /// Try remedies on each cell that misses its SLO or has closed-loop load, and report their effects.
    #[arg(long)]
    pub(crate) advise: bool,
    /// Check out this git commit in ./base for the run, and audit the change against it.
    #[arg(long, value_name = "REF", conflicts_with = "hosts")]
    pub(crate) base: Option<String>,
    /// Do not add the gate `new-defects == 0` for --base.
    #[arg(id = "no-audit", long, requires = "base")]
    pub(crate) no_audit: bool,
    #[command(flatten)]
    pub(crate) details: Details,
    #[command(flatten)]
    pub(crate) launch: LaunchFlags,
}

// What every command that runs trials passes on.
#[derive(Debug, Default, Args)]
pub(crate) struct RunOptions {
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
#[derive(Debug, Args)]
#[command(mut_arg("allow-exec", |flag| flag.hide(true)))]
pub(crate) struct PlanArgs {
    /// The scenario file, or - for standard input.
    pub scenario: PathBuf,
    /// Output format.
    #[arg(long, value_enum, default_value_t = PlanFormat::Text)]
    pub format: PlanFormat,
    /// Print the commands that create the minimal ACL on each server, instead of the plan.
    #[arg(long, conflicts_with = "format")]
    pub acl: bool,
    #[command(flatten)]
    pub(crate) search: SearchFlags,
    #[command(flatten)]
    pub(crate) hosts: Hosts,
    #[command(flatten)]
    pub(crate) jobs: Jobs,
    // Accepted, so that `plan` takes the flags of `run`.
    #[command(flatten)]
    exec: Exec,
}

/// How a plan is printed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum PlanFormat {
    /// Human-readable table.
    Text,
    /// JSON, as saved in plan.json.
    Json,
    /// The servers and toolchains that must be installed, one per line.
    Needs,
}

/// The arguments of `lockbench clean`.
#[derive(Debug, Clone, Args)]
pub(crate) struct CleanArgs {
    /// The directory of the run.
    pub run: PathBuf,
    /// The original scenario file, if it contains credentials (these are not saved with the run).
    #[arg(long, value_name = "FILE")]
    pub scenario: Option<PathBuf>,
}

/// The arguments of `lockbench selftest`.
#[derive(Debug, Clone, Args)]
pub(crate) struct SelftestArgs {
    /// Output format.
    #[arg(long, value_enum, default_value_t = SelftestFormat::Text)]
    pub format: SelftestFormat,
    /// Random seed.
    #[arg(long, default_value_t = 1)]
    pub seed: u64,
}

/// How the score of a selftest is printed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum SelftestFormat {
    /// Human-readable table.
    Text,
    /// Machine-readable JSON.
    Json,
}

/// The arguments of `lockbench list`.
#[derive(Debug, Clone, Args)]
pub(crate) struct ListArgs {
    /// List only this kind.
    #[arg(value_enum)]
    pub kind: Option<Kind>,
}

/// The arguments of `lockbench explain`.
#[derive(Debug, Clone, Args)]
pub(crate) struct ExplainArgs {
    /// A name from `lockbench list`, or a gate metric.
    #[arg(required = true)]
    pub name: Vec<String>,
}

/// The arguments of `lockbench init`.
#[derive(Debug, Clone, Args)]
pub(crate) struct InitArgs {
    /// The file to create.
    #[arg(default_value = "scenario.yaml")]
    pub path: PathBuf,
    /// Copy this built-in scenario; `lockbench list scenarios` shows them.
    #[arg(long, value_name = "NAME")]
    pub from: Option<String>,
    /// Take the request of an application from this curl command; `-` reads it from standard input.
    #[arg(long, value_name = "COMMAND")]
    pub(crate) curl: Option<String>,
}

/// The arguments of `lockbench completions`.
#[derive(Debug, Clone, Args)]
pub(crate) struct CompletionsArgs {
    /// The shell.
    #[arg(value_enum)]
    pub shell: Shell,
}
