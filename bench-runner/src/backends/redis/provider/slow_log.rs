//! The commands that have recently blocked a Redis. Their arguments are users' data, and are dropped.

use std::cmp::Reverse;
use std::time::Duration;

use itertools::Itertools as _;
use redis::{FromRedisValue, Value};
use strategies::strategy::ServerAddress;

use crate::network::redis_connection::{ask, connect};

/// The most names that are kept, and the length of the longest.
const NAMES_MAX: usize = 3;
const NAME_LENGTH_MAX: usize = 24;

/// The names of the commands that took at least `least` within the last `time`, the slowest first.
/// `None` if the user may not read the log.
pub(super) async fn read(
    address: &ServerAddress,
    time: Duration,
    least: Duration,
) -> Option<Vec<String>> {
    let mut connection = connect(address).await.ok()?;
    let (now, _): (u64, u64) = ask(&mut connection, &["TIME"]).await.ok()?;
    let entries: Vec<Vec<Value>> = ask(&mut connection, &["SLOWLOG", "GET", "128"]).await.ok()?;

    // The log has whole seconds.
    let since = now.saturating_sub(time.as_secs() + 1);
    let entries = entries.into_iter().filter_map(Entry::parse);
    let recent = entries.filter(|entry| entry.second >= since && entry.took >= least);
    let names = recent.sorted_by_key(|entry| Reverse(entry.took)).map(|entry| entry.name);
    Some(names.unique().take(NAMES_MAX).collect())
}

struct Entry {
    second: u64,
    took: Duration,
    name: String,
}

impl Entry {
    fn parse(fields: Vec<Value>) -> Option<Self> {
        let (_id, second, micros, words) = fields.into_iter().next_tuple()?;
        let words = Vec::<Value>::from_redis_value(words).ok()?;
        let name = String::from_redis_value(words.into_iter().next()?).ok()?.to_uppercase();

        // A renamed command may be a secret.
        let is_plain = name.len() <= NAME_LENGTH_MAX
            && name.chars().all(|sign| sign.is_ascii_uppercase() || "._".contains(sign));
        let second = u64::from_redis_value(second).ok()?;
        let took = Duration::from_micros(u64::from_redis_value(micros).ok()?);
        is_plain.then_some(Self { second, took, name })
    }
}

#[cfg(test)]
mod tests {
    use test_servers::RedisServer;

    use super::*;

    const HOUR: Duration = Duration::from_hours(1);

    #[tokio::test]
    async fn only_the_names_of_slow_commands_are_read() {
        let server = RedisServer::start(&["--slowlog-log-slower-than", "900000"]);
        let address = ServerAddress::new(server.url());
        let mut connection = connect(&address).await.unwrap();
        let spin = "local t = redis.call('TIME')[1] while redis.call('TIME')[1] - t < 2 do end";
        ask::<()>(&mut connection, &["eval", spin, "0", "a secret"]).await.unwrap();

        let least = Duration::from_millis(900);
        assert_eq!(read(&address, HOUR, least).await.unwrap(), ["EVAL"]);
        assert_eq!(read(&address, HOUR, HOUR).await.unwrap(), [""; 0]);

        ask::<()>(&mut connection, &["ACL", "SETUSER", "default", "-slowlog"]).await.unwrap();
        assert_eq!(read(&address, HOUR, least).await, None);
    }
}
