//! Which programs a load host may run for a controller. Only the host's own command-line flags
//! decide this.

use anyhow::{Context as _, Result, ensure};
use clap::builder::PossibleValuesParser;
use plan::Chosen;
use strategies::catalog::{DRIVERS, roster};
use strategies::program::Driver;
use text::escape::shell;
use text::message::text;

#[derive(Debug, clap::Args)]
#[expect(clippy::struct_field_names, reason = "they are the names of the flags")]
pub(super) struct Policy {
    /// Allow this `external` command, with exactly these arguments; repeatable.
    #[arg(long, value_name = "COMMAND", value_parser = command)]
    allow_exec: Vec<Box<[String]>>,
    /// Allow downloading, building and running this library driver; repeatable.
    #[arg(long, value_name = "STRATEGY", value_parser = libraries())]
    allow_driver: Vec<String>,
    /// Allow the `env` of an `external` command to set this variable; repeatable.
    #[arg(long, value_name = "NAME")]
    allow_env: Vec<String>,
}

/// The strategies with an embedded driver, which are those that need no option.
fn libraries() -> PossibleValuesParser {
    let embedded = DRIVERS.iter().filter(|it| (it.build)(&serde_json::Value::Null).is_ok());
    PossibleValuesParser::new(embedded.map(|it| it.name))
}

fn command(text: &str) -> Result<Box<[String]>, &'static str> {
    shlex::split(text)
        .filter(|it| !it.is_empty())
        .map(Into::into)
        .ok_or("write a command with balanced quotes")
}

impl Policy {
    /// Returns the strategy's driver (its client library process), if it has one.
    /// Fails if the host does not allow it.
    pub(super) fn admit(&self, Chosen { name, options }: &Chosen) -> Result<Option<Driver>> {
        let entry = roster::find(name).with_context(|| format!("{name} is not in this build"))?;
        let Some(driver) = (entry.build)(options)?.driver().cloned() else { return Ok(None) };

        let mut missing = Vec::new();
        match driver.command() {
            None if !self.allow_driver.contains(name) => {
                missing.push(format!("--allow-driver {name}"));
            }
            Some((words, _)) if !self.allow_exec.iter().any(|it| **it == *words) => {
                let command = shlex::try_join(words.iter().map(String::as_str))?;
                missing.push(format!("--allow-exec {}", shell(command)));
            }
            _ => {}
        }

        // A variable such as PATH or LD_PRELOAD changes what an allowed command runs.
        let variables = driver.env.keys().filter(|it| !self.allow_env.contains(it));
        missing.extend(variables.map(|it| format!("--allow-env {it}")));

        ensure!(
            missing.is_empty(),
            text!("host-driver-not-allowed", name, flags = missing.join(" "))
        );
        Ok(Some(driver))
    }
}
