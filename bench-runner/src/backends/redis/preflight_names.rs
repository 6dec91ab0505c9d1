//! Checks access to the keys and channels that locks use outside the run's prefix.

use std::collections::BTreeSet;

use redis::Value;
use results::text::message::text;

use crate::backends::redis::permissions::locks_on;
use crate::backends::redis::server::RedisServer;
use crate::backends::refusal::Refusal;
use crate::failure::Failure;
use crate::plan::Plan;

/// A hash that matches no script. `EVALSHA` checks key permissions before it looks up the script,
/// so this tests access to a key without running anything.
const NO_SCRIPT: &str = "0000000000000000000000000000000000000000";

/// Tests access to the keys and channels that the locks of `plan` derive from `key`. A check that
/// cannot be made becomes a warning.
pub(crate) async fn check(server: &mut RedisServer, plan: &Plan, key: &str) -> Result<(), Failure> {
    let mut keys = BTreeSet::new();
    let mut channels = BTreeSet::new();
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
                    Some(it) if it.contains("to run") => {
                        text!("redis-command-denied", command = command[0])
                    }
                    _ if kind == "key" => text!("redis-key-denied", name),
                    _ => text!("redis-channel-denied", name),
                };
                return Err(Refusal::from(lack).at(&server.name, &server.address));
            }
            code => {
                let why = code.map_or_else(|| text!("redis-no-reply"), str::to_owned);
                let unchecked = if kind == "key" {
                    text!("redis-key-unchecked", name, why)
                } else {
                    text!("redis-channel-unchecked", name, why)
                };
                server.info.warnings.push(format!("{}: {unchecked}", server.name));
            }
        }
    }
    Ok(())
}
