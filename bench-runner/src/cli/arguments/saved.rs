//! The arguments of the commands that read saved runs.

use std::path::PathBuf;

use clap::{Args, ValueEnum};

use crate::cli::flags::Details;
use crate::cli::which_violation::WhichViolation;

/// The arguments of `lockbench judge`.
#[derive(Debug, Clone, Args)]
pub(crate) struct JudgeArgs {
    /// The directory of the run, such as runs/latest.
    pub run: PathBuf,
    #[command(flatten)]
    pub(crate) details: Details,
}

/// The arguments of `lockbench gate`.
#[derive(Debug, Clone, Args)]
pub(crate) struct GateArgs {
    /// The directory of the run, such as runs/latest.
    pub run: PathBuf,
    /// The saved run to compare with; overrides any baseline named in the gates.
    #[arg(long, value_name = "RUN")]
    pub baseline: Option<String>,
}

/// The arguments of `lockbench report`.
#[derive(Debug, Clone, Args)]
pub(crate) struct ReportArgs {
    /// The directory of the run, such as runs/latest.
    pub run: PathBuf,
    /// Output format; see `lockbench list reports`.
    #[arg(long, default_value = "text")]
    pub format: String,
    #[command(flatten)]
    pub(crate) details: Details,
}

/// The arguments of `lockbench compare`.
#[derive(Debug, Clone, Args)]
pub(crate) struct CompareArgs {
    /// The directory of the base run.
    pub base: PathBuf,
    /// The directory of the candidate run.
    #[arg(required_unless_present = "variants", conflicts_with = "variants")]
    pub candidate: Option<PathBuf>,
    /// Compare two variants of a single run: base and candidate.
    #[arg(long, value_name = "BASE,CANDIDATE", value_delimiter = ',', num_args = 1..=2)]
    pub variants: Option<Vec<String>>,
    /// Compare runs even if their scenarios or environments differ; lists the differences first.
    #[arg(long)]
    pub anyway: bool,
    /// Output format.
    #[arg(long, value_enum, default_value = "text")]
    pub format: CompareFormat,
}

/// How a comparison is printed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum CompareFormat {
    /// Plain text.
    Text,
    /// Markdown, for pull requests.
    Markdown,
    /// Machine-readable JSON.
    Json,
    /// One offline page.
    Html,
}

/// The arguments of `lockbench trend`.
#[derive(Debug, Clone, Args)]
pub(crate) struct TrendArgs {
    /// The metric, as named in gates: served, slo-attainment, response.p99, cost.commands, ...
    pub metric: String,
    /// The run directories, oldest first.
    #[arg(required = true, num_args = 2..)]
    pub runs: Vec<PathBuf>,
    /// Output format.
    #[arg(long, value_enum, default_value = "text")]
    pub format: TrendFormat,
    /// Exit with 1 if steps or a drift have made the metric worse by more than this, such as 10%.
    #[arg(long, value_name = "PERCENT", value_parser = percent)]
    pub max_loss: Option<f64>,
}

fn percent(text: &str) -> Result<f64, &'static str> {
    let number = text.strip_suffix('%').and_then(|number| number.parse::<f64>().ok());
    number.filter(|it| it.is_finite() && *it >= 0.0).ok_or("write a percentage, such as 10%")
}

/// How a trend is printed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum TrendFormat {
    /// Plain text.
    Text,
    /// SVG chart.
    Svg,
    /// Machine-readable JSON.
    Json,
}

/// The arguments of `lockbench history`.
#[derive(Debug, Clone, Args)]
pub(crate) struct HistoryArgs {
    /// The directory of the run, such as runs/latest.
    pub run: PathBuf,
    /// Id of the cell, as `lockbench plan` prints it.
    pub cell: String,
    /// Trial number (default: the first trial, or the first with a violation).
    #[arg(long)]
    pub trial: Option<u32>,
    /// Only events of this lock key.
    #[arg(long, conflicts_with = "violation")]
    pub key: Option<u32>,
    /// Trace the violation with this number, or `list` the violations.
    #[arg(long, value_name = "N", num_args = 0..=1)]
    #[expect(clippy::option_option, reason = "how clap takes a flag whose value is optional")]
    pub violation: Option<Option<WhichViolation>>,
    /// Write the violation's timeline to this SVG file; `-` for standard output.
    #[arg(long, value_name = "FILE", requires = "violation")]
    pub svg: Option<PathBuf>,
}
