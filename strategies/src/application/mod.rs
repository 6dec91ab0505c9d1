//! A whole application as the subject of a test: how it is started or reached, and its HTTP client.
//!
//! `Application` holds the options of the strategy `app`, which acquires nothing: an HTTP workload
//! sends the requests, and the application uses its own locks
//! (`docs/decisions/0023-applications.md`). Commands, requests and statements contain variables
//! such as `{{port}}`, which `template::fill` replaces with values escaped for their syntax. A
//! request passes the `Limiter` of the ceiling, if there is one, and `Client` then sends it to one
//! instance and decodes the reply to UTF-8. A `Redactor` decides what is shown of the
//! application's data.

mod body;
pub mod ceiling;
pub mod client;
mod connection;
pub mod message;
pub mod redaction;
pub mod redis_command;
pub mod setup;
pub mod template;

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use wildmatch::WildMatch;

use crate::application::ceiling::Ceiling;
use crate::application::setup::{Database, SchemaStep, Several};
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
    /// A program and its arguments that run once before all others, without `env` or variables. Under `isolate`, it may download over HTTP and HTTPS. Default: none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub build: Vec<String>,
    /// Environment variables for the command. Pass a secret as `${NAME}`, whose value is not saved. Default: none.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub env: BTreeMap<String, String>,
    /// Addresses in the application's source, each with the backend that takes its place, as in `{ "localhost:6379": redis }`. Default: none.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub redirect: BTreeMap<String, String>,
    /// Whether its processes may connect only to the servers of the run, to each other, and to `allow`. Default: true.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "bool")]
    pub isolate: Option<bool>,
    /// What an isolated application may also reach: `host:port`, or the path of a Unix socket. Default: none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub allow: Vec<String>,
    /// What runs before the first instance starts: a SQL file, a directory of migrations, `{ command: [..] }`, `{ redis: COMMAND }`, or a list of these. Default: none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub schema: Option<Several<SchemaStep>>,
    /// The `name`, `user` and `password` that a managed database must have, if the application has them in its source. Default: none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub database: Option<Database>,
    /// The databases of an external server, besides that of its address, whose data may be lost. The account of a SQL server must be unable to change any other. A `*` matches any text. Default: none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub other_databases: Vec<String>,
    /// Commands by name that run once beside the instances, such as the consumer of a queue. Default: none.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub processes: BTreeMap<String, Vec<String>>,
    /// How long an instance may take to listen, and to stop answering with 5xx. It also limits `build`, and each command in `schema`.
    pub start_timeout: Period,
    /// The base URLs of running instances or of their load balancer, in place of `command`. Default: none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub urls: Vec<String>,
    /// States that several instances serve the one entry of `urls`, without sticky sessions. Otherwise one URL can show a violation, but never passes. Default: false.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub load_balanced: bool,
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
            build: Vec::new(),
            env: BTreeMap::new(),
            redirect: BTreeMap::new(),
            isolate: None,
            allow: Vec::new(),
            schema: None,
            database: None,
            other_databases: Vec::new(),
            processes: BTreeMap::new(),
            start_timeout: Period::millis(180_000),
            urls: Vec::new(),
            load_balanced: false,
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

    /// Whether lockbench starts a program for it, and keeps that away from other servers.
    pub fn is_isolated(&self) -> bool {
        self.isolate != Some(false) && self.commands().next().is_some()
    }

    /// The entries of `schema`.
    pub fn schema(&self) -> &[SchemaStep] {
        Several::of(self.schema.as_ref())
    }

    /// Whether `other-databases` has the database `name`.
    pub fn may_write(&self, name: &str) -> bool {
        self.other_databases.iter().any(|pattern| WildMatch::new(pattern).matches(name))
    }

    /// All its commands, each with the option that it is in.
    pub fn commands(&self) -> impl Iterator<Item = (&'static str, &Vec<String>)> {
        let schema_commands = self.schema().iter().filter_map(|step| match step {
            SchemaStep::Command { command } => Some(("schema", command)),
            _ => None,
        });
        let companions = self.processes.values().map(|command| ("processes", command));
        self.is_started()
            .then_some(("command", &self.command))
            .into_iter()
            .chain(companions)
            .chain(schema_commands)
            .chain((!self.build.is_empty()).then_some(("build", &self.build)))
    }

    /// The words of its commands, and the values in `env`.
    pub fn templates(&self) -> impl Iterator<Item = &String> {
        self.commands().flat_map(|(_, words)| words).chain(self.env.values())
    }

    /// The names of the variables in its commands and in `env`, with repetitions.
    pub fn variables(&self) -> impl Iterator<Item = &str> {
        self.templates().flat_map(|text| variables(text))
    }

    /// The values that may have environment variables.
    pub fn expandable(&self) -> impl Iterator<Item = &String> {
        self.env.values().chain(self.database.iter().flat_map(|database| &database.password))
    }

    /// Whether all requests go to one URL that is not known to have several instances, so that a
    /// lock within one process would pass.
    pub const fn may_be_one_instance(&self) -> bool {
        self.urls.len() == 1 && !self.load_balanced
    }

    /// `urls`, in which a single one is listed twice, so that its requests can race.
    pub fn instance_urls(&self) -> impl Iterator<Item = &String> {
        self.urls.iter().cycle().take(self.urls.len().max(2))
    }

    /// The backends that its variables and redirects name, with repetitions.
    pub fn backends(&self) -> impl Iterator<Item = &str> {
        self.variables()
            .filter_map(|name| Some(name.split_once('.')?.0))
            .chain(self.redirect.values().map(String::as_str))
    }
}
