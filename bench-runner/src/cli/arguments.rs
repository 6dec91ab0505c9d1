//! What can be typed after `lockbench`.

mod kind;

use std::net::SocketAddr;
use std::path::PathBuf;

use clap::{Args, Parser, Subcommand, ValueEnum};
use clap_complete::Shell;

pub use self::kind::Kind;
use crate::cli::which_violation::WhichViolation;

/// Speed and safety of distributed locks, from the same operations.
///
/// One scenario file is multiplied out into cells (strategy x workload x load x caller x guard x fault), each is run
/// several times against real servers, and every timed grant is also a checked event.
#[derive(Debug, Parser)]
#[command(name = "lockbench", version, propagate_version = true, max_term_width = 100)]
#[command(after_help = "Examples:
  lockbench init                       write a first scenario
  lockbench plan scenario.yaml         what it would run, and for how long
  lockbench run scenario.yaml          run it and print the matrix
  lockbench report runs/latest --format markdown

Exit codes: 0 measured and every gate passes; 1 a gate fails or has no data; 2 wrong usage or scenario;
3 could not measure; 4 measured in part; 70 a bug of ours; 130/143 interrupted.")]
pub struct Arguments {
    /// Say nothing but results and errors.
    #[arg(long, short, global = true)]
    pub quiet: bool,
    /// What to do.
    #[command(subcommand)]
    pub command: Command,
}

/// The commands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Run a scenario, print its matrix and keep the run.
    #[command(after_help = "Examples:
  lockbench run scenarios/quickstart.yaml
  lockbench run scenario.yaml --only 'redis-lua.*'
  lockbench run scenario.yaml --resume runs/flash-sale-1
  lockbench run nightly.yaml --metrics-address 127.0.0.1:9464")]
    Run(RunArgs),
    /// Validate a scenario and print its cells, minutes, disk and backends; runs nothing.
    #[command(after_help = "Examples:
  lockbench plan scenarios/quickstart.yaml
  lockbench plan scenario.yaml --acl
  lockbench plan scenario.yaml --format json | jq '.cells[].head.id'")]
    Plan(PlanArgs),
    /// List what this build has.
    #[command(after_help = "Examples:
  lockbench list
  lockbench list strategies
  lockbench list scenarios")]
    List(ListArgs),
    /// Print the page of a strategy, workload, load, caller, guard, fault, gate metric or report.
    #[command(after_help = "Example:
  lockbench explain redis-lua")]
    Explain(ExplainArgs),
    /// Write a first scenario with comments; never overwrites.
    #[command(after_help = "Examples:
  lockbench init flash-sale.yaml
  lockbench init --from four-locks")]
    Init(InitArgs),
    /// Print the JSON Schema of scenarios, for editors.
    #[command(after_help = "Example:
  lockbench schema > lockbench.schema.json
  # first line of a scenario: # yaml-language-server: $schema=lockbench.schema.json")]
    Schema,
    /// Print the completion script of a shell.
    #[command(after_help = "Example:
  lockbench completions bash > ~/.local/share/bash-completion/completions/lockbench")]
    Completions(CompletionsArgs),
    /// Judge a run again from its saved histories.
    #[command(after_help = "Example:
  lockbench judge runs/latest")]
    Judge(RunPath),
    /// Print the report of a saved run.
    #[command(after_help = "Examples:
  lockbench report runs/latest
  lockbench report runs/latest --format csv > run.csv")]
    Report(ReportArgs),
    /// Print the events of a cell as JSON lines, or tell and draw a violation in it.
    #[command(after_help = "Examples:
  lockbench history runs/latest redis-lua.seckill.closed.naive.none.none --trial 2 --key 0
  lockbench history runs/latest CELL --violation list
  lockbench history runs/latest CELL --violation 1
  lockbench history runs/latest CELL --violation 1 --svg violation.svg")]
    History(HistoryArgs),
    /// Evaluate the gates of a saved run again.
    #[command(after_help = "Examples:
  lockbench gate runs/latest
  lockbench gate runs/latest --baseline runs/main")]
    Gate(GateArgs),
    /// Set two runs, or two variants of one, side by side: is one slower, or less safe?
    #[command(after_help = "Examples:
  lockbench compare runs/base runs/candidate
  lockbench compare runs/latest --variants base,candidate
  lockbench compare runs/base runs/candidate --format markdown >> $GITHUB_STEP_SUMMARY

Exit code 0: nothing is shown to be worse; 1: something is, or the data cannot tell; 2: the runs are not alike.")]
    Compare(CompareArgs),
    /// Follow one figure over a series of runs: where did its level change?
    #[command(after_help = "Examples:
  lockbench trend throughput runs/2026-*-nightly
  lockbench trend response.p99 runs/2026-*-nightly --format svg >trend.svg

Runs are taken in the order in which they are named. `lockbench list gates` shows what can be followed.")]
    Trend(TrendArgs),
    /// Delete what a run that was cut off may have left on servers given by address, and nothing else.
    #[command(after_help = "Example:
  lockbench clean runs/2026-12-01T05-00-00Z-flash-sale")]
    Clean(CleanArgs),
    /// Run every lock that is broken on purpose, every lie and every control: are they caught and cleared?
    #[command(after_help = "Examples:
  lockbench selftest
  lockbench selftest --format json | jq .caught")]
    Selftest(SelftestArgs),
    /// Say what this machine has and lacks, and how to get it.
    #[command(after_help = "Example:
  lockbench doctor")]
    Doctor,
    /// Carries load; started by `lockbench run`.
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

/// What `run` takes.
#[derive(Debug, Clone, Args)]
pub struct RunArgs {
    /// The scenario file.
    pub scenario: PathBuf,
    /// Where runs are kept: `runs` unless said otherwise.
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,
    /// Run only the cells whose id matches this pattern (`*` and `?`).
    #[arg(long, value_name = "GLOB")]
    pub only: Option<String>,
    /// Carry out only this repetition of each cell: it meets the same traffic and the same faults as before.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    pub trial: Option<u32>,
    /// Time limit for warming each managed backend; `0s` turns it off. Overrides the scenario.
    #[arg(long, value_name = "DURATION", env = "LOCKBENCH_SERVER_WARMUP")]
    pub server_warmup: Option<humantime::Duration>,
    /// Go on with a run that was interrupted.
    #[arg(long, value_name = "RUN")]
    pub resume: Option<PathBuf>,
    /// Serve the page `/metrics` for Prometheus here while the run is under way; port 0 is any free one.
    #[arg(long, value_name = "ADDRESS")]
    pub metrics_address: Option<SocketAddr>,
    /// Say nothing but results and errors.
    #[arg(skip)]
    pub quiet: bool,
}

/// What `plan` takes.
#[derive(Debug, Clone, Args)]
pub struct PlanArgs {
    /// The scenario file.
    pub scenario: PathBuf,
    /// How to print it.
    #[arg(long, value_enum, default_value_t = PlanFormat::Text)]
    pub format: PlanFormat,
    /// Print instead the smallest ACL that the run needs on each server, as commands for its owner.
    #[arg(long, conflicts_with = "format")]
    pub acl: bool,
}

/// How a plan is printed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum PlanFormat {
    /// A table for people.
    Text,
    /// What a run keeps as plan.json.
    Json,
}

/// What `clean` takes.
#[derive(Debug, Clone, Args)]
pub struct CleanArgs {
    /// The directory of the run.
    pub run: PathBuf,
    /// The scenario that it was begun with, where credentials stood in it and were not kept.
    #[arg(long, value_name = "FILE")]
    pub scenario: Option<PathBuf>,
}

/// What `selftest` takes.
#[derive(Debug, Clone, Args)]
pub struct SelftestArgs {
    /// How to print it.
    #[arg(long, value_enum, default_value_t = SelftestFormat::Text)]
    pub format: SelftestFormat,
    /// Seed of every random choice.
    #[arg(long, default_value_t = 1)]
    pub seed: u64,
}

/// How the score of a selftest is printed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum SelftestFormat {
    /// A table for people.
    Text,
    /// For machines.
    Json,
}

/// What `list` takes.
#[derive(Debug, Clone, Args)]
pub struct ListArgs {
    /// Only this kind.
    #[arg(value_enum)]
    pub kind: Option<Kind>,
}

/// What `explain` takes.
#[derive(Debug, Clone, Args)]
pub struct ExplainArgs {
    /// A name that `lockbench list` shows, or a metric of a gate.
    #[arg(required = true)]
    pub name: Vec<String>,
}

/// What `init` takes.
#[derive(Debug, Clone, Args)]
pub struct InitArgs {
    /// Where to write it.
    #[arg(default_value = "scenario.yaml")]
    pub path: PathBuf,
    /// Copy this built-in scenario; `lockbench list scenarios` shows them.
    #[arg(long, value_name = "NAME")]
    pub from: Option<String>,
}

/// What `completions` takes.
#[derive(Debug, Clone, Args)]
pub struct CompletionsArgs {
    /// The shell.
    #[arg(value_enum)]
    pub shell: Shell,
}

/// The directory of a saved run.
#[derive(Debug, Clone, Args)]
pub struct RunPath {
    /// The directory of the run, such as runs/latest.
    pub run: PathBuf,
}

/// What `gate` takes.
#[derive(Debug, Clone, Args)]
pub struct GateArgs {
    /// The directory of the run, such as runs/latest.
    pub run: PathBuf,
    /// The saved run to set it against, in the place of any that its gates name.
    #[arg(long, value_name = "RUN")]
    pub baseline: Option<String>,
}

/// What `report` takes.
#[derive(Debug, Clone, Args)]
pub struct ReportArgs {
    /// The directory of the run, such as runs/latest.
    pub run: PathBuf,
    /// How to print it: a format that `lockbench list reports` shows.
    #[arg(long, default_value = "text")]
    pub format: String,
}

/// What `compare` takes.
#[derive(Debug, Clone, Args)]
pub struct CompareArgs {
    /// The directory of the run to compare with.
    pub base: PathBuf,
    /// The directory of the run to compare.
    #[arg(required_unless_present = "variants", conflicts_with = "variants")]
    pub candidate: Option<PathBuf>,
    /// Compare two variants of the one run instead: base and candidate.
    #[arg(long, value_name = "BASE,CANDIDATE", value_delimiter = ',', num_args = 1..=2)]
    pub variants: Option<Vec<String>>,
    /// Compare runs although they are not alike; what differs comes first.
    #[arg(long)]
    pub anyway: bool,
    /// How to print it.
    #[arg(long, value_enum, default_value = "text")]
    pub format: CompareFormat,
}

/// How a comparison is printed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum CompareFormat {
    /// For a terminal.
    Text,
    /// For a pull request.
    Markdown,
    /// For machines.
    Json,
}

/// What `trend` takes.
#[derive(Debug, Clone, Args)]
pub struct TrendArgs {
    /// The figure, as gates name it: throughput, goodput, response.p99, cost.commands, ...
    pub metric: String,
    /// The directories of the runs, the oldest first.
    #[arg(required = true, num_args = 2..)]
    pub runs: Vec<PathBuf>,
    /// How to print it.
    #[arg(long, value_enum, default_value = "text")]
    pub format: TrendFormat,
}

/// How a trend is printed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum TrendFormat {
    /// For a terminal.
    Text,
    /// A picture.
    Svg,
    /// For machines.
    Json,
}

/// What `history` takes.
#[derive(Debug, Clone, Args)]
pub struct HistoryArgs {
    /// The directory of the run, such as runs/latest.
    pub run: PathBuf,
    /// Id of the cell, as `lockbench plan` prints it.
    pub cell: String,
    /// Which repetition: the first, or the first with a violation, unless said otherwise.
    #[arg(long)]
    pub trial: Option<u32>,
    /// Only events of this lock key.
    #[arg(long, conflicts_with = "violation")]
    pub key: Option<u32>,
    /// Tell this violation instead: its number, or `list` for what there is.
    #[arg(long, value_name = "N", num_args = 0..=1)]
    pub violation: Option<Option<WhichViolation>>,
    /// Draw it as a picture into this file; `-` for standard output.
    #[arg(long, value_name = "FILE", requires = "violation")]
    pub svg: Option<PathBuf>,
}
