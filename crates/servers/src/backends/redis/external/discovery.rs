//! Finds the current masters of an external Sentinel deployment or Cluster.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use futures_util::stream::{FuturesUnordered, StreamExt};
use redis::Value;
use strategies::redis::client::slot::{SLOTS, read_slots};
use strategies::strategy::ServerAddress;
use system::failure::Failure;
use text::message::text;

use crate::backends::redis::preflight::Candidate;
use crate::backends::refusal::{Cause, Classified};
use crate::network::redis_connection::ask;

/// The slots of each master, by `host:port`.
pub(super) type Masters = BTreeMap<String, Vec<RangeInclusive<u16>>>;

/// Asks all sentinels or Cluster nodes in `address` for the masters concurrently, and returns the
/// first successful reply.
pub(super) async fn masters(address: &ServerAddress) -> Result<Masters, Failure> {
    let seeds: Vec<_> = if address.is_cluster() {
        address.hosts().map(|host| address.node(host)).collect()
    } else {
        address.sentinels().collect()
    };

    let mut asked: FuturesUnordered<_> = seeds
        .iter()
        .map(|seed| {
            Box::pin(async move {
                let named = |name| Candidate { name, address: seed, probe_key: "", commands: &[] };
                if address.is_cluster() {
                    of_cluster(named("redis-cluster")).await
                } else {
                    of_sentinel(named("the sentinel"), address.path()).await
                }
            })
        })
        .collect();

    let mut failures = Vec::new();
    while let Some(reply) = asked.next().await {
        match reply {
            Ok(masters) => return Ok(masters),
            Err(failure) => failures.push(failure),
        }
    }

    // An error reply is more informative than a connection failure.
    Err(failures
        .into_iter()
        .min_by_key(|it| it.cause() == Cause::Down)
        .unwrap_or_else(|| Failure::usage(anyhow::anyhow!("{address} has no host"))))
}

async fn of_sentinel(sentinel: Candidate<'_>, name: &str) -> Result<Masters, Failure> {
    let reply = ask::<Option<(String, u16)>>(
        &mut sentinel.connect().await?,
        &["SENTINEL", "GET-MASTER-ADDR-BY-NAME", name],
    )
    .await;

    let refusal = match reply {
        Ok(Some((host, port))) => {
            // The one master has all keys.
            return Ok(
                [(format!("{host}:{port}"), std::iter::once(0..=SLOTS - 1).collect())].into()
            );
        }
        Ok(None) => text!("redis-unknown-master", name).into(),
        Err(error) if error.code() == Some("ERR") => text!("redis-not-sentinel").into(),
        Err(error) => sentinel.answer(&error),
    };
    Err(sentinel.refuse(refusal))
}

async fn of_cluster(node: Candidate<'_>) -> Result<Masters, Failure> {
    let reply =
        ask::<Value>(&mut node.connect().await?, &["CLUSTER", "SLOTS"]).await.map_err(|error| {
            match error.code() {
                Some("ERR") => node.refuse(text!("redis-not-cluster")),
                _ => node.refuse(node.answer(&error)),
            }
        })?;

    let mut masters = Masters::new();
    for (slots, host) in read_slots(&reply).unwrap_or_default() {
        if host.starts_with("?:") {
            return Err(node.refuse(text!("redis-no-host-name")));
        }
        masters.entry(node.address.resolve(&host)).or_default().push(slots);
    }

    let covered: usize = masters.values().flatten().map(ExactSizeIterator::len).sum();
    let has_invalid_range =
        masters.values().flatten().any(|it| it.is_empty() || *it.end() >= SLOTS);
    if covered < usize::from(SLOTS) || has_invalid_range {
        return Err(node.refuse(text!("redis-slots-uncovered")));
    }
    Ok(masters)
}
