//! The requests with which the preflight tries a command.

use redis::Value;
use redis::aio::MultiplexedConnection;

use crate::network::redis_connection::ask;

/// The commands whose sample request creates its key without an expiry.
const CREATING: &[&str] = &[
    "SETNX", "INCR", "INCRBY", "DECR", "DECRBY", "HSET", "HSETNX", "HINCRBY", "RPUSH", "LPUSH",
    "SADD", "ZADD", "ZINCRBY",
];

/// Awaits `request`, which tries `command`. If the command creates `key`, a `DEL` is sent right
/// behind it, before the reply arrives, so that no key remains if the process ends during the
/// preflight.
pub(super) async fn with_cleanup<T>(
    command: &str,
    key: &str,
    mut connection: MultiplexedConnection,
    request: impl Future<Output = T>,
) -> T {
    let deletion = async {
        if CREATING.contains(&command) {
            // Errors are ignored, because the preflight deletes the key again at its end.
            let _ = ask::<Value>(&mut connection, &["DEL", key]).await;
        }
    };
    tokio::join!(biased; request, deletion).0
}

/// A harmless use of `command` on `key`.
pub(super) fn sample<'a>(command: &'static str, key: &'a str) -> Vec<&'a str> {
    match command {
        "CLUSTER|SLOTS" | "CLUSTER|NODES" => command.split('|').collect(),
        "WAIT" => vec![command, "0", "1"],
        // Pub/sub commands are sent without a channel, which tests only the command itself. Access
        // to channels is checked later, with their real names.
        "ROLE" | "ASKING" | "INFO" | "PING" | "TIME" | "DBSIZE" | "COMMAND" | "SUBSCRIBE"
        | "PSUBSCRIBE" | "PUBLISH" => {
            vec![command]
        }
        // The ACL check still applies, but the invalid option prevents any deletion.
        "FLUSHALL" => vec![command, "probe"],
        "SCRIPT|FLUSH" => vec!["SCRIPT", "FLUSH", "probe"],
        "SCRIPT|LOAD" => vec!["SCRIPT", "LOAD", "return 1"],
        "COMMAND|INFO" => vec!["COMMAND", "INFO", "GET"],
        "SET" => vec!["SET", key, "probe", "PX", "1000"],
        "EVAL" => vec!["EVAL", "return 1", "1", key],
        "EVALSHA" => vec!["EVALSHA", "0000000000000000000000000000000000000000", "1", key],
        "EXPIRE" | "PEXPIRE" | "INCRBY" | "DECRBY" => vec![command, key, "1"],
        "LRANGE" | "LREM" | "LTRIM" | "ZCOUNT" | "ZRANGE" | "ZRANGEBYSCORE"
        | "ZREMRANGEBYSCORE" => {
            vec![command, key, "0", "0"]
        }
        "HSET" | "HSETNX" => vec![command, key, "field", "probe"],
        "HINCRBY" => vec![command, key, "field", "1"],
        "LINDEX" => vec![command, key, "0"],
        "ZADD" | "ZINCRBY" => vec![command, key, "1", "probe"],
        "SETNX" | "RPUSH" | "LPUSH" | "SADD" | "SREM" | "SISMEMBER" | "HGET" | "HEXISTS"
        | "HDEL" | "HMGET" | "ZREM" | "ZSCORE" | "DELIFEQ" => {
            vec![command, key, "probe"]
        }
        single_key => vec![single_key, key],
    }
}
