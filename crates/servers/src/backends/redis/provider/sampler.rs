//! The samples of Redis: the default sections of `INFO`.

use anyhow::Result;
use async_trait::async_trait;
use history::instruments::samples::{Detail, Quantity};
use redis::aio::MultiplexedConnection;
use strategies::strategy::ServerAddress;

use crate::backends::redis::statistics::cpu_us;
use crate::backends::sampler::{Opening, Sample, Sampler};
use crate::backends::server_info::Info;
use crate::network::ping::PingCost;
use crate::network::redis_connection::{ask, connect_without_timeout};

/// The bytes of the request, and those that frame a reply of some kilobytes.
const FRAMING_BYTES: u64 = 14 + 9;

pub(super) fn open(address: &ServerAddress) -> Opening<'_> {
    Box::pin(async move { Ok(Box::new(connect_without_timeout(address).await?) as _) })
}

#[async_trait(?Send)]
impl Sampler for MultiplexedConnection {
    async fn sample(&mut self) -> Result<Sample> {
        let reply: String = ask(self, &["INFO"]).await?;
        let cost = PingCost { commands: 1, bytes: reply.len() as u64 + FRAMING_BYTES };
        Ok(Sample { cost, ..read(&Info::parse(&reply)) })
    }
}

fn read(info: &Info) -> Sample {
    let subscriptions = ["pubsub_channels", "pubsub_patterns", "pubsubshard_channels"];
    let subscriptions = subscriptions.into_iter().filter_map(|field| info.count(field));
    let mut sample = Sample::of([
        (Quantity::Connections, info.count("connected_clients")),
        (Quantity::Memory, info.count("used_memory")),
        (Quantity::Subscriptions, subscriptions.reduce(u64::saturating_add)),
        (Quantity::CpuTime, cpu_us(info)),
    ]);

    // The keys of a replica are copies.
    if info.text("role") == Some("master") {
        sample.quantities.push((Quantity::Keys, in_all_databases(info, "keys=")));
        sample.details.push((Detail::ExpiringKeys, in_all_databases(info, "expires=")));
    }
    sample
}

/// The sum of `field` over lines such as `db0:keys=3,expires=1`. An empty database has no line.
fn in_all_databases(info: &Info, field: &str) -> u64 {
    let fields = info.starting_with("db").flat_map(|(_, fields)| fields.split(','));
    fields.filter_map(|it| it.strip_prefix(field)?.parse().ok()).fold(0, u64::saturating_add)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_are_summed_over_the_databases_of_a_master() {
        let reply = "role:master\ndb0:keys=3,expires=1,subexpiry=9\ndb7:keys=4,expires=4\n";
        let master = read(&Info::parse(reply));
        assert_eq!(master.quantities, [(Quantity::Keys, 7)]);
        assert_eq!(master.details, [(Detail::ExpiringKeys, 5)]);
        assert_eq!(read(&Info::parse(&reply.replace("master", "slave"))).quantities, []);
    }
}
