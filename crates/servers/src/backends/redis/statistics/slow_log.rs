//! The slow log of a Redis. On an external server, the arguments in it are users' data.

use std::cmp::Reverse;
use std::time::Duration;

use history::trial::SlowCommand;
use itertools::Itertools as _;
use redis::{FromRedisValue, Value};
use strategies::strategy::ServerAddress;

use crate::network::redis_connection::{ask, connect};

pub(crate) const REQUEST: &[&str] = &["SLOWLOG", "GET", "128"];
/// Characters of a slow command that are kept.
const COMMAND_CHARS: usize = 120;
/// The most names that are kept, and the length of the longest.
const NAMES_MAX: usize = 3;
const NAME_LENGTH_MAX: usize = 24;

/// The commands in a reply to [`REQUEST`], with their arguments. Only for a managed server.
pub(crate) fn commands(reply: Vec<Vec<Value>>) -> Vec<SlowCommand> {
    reply.into_iter().filter_map(|fields| Entry::parse(fields)?.with_arguments()).collect()
}

/// The names of the commands that took at least `least` within the last `time`, the slowest first.
/// `None` if the user may not read the log.
pub(crate) async fn recent_names(
    address: &ServerAddress,
    time: Duration,
    least: Duration,
) -> Option<Vec<String>> {
    let mut connection = connect(address).await.ok()?;
    let (now, _): (u64, u64) = ask(&mut connection, &["TIME"]).await.ok()?;
    let reply: Vec<Vec<Value>> = ask(&mut connection, REQUEST).await.ok()?;

    // The log has whole seconds.
    let since = now.saturating_sub(time.as_secs() + 1);
    let recent = reply
        .into_iter()
        .filter_map(Entry::parse)
        .filter(|entry| entry.second >= since && Duration::from_micros(entry.micros) >= least);
    let names = recent.sorted_by_key(|entry| Reverse(entry.micros)).filter_map(Entry::name);
    Some(names.unique().take(NAMES_MAX).collect())
}

struct Entry {
    second: u64,
    micros: u64,
    words: Vec<Value>,
}

impl Entry {
    fn parse(fields: Vec<Value>) -> Option<Self> {
        let (_id, second, micros, words) = fields.into_iter().next_tuple()?;
        Some(Self {
            second: u64::from_redis_value(second).ok()?,
            micros: u64::from_redis_value(micros).ok()?,
            words: words.into_sequence().ok()?,
        })
    }

    fn with_arguments(self) -> Option<SlowCommand> {
        let words = Vec::<String>::from_redis_value(Value::Array(self.words)).ok()?;
        let command = words.join(" ").chars().take(COMMAND_CHARS).collect();
        Some(SlowCommand { micros: self.micros, command })
    }

    fn name(self) -> Option<String> {
        let name = String::from_redis_value(self.words.into_iter().next()?).ok()?.to_uppercase();

        // A renamed command may be a secret.
        let is_plain = name.len() <= NAME_LENGTH_MAX
            && name.chars().all(|sign| sign.is_ascii_uppercase() || "._".contains(sign));
        is_plain.then_some(name)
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
        assert_eq!(recent_names(&address, HOUR, least).await.unwrap(), ["EVAL"]);
        assert_eq!(recent_names(&address, HOUR, HOUR).await.unwrap(), [""; 0]);

        ask::<()>(&mut connection, &["ACL", "SETUSER", "default", "-slowlog"]).await.unwrap();
        assert_eq!(recent_names(&address, HOUR, least).await, None);
    }
}
