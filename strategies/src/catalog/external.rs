//! `external`: a user's own lock, in any language. It runs as a driver: a separate process that
//! lockbench controls over a socket.

use std::collections::BTreeMap;
use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::driver::strategy::{CLAIMS, DriverStrategy};
use crate::entry_base::BASE;
use crate::lock::Modes;
use crate::options;
use crate::program::{Driver, Program};
use crate::strategy::{BackendKind, Entry, Homes, OptionError, Strategy};
use crate::units::Period;

pub(super) const ENTRY: Entry = Entry {
    name: "external",
    summary: "your own lock, in any language",
    page: PAGE,
    claims: CLAIMS,
    needs: &[BackendKind::Redis],
    // Any backend is accepted, because the user's driver decides what it connects to.
    homes: Homes::Any,
    schema: options::schema::<Options>,
    build,
    ..BASE
};

const PAGE: &str = "\
Runs `command` as a [driver](drivers.md), so it needs `--allow-exec`. `lockbench driver new` writes one to start from.
`backend` may name any backend. The options declare what the lock can do, so that planning runs nothing.
";

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
#[allow(clippy::struct_excessive_bools, reason = "each is an option of its own")]
struct Options {
    /// The program and its arguments, run without a shell in the current directory. Required.
    command: Vec<String>,
    /// Environment variables for the command. Pass a secret as `${NAME}`, whose value is not saved. Default: none.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    env: BTreeMap<String, String>,
    /// What it offers besides exclusive locks: `lock` (nothing), `read-write` or `semaphore`.
    kind: Kind,
    /// Whether acquisitions carry fencing tokens.
    tokens: bool,
    /// Whether it supports renewed leases.
    renews: bool,
    /// Whether a release reports if it found the lock.
    verifies_release: bool,
    /// Whether a hold is a lease that outlives its connection, as in ShedLock. Set it for such a lock on a backend that has sessions, such as `mysql`. Default: false.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    outlives_session: bool,
    /// Whether an acquire makes only one attempt. lockbench then sends a timeout of 0, and repeats the call every 20 ms. Default: false.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    tries_once: bool,
    /// Whether its lease is in whole seconds. It is then asked for no other. Default: false.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    whole_seconds: bool,
    /// Whether a process has only one connection or pool, which its first `open` configures. The audit then starts a process for each client, and no process is kept between trials. Default: false.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    one_connection: bool,
    /// Whether its lease is one setting for all clients, as in Spring's `JdbcLockRegistry`. The audit then gives all clients of a key the same lease. Default: false.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    one_lease: bool,
    /// The server objects of a lock named `KEY`, which are checked and deleted after a trial. The first is the lock itself.
    objects: Vec<String>,
    /// Passed to the driver, and saved with the results, so secrets go in `env`.
    #[serde(rename = "options")]
    settings: serde_json::Map<String, Value>,
    /// JSON pointers to the strings in `options` that are sent as numbers, digit for digit. Set by
    /// lockbench when it reads the scenario.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(skip)]
    numbers: Vec<String>,
    /// Passed to the driver, for a session or a watchdog. Default: the scenario's lease.
    #[schemars(transform = crate::options::without_default)]
    session_timeout: Period,
    /// How long the command may take to listen.
    start_timeout: Period,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            command: Vec::new(),
            env: BTreeMap::new(),
            kind: Kind::Lock,
            tokens: false,
            renews: false,
            verifies_release: true,
            outlives_session: false,
            tries_once: false,
            whole_seconds: false,
            one_connection: false,
            one_lease: false,
            objects: vec!["KEY".to_owned()],
            settings: serde_json::Map::new(),
            numbers: Vec::new(),
            session_timeout: Period::millis(30_000),
            start_timeout: Period::millis(120_000),
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum Kind {
    Lock,
    ReadWrite,
    Semaphore,
}

fn build(block: &Value) -> Result<Box<dyn Strategy>, OptionError> {
    let options: Options = options::read(block)?;
    validate(&options)?;

    let filled = options::filled(&options);
    let Options { command, env, tokens, renews, verifies_release, objects, .. } = options;
    let driver = Driver {
        tokens,
        renews,
        verifies_release,
        env,
        poll_interval: options.tries_once.then_some(Duration::from_millis(20)),
        lease_unit: Duration::from_millis(if options.whole_seconds { 1_000 } else { 1 }),
        one_connection: options.one_connection,
        one_lease: options.one_lease,
        ..Driver::of(Program::Command(command, options.start_timeout.0))
    };

    let modes = match options.kind {
        Kind::Lock => Modes::EXCLUSIVE,
        Kind::ReadWrite => Modes::READ_WRITE,
        Kind::Semaphore => Modes::PERMITS,
    };
    Ok(Box::new(DriverStrategy {
        modes,
        objects,
        outlives_session: options.outlives_session,
        session: Some(("session-timeout", options.session_timeout.0)),
        ..DriverStrategy::new(driver, &super::redis_lua::ENTRY, filled)?
    }))
}

fn validate(options: &Options) -> Result<(), OptionError> {
    let invalid = |path: &str, message: &str| {
        Err(OptionError { path: path.to_owned(), message: message.to_owned() })
    };

    if options.command.is_empty() {
        return invalid("command", "a command is required, as in command: [./my-lock/run]");
    }
    if options.objects.iter().any(|name| !name.contains("KEY")) {
        return invalid(
            "objects",
            "each name must contain KEY, so that only objects of this run are deleted",
        );
    }

    let is_name = |name: &str| {
        !name.is_empty() && name.chars().all(|it| it.is_ascii_alphanumeric() || it == '_')
    };
    if options.env.keys().any(|name| !is_name(name) || name == "LOCKBENCH_SOCKET") {
        return invalid(
            "env",
            "a name has only letters, digits and _, and is not LOCKBENCH_SOCKET",
        );
    }
    Ok(())
}
