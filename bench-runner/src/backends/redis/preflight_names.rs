//! Checks access to the keys and channels that locks use outside the run's prefix.

use std::collections::BTreeSet;

use anyhow::anyhow;
use redis::Value;

use crate::backends::redis::permissions::locks_on;
use crate::backends::redis::server::RedisServer;
use crate::failure::Failure;
use crate::plan::Plan;

/// A hash that matches no script. `EVALSHA` checks key permissions before it looks up the script,
/// so this tests access to a key without running anything.
const NO_SCRIPT: &str = "0000000000000000000000000000000000000000";

/// Tests access to the keys and channels that the locks of `plan` derive from `key`. A check that
/// cannot be made becomes a warning.
pub(crate) async fn check(server: &mut RedisServer, plan: &Plan, key: &str) -> Result<(), Failure> {
    let (mut keys, mut channels) = (BTreeSet::new(), BTreeSet::new());
    for lock in locks_on(plan, server.kind) {
        keys.extend(lock.objects(key).into_iter().chain(lock.passing(key)));
        channels.extend(lock.channels(key));
    }
    // Redisson also passes its channels to scripts as keys.
    keys.extend(channels.iter().filter(|channel| channel.contains('{')).cloned());
    let keys = keys.iter().filter(|name| !name.starts_with(key)).map(|name| ("key", name));
    for (kind, name) in keys.chain(channels.iter().map(|name| ("channel", name))) {
        let name = name.replace('*', key);
        let command: &[&str] = if kind == "key" {
            &["EVALSHA", NO_SCRIPT, "1", &name]
        } else {
            &["PUBLISH", &name, "0"]
        };
        let Err(error) = server.try_ask::<Value>(command).await else { continue };
        match error.code() {
            Some("NOSCRIPT") => {}
            Some("NOPERM") => {
                let lack = match error.detail() {
                    Some(it) if it.contains("to run") => format!("may not run {}", command[0]),
                    _ => format!("has no access to the {kind} {name}"),
                };
                return Err(Failure::environment(anyhow!(
                    "{} at {}: the user {lack} (NOPERM); `lockbench plan --acl SCENARIO` prints the minimal ACL",
                    server.name,
                    server.address
                )));
            }
            code => server.info.warnings.push(format!(
                "{}: could not check access to the {kind} {name} ({})",
                server.name,
                code.unwrap_or("no reply")
            )),
        }
    }
    Ok(())
}
