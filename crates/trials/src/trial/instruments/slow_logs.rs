//! Asks a server whose pings were slow which commands kept it busy.

use std::collections::BTreeMap;
use std::time::Duration;

use servers::backends::catalog::provider;
use strategies::clock::Moment;
use tokio::time::timeout;

use crate::trial::instruments::pings::{PingLog, READY_WITHIN};
use crate::trial::instruments::target::Target;

/// A ping is slow if it takes this much longer than without load.
const SLOW_PING: Duration = Duration::from_millis(20);
/// A command explains a slow ping if it takes this part of its delay.
const DELAY_DIVISOR: u32 = 4;

/// The names of the commands that can explain the slowest ping to `target`. `pings` are by node.
pub(super) async fn read(target: &Target, pings: &BTreeMap<String, PingLog>) -> Vec<String> {
    let nodes = target.nodes.iter().filter_map(|node| {
        let log = pings.get(&node.name)?;
        let idle = log.idle.iter().map(|ping| ping.end.since(ping.start)).min()?;
        let slowest = log.loaded.iter().map(|ping| ping.end.since(ping.start)).max()?;
        Some((slowest.saturating_sub(idle), log.loaded.first()?.start, &node.address))
    });
    let slow = nodes.filter(|(delay, ..)| *delay >= SLOW_PING).max_by_key(|(delay, ..)| *delay);
    let Some(((delay, began, address), provider)) = slow.zip(provider(target.kind)) else {
        return Vec::new();
    };

    let reading =
        provider.slow_commands(address, Moment::now().since(began), delay / DELAY_DIVISOR);
    timeout(READY_WITHIN, reading).await.ok().flatten().unwrap_or_default()
}
