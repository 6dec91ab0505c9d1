//! Checks access to the keys and channels that locks use outside the run's prefix.

use std::collections::BTreeSet;

use plan::Plan;
use redis::Value;
use system::failure::Failure;
use text::message::{message, text};

use crate::backends::redis::permissions::locks_on;
use crate::backends::redis::server::RedisServer;
use crate::backends::refusal::Refusal;

/// A hash that matches no script. `EVALSHA` checks key permissions before it looks up the script,
/// so this tests access to a key without running anything.
const NO_SCRIPT: &str = "0000000000000000000000000000000000000000";

/// What a name stands for.
#[derive(Clone, Copy)]
enum Object {
    Key,
    Channel,
}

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

    for name in keys.iter().filter(|name| !name.starts_with(key)) {
        check_access(server, Object::Key, &name.replace('*', key)).await?;
    }
    for name in &channels {
        check_access(server, Object::Channel, &name.replace('*', key)).await?;
    }
    Ok(())
}

/// Tests access to one key or channel.
async fn check_access(server: &mut RedisServer, object: Object, name: &str) -> Result<(), Failure> {
    let command: &[&str] = match object {
        Object::Key => &["EVALSHA", NO_SCRIPT, "1", name],
        Object::Channel => &["PUBLISH", name, "0"],
    };
    let Err(error) = server.try_ask::<Value>(command).await else { return Ok(()) };

    match error.code() {
        Some("NOSCRIPT") => Ok(()),
        Some("NOPERM") => {
            let lack = match (error.detail(), object) {
                (Some(detail), _) if detail.contains("to run") => {
                    text!("redis-command-denied", command = command[0])
                }
                (_, Object::Key) => text!("redis-key-denied", name),
                (_, Object::Channel) => text!("redis-channel-denied", name),
            };
            Err(Refusal::from(lack).at(&server.name, &server.address))
        }
        code => {
            let why = code.map_or_else(|| text!("redis-no-reply"), str::to_owned);
            let unchecked = match object {
                Object::Key => text!("redis-key-unchecked", name, why),
                Object::Channel => text!("redis-channel-unchecked", name, why),
            };
            server.info.warnings.push(message!("labelled", name = server.name, what = unchecked));
            Ok(())
        }
    }
}
