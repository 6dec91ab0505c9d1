//! `python-redis`: the Lock of redis-py itself.

use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::driver::strategy::{CLAIMS, DriverStrategy};
use crate::driver::version::library;
use crate::entry_base::BASE;
use crate::options;
use crate::program::{Driver, Package};
use crate::strategy::{BackendKind, Entry, OptionError, Strategy};

pub(super) const ENTRY: Entry = Entry {
    name: "python-redis",
    summary: "the Lock of redis-py itself",
    page: PAGE,
    claims: CLAIMS,
    needs: &[BackendKind::Redis],
    commands: |_| &["SET", "SCRIPT|LOAD", "EVALSHA", "GET", "DEL"],
    schema: options::schema::<Options>,
    build,
    ..BASE
};

const PAGE: &str = "\
Runs redis-py's `Lock` in a [driver](drivers.md), which pip installs into a virtual environment on first use. Each worker is
a thread. Waiters poll at redis-py's default of 100 ms, and leases are not renewed.
";

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
struct Options {
    /// The release to build against.
    version: String,
}

impl Default for Options {
    fn default() -> Self {
        Self { version: "8.2.1".to_owned() }
    }
}

fn build(block: &Value) -> Result<Box<dyn Strategy>, OptionError> {
    let options: Options = options::read(block)?;
    let driver = Driver { renews: false, ..library(Package::RedisPy, &options.version)? };
    Ok(Box::new(DriverStrategy {
        poll_interval: Some(Duration::from_millis(100)),
        ..DriverStrategy::new(driver, &super::redis_lua::ENTRY, options::filled(&options))?
    }))
}
