//! The arguments of `lockbench kubernetes`.

use std::path::PathBuf;

use clap::Args;
use clap::builder::NonEmptyStringValueParser;

use crate::cli::flags::host_count;

/// The arguments of `lockbench kubernetes`.
#[derive(Debug, Args)]
pub(crate) struct KubernetesArgs {
    /// The scenario file, with credentials as `${VARIABLES}`.
    pub(crate) scenario: PathBuf,
    /// The number of pods that generate load.
    #[arg(long, value_name = "N", value_parser = host_count())]
    pub(crate) hosts: u32,
    /// An image with lockbench on its PATH.
    #[arg(long, value_parser = NonEmptyStringValueParser::new())]
    pub(crate) image: String,
    /// The prefix of all object names.
    #[arg(long, default_value = "lockbench", value_parser = name)]
    pub(crate) name: String,
    /// Run `capacity` instead of `run`.
    #[arg(long)]
    pub(crate) capacity: bool,
    /// Let the hosts run the scenario's `external` commands.
    #[arg(long)]
    pub(crate) allow_exec: bool,
    /// Further flags for `run` or `capacity`.
    #[arg(last = true)]
    pub(crate) flags: Vec<String>,
}

fn name(text: &str) -> Result<String, &'static str> {
    let label = text.chars().all(|it| matches!(it, 'a'..='z' | '0'..='9' | '-'))
        && text.starts_with(char::is_alphabetic)
        && !text.ends_with('-');
    (label && text.len() <= 40)
        .then(|| text.to_owned())
        .ok_or("use up to 40 lower-case letters, digits and inner `-`, starting with a letter")
}
