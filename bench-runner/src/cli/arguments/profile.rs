//! The arguments of `lockbench profile`.

use std::path::PathBuf;

use clap::{Args, ValueEnum};

use crate::cli::arguments::capacity::micros;

/// List the locks in the output of `redis-cli monitor`, with their rates, holds and waits.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  timeout 60 redis-cli monitor > capture.txt
  lockbench profile capture.txt --scenario sale.yaml --slo 300ms
  lockbench capacity sale.yaml --target 3x")]
pub(crate) struct ProfileArgs {
    /// The capture of each node, or - for standard input.
    #[arg(required = true, value_name = "CAPTURE")]
    pub(crate) files: Vec<String>,
    /// Also write a scenario that replays the contended locks; never overwrites a file.
    #[arg(long, value_name = "FILE")]
    pub(crate) scenario: Option<PathBuf>,
    /// The time that 99% of the requests of that scenario may take.
    #[arg(long, value_name = "DURATION", requires = "scenario", value_parser = micros)]
    pub(crate) slo: Option<f64>,
    /// Output format.
    #[arg(long, value_enum, default_value = "text")]
    pub(crate) format: ProfileFormat,
}

/// How a profile is printed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum ProfileFormat {
    Text,
    Markdown,
    Csv,
    Json,
    Html,
}
