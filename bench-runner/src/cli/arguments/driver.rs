//! The arguments of `lockbench driver`.

use std::path::PathBuf;

use clap::{Subcommand, ValueEnum};

/// What `driver` does.
#[derive(Debug, Clone, Subcommand)]
pub(crate) enum DriverCommand {
    /// Write a working driver and a scenario for it; never overwrites a file.
    New {
        /// The language of your lock.
        language: Language,
        /// The directory to create.
        #[arg(default_value = "my-lock")]
        directory: PathBuf,
        /// The Maven or Gradle module of your lock, which the driver builds from its checkout.
        #[arg(long, value_name = "PATH")]
        project: Option<PathBuf>,
    },
    /// Run a driver against a managed server, and test its conformance.
    Check {
        /// The backend that its lock uses; by default the one in its scenario.yaml, or redis.
        #[arg(long, default_value = "", hide_default_value = true)]
        backend: String,
        /// A directory from `driver new`, or a command with its arguments.
        #[arg(default_value = "my-lock", trailing_var_arg = true)]
        command: Vec<String>,
    },
}

/// A language with a driver template.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum Language {
    /// With Maven and Jedis.
    Java,
    /// With go-redis.
    Go,
    /// With redis-py.
    Python,
    /// With ioredis.
    Node,
}
