//! A whole application as the subject of a test: how it is started or reached, and its HTTP client.

mod body;
pub(crate) mod ceiling;
pub(crate) mod client;
pub(crate) mod redis_command;
pub(crate) mod template;

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::application::ceiling::Ceiling;
use crate::application::template::variables;
use crate::units::Period;

/// The options of the strategy `app`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
#[schemars(description = "")]
pub struct Application {
    /// The program and its arguments, run without a shell in the current directory, once for each agent. It must listen on `{{port}}`. Default: none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub command: Vec<String>,
    /// Environment variables for the command. Pass a secret as `${NAME}`, whose value is not saved. Default: none.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub env: BTreeMap<String, String>,
    /// A file of SQL statements, run once before the first instance starts. Default: none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub schema: Option<String>,
    /// How long an instance may take to listen.
    pub start_timeout: Period,
    /// The base URLs of running instances, in place of `command`. Default: none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub urls: Vec<String>,
    /// The most requests per second (`operations`) and `connections` for all `urls` together. Required outside loopback. Default: none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ceiling: Option<Ceiling>,
    /// A PEM file with the certificates that sign those of `https` URLs. Default: those of the system.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ca: Option<String>,
}

impl Default for Application {
    fn default() -> Self {
        Self {
            command: Vec::new(),
            env: BTreeMap::new(),
            schema: None,
            start_timeout: Period::millis(180_000),
            urls: Vec::new(),
            ceiling: None,
            ca: None,
        }
    }
}

impl Application {
    /// The variables that describe an instance.
    pub const OF_INSTANCE: [&str; 2] = ["port", "instance"];
    /// The variables that describe a backend, as in `redis.host`.
    pub const OF_BACKEND: [&str; 8] =
        ["host", "port", "address", "url", "user", "password", "database", "jdbc"];

    /// Whether lockbench starts its instances.
    pub const fn is_started(&self) -> bool {
        !self.command.is_empty()
    }

    /// The variables in `command` and `env`.
    pub fn variables(&self) -> impl Iterator<Item = &str> {
        self.command.iter().chain(self.env.values()).flat_map(|it| variables(it))
    }

    /// The backends that these variables name, with repetitions.
    pub fn backends(&self) -> impl Iterator<Item = &str> {
        self.variables().filter_map(|it| Some(it.split_once('.')?.0))
    }
}
