//! Reads the objects of a lock directly from its Redis servers.

use std::time::Duration;

use futures_util::future::join_all;
use history::timeline::meaning::Meaning;
use history::timeline::{Kind, Step};
use itertools::Itertools as _;
use proxy::tap::{now_us, shortened};
use redis::aio::MultiplexedConnection;
use redis::{RedisResult, Value};
use servers::network::redis_connection::{ask, connect};
use strategies::net::mask::Mask;
use strategies::strategy::ServerAddress;
use text::audit::Code;
use text::message::text;
use tokio::time::timeout;

use crate::rig::journal::Journal;

/// How long a server may take to show the state. It may be the target of a fault.
const PATIENCE: Duration = Duration::from_secs(1);
const OBJECTS_MAX: usize = 8;
const VALUE_MAX: usize = 160;
/// The reply to `PTTL` for a key that does not expire.
const NO_TTL: i64 = -1;

/// Where the objects of one lock are.
pub(crate) struct Objects {
    /// Empty if the servers are not Redis.
    pub(super) servers: Vec<(String, ServerAddress)>,
    /// The names that the strategy declares.
    pub(super) declared: Vec<String>,
    /// A pattern for any others; `None` on external servers, which are never scanned.
    pub(super) pattern: Option<String>,
}

/// How the objects of one lock expire.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Lifetimes {
    /// The least time that one of them has left.
    pub(crate) shortest: Option<Duration>,
    /// The number of those without a TTL.
    pub(crate) lasting: usize,
}

impl Objects {
    /// Records the value and the remaining time of each object.
    pub(super) async fn record(&self, journal: &Journal, mask: &Mask) {
        let read = self.servers.iter().map(async |(name, address)| {
            let described = timeout(PATIENCE, async {
                let (mut connection, names) = self.find(address).await?;
                let mut found = Vec::new();
                for name in names {
                    found.extend(describe(&mut connection, &name, mask).await.ok().flatten());
                }
                Some(found)
            });
            Some((name, described.await.ok()??))
        });

        let at = now_us();
        let answers = join_all(read).await.into_iter().flatten().collect_vec();
        if !answers.is_empty() && answers.iter().all(|(_, found)| found.is_empty()) {
            journal.note("", Code::NoObjects);
        }

        for (server, found) in answers {
            for mut step in found {
                step.at_us = at;
                if self.servers.len() > 1 {
                    step.server.clone_from(server);
                }
                journal.push(step);
            }
        }
    }

    /// How the objects on the first server expire; `None` if they cannot be read.
    pub(crate) async fn lifetimes(&self) -> Option<Lifetimes> {
        let reading = async {
            let (mut connection, names) = self.find(&self.servers.first()?.1).await?;
            let mut ttls = Vec::new();
            for name in names {
                ttls.push(ask::<i64>(&mut connection, &["PTTL", &name]).await.ok()?);
            }
            Some(ttls)
        };
        let ttls = timeout(PATIENCE, reading).await.ok()??;

        let shortest = ttls.iter().filter_map(|ms| u64::try_from(*ms).ok()).min();
        let lasting = ttls.iter().filter(|ms| **ms == NO_TTL).count();
        Some(Lifetimes { shortest: shortest.map(Duration::from_millis), lasting })
    }

    /// Deletes the objects that would expire by themselves, if their name is `chosen`.
    pub(crate) async fn expire(&self, chosen: impl Fn(&str) -> bool) {
        for (_, address) in &self.servers {
            let Some((mut connection, names)) = self.find_expiring(address).await else { continue };
            for name in names.into_iter().filter(|name| chosen(name)) {
                // A replica rejects this, and follows its master.
                let _ = ask::<()>(&mut connection, &["DEL", &name]).await;
            }
        }
    }

    /// The names of those objects on any server, sorted.
    pub(crate) async fn expiring(&self) -> Vec<String> {
        let found = join_all(self.servers.iter().map(|(_, it)| self.find_expiring(it))).await;
        found.into_iter().flatten().flat_map(|(_, names)| names).sorted().dedup().collect()
    }

    async fn find_expiring(
        &self,
        address: &ServerAddress,
    ) -> Option<(MultiplexedConnection, Vec<String>)> {
        let (mut connection, names) = self.find(address).await?;
        let mut expiring = Vec::new();
        for name in names {
            if ask::<i64>(&mut connection, &["PTTL", &name]).await.is_ok_and(|ms| ms >= 0) {
                expiring.push(name);
            }
        }
        Some((connection, expiring))
    }

    async fn find(&self, address: &ServerAddress) -> Option<(MultiplexedConnection, Vec<String>)> {
        let mut connection = connect(address).await.ok()?;
        let mut names = self.declared.clone();
        if let Some(pattern) = &self.pattern {
            names.extend(ask::<Vec<String>>(&mut connection, &["KEYS", pattern]).await.ok()?);
        }
        Some((connection, names.into_iter().sorted().dedup().take(OBJECTS_MAX).collect()))
    }
}

/// The state of the object `name` as a step, whose time is not set yet.
async fn describe(
    connection: &mut MultiplexedConnection,
    name: &str,
    mask: &Mask,
) -> RedisResult<Option<Step>> {
    let read: &[&str] = match &*ask::<String>(connection, &["TYPE", name]).await? {
        "string" => &["GET", name],
        "hash" => &["HGETALL", name],
        "list" => &["LRANGE", name, "0", "9"],
        "set" => &["SRANDMEMBER", name, "10"],
        "zset" => &["ZRANGE", name, "0", "9", "WITHSCORES"],
        _ => return Ok(None),
    };
    let value = shortened(&mask.apply(&text(&ask(connection, read).await?)), VALUE_MAX);
    let key = shortened(name, VALUE_MAX);
    let ttl_ms = ask::<i64>(connection, &["PTTL", name]).await?;

    let has_ttl = ttl_ms != NO_TTL;
    let text = if has_ttl {
        format!("{key} = {value} (TTL {} ms)", ttl_ms.max(0))
    } else {
        text!("audit-key-without-ttl", key, value)
    };
    let meaning = Meaning { has_ttl: Some(has_ttl), ..Meaning::default() };
    Ok(Some(Step::new(0, Kind::State, "", text).with_meaning(meaning)))
}

fn text(value: &Value) -> String {
    match value {
        Value::BulkString(bytes) => String::from_utf8_lossy(bytes).into_owned(),
        Value::Array(items) | Value::Set(items) => {
            format!("[{}]", items.iter().map(text).join(", "))
        }
        other => format!("{other:?}"),
    }
}
