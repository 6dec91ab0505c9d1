//! `node-redlock`: the npm package redlock itself.

use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::driver::strategy::{CLAIMS, DriverStrategy};
use crate::driver::version::library;
use crate::entry_base::BASE;
use crate::options;
use crate::program::{Package, series};
use crate::renewal::Renewal;
use crate::strategy::{BackendKind, Entry, Homes, ONE_MASTER, OptionError, Strategy};

pub(super) const ENTRY: Entry = Entry {
    name: "node-redlock",
    summary: "the npm package redlock itself, in Node.js",
    page: PAGE,
    claims: CLAIMS,
    renews: true,
    needs: &[BackendKind::RedisQuorum],
    commands: |_| &["EVALSHA", "EVAL", "EXISTS", "SET", "GET", "DEL"],
    // The library also runs on one master, because many of its users give it a single Redis client.
    homes: Homes::Also(&ONE_MASTER),
    schema: options::schema::<Options>,
    build,
    ..BASE
};

const PAGE: &str = "\
Runs `redlock` 4.2 or 5 over ioredis in a [driver](drivers.md), which npm installs on first use. It uses a quorum, unless `backend`
names another Redis. The library has no acquire timeout, so it gets one retry for each 200 ms of the timeout, at its default delay
of 100 to 300 ms. Version 5 renews with `using`, 500 ms before the lease ends, or halfway through a lease under 1 s. For version 4,
the driver calls `extend` every third of the lease.
";

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
struct Options {
    /// The release to build against.
    version: String,
}

impl Default for Options {
    fn default() -> Self {
        Self { version: "5.0.0-beta.2".to_owned() }
    }
}

fn build(block: &Value) -> Result<Box<dyn Strategy>, OptionError> {
    let options: Options = options::read(block)?;
    let driver = library(Package::Redlock, &options.version)?;
    let (major, _) = series(options.version.trim_start_matches('v'));
    Ok(Box::new(DriverStrategy {
        poll_interval: Some(Duration::from_millis(100)),
        // Version 5 renews 500 ms before the end, however long the lease is.
        renewal: (major < 5).then_some(Renewal::EVERY_THIRD),
        ..DriverStrategy::new(driver, &super::redlock::ENTRY, options::filled(&options))?
    }))
}
