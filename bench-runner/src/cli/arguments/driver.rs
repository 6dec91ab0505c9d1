//! The arguments of `lockbench driver`.

use std::path::PathBuf;

use clap::{Arg, ArgMatches, Subcommand, ValueEnum, value_parser};

const PROJECT: &str = "project";

/// `--project` is not a field of [`DriverCommand::New`], because programs construct that variant.
fn project_flag() -> Arg {
    Arg::new(PROJECT)
        .long(PROJECT)
        .value_name("PATH")
        .value_parser(value_parser!(PathBuf))
        .help("The Maven or Gradle module of your lock, which the driver builds from its checkout")
}

/// The `--project` among the arguments of `driver`.
pub(crate) fn project(driver: &ArgMatches) -> Option<PathBuf> {
    driver.subcommand_matches("new")?.get_one(PROJECT).cloned()
}

/// What `driver` does.
#[derive(Debug, Clone, Subcommand)]
#[non_exhaustive]
pub enum DriverCommand {
    /// Write a working driver and a scenario for it; never overwrites a file.
    #[command(arg = project_flag())]
    New {
        /// The language of your lock.
        language: Language,
        /// The directory to create.
        #[arg(default_value = "my-lock")]
        directory: PathBuf,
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
#[non_exhaustive]
pub enum Language {
    /// With Maven and Jedis.
    Java,
    /// With go-redis.
    Go,
    /// With redis-py.
    Python,
    /// With ioredis.
    Node,
}
