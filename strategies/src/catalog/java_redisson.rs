//! `java-redisson`: the Redisson library itself, in a JVM.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::driver::strategy::{CLAIMS, DriverStrategy};
use crate::driver::version::library;
use crate::entry_base::BASE;
use crate::options;
use crate::program::{Driver, Package};
use crate::strategy::{BackendKind, Entry, OptionError, Strategy};
use crate::units::Period;

pub(super) const ENTRY: Entry = Entry {
    name: "java-redisson",
    summary: "the Redisson library itself, in a JVM",
    page: PAGE,
    claims: CLAIMS,
    renews: true,
    needs: &[BackendKind::Redis],
    commands: |block| {
        (twin(options::read::<Options>(block).unwrap_or_default().kind).commands)(&Value::Null)
    },
    schema: options::schema::<Options>,
    build,
    ..BASE
};

const PAGE: &str = "\
Runs Redisson 3.19 or later in a [driver](drivers.md), which Maven builds on first use with JDK 17 or later. A fixed lease
is passed as `leaseTime`; a renewed one uses the watchdog.

`config` is loaded with `Config.fromYAML`. Its addresses, credentials, database and `lockWatchdogTimeout` are replaced by those
of the scenario, and its topology must match `backend`. Load hosts receive the controller's file.
";

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
struct Options {
    /// The release to build against.
    version: String,
    /// The lock: `lock`, `fair`, `fenced`, `read-write` or `semaphore`.
    kind: Kind,
    /// The path of your Redisson YAML file. Default: Redisson's defaults.
    #[serde(skip_serializing_if = "Option::is_none")]
    config: Option<String>,
    /// The contents of the `config` file. lockbench sets this on remote load-generating hosts,
    /// which cannot read the file on the controlling host.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(skip)]
    config_text: Option<String>,
    /// The length of a renewed lease. Default: the scenario's lease.
    #[schemars(transform = crate::options::without_default)]
    watchdog_timeout: Period,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            version: "4.8.0".to_owned(),
            kind: Kind::Lock,
            config: None,
            config_text: None,
            watchdog_timeout: Period::millis(30_000),
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum Kind {
    Lock,
    Fair,
    Fenced,
    ReadWrite,
    Semaphore,
}

const fn twin(kind: Kind) -> &'static Entry {
    match kind {
        Kind::Lock => &super::redisson_lock::ENTRY,
        Kind::Fair => &super::redisson_fair_lock::ENTRY,
        Kind::Fenced => &super::redisson_fenced_lock::ENTRY,
        Kind::ReadWrite => &super::redisson_read_write_lock::ENTRY,
        Kind::Semaphore => &super::redisson_semaphore::ENTRY,
    }
}

fn build(block: &Value) -> Result<Box<dyn Strategy>, OptionError> {
    let options: Options = options::read(block)?;
    let owned = options.kind != Kind::Semaphore;
    let driver = Driver {
        tokens: options.kind == Kind::Fenced,
        verifies_release: owned,
        no_leak: owned,
        config: options.config.clone(),
        ..library(Package::Redisson, &options.version)?
    };
    Ok(Box::new(DriverStrategy {
        session: Some(("watchdog-timeout", options.watchdog_timeout.0)),
        idle_connections: 25,
        ..DriverStrategy::new(driver, twin(options.kind), options::filled(&options))?
    }))
}
