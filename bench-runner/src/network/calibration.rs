//! Finds the delay with which a link has the round-trip time that a scenario asks for.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::Result;
use anyhow::ensure;
use serde::Serialize;
use strategies::clock::Moment;
use strategies::strategy::ServerAddress;
use tokio::time::timeout;

use crate::network::ping::Pinger;
use crate::network::redis_connection::PATIENCE;
use crate::network::through::Through;
use crate::plan::Network;
use crate::proxy::condition::Condition;
use crate::supervisor::client::SupervisorLink;

/// Round trips of which a median is taken, at most and at least.
const SAMPLES: (usize, usize) = (201, 5);

/// How long they may take together, unless even the fewest take longer.
const SAMPLING: Duration = Duration::from_millis(300);

/// More than this is not the cost of a proxy and its timers but of a busy machine, and is not made up for.
const MOST_OWN: Duration = Duration::from_micros(250);

/// What links do so that callers are as far away as a network says.
#[derive(Debug, Clone)]
pub(super) struct Calibrated {
    pub(super) condition: Condition,
    pub(super) facts: LinkFacts,
}

/// One proxy, measured with PING on one connection before the run; where several lead to the same host, the first of them.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub struct LinkFacts {
    /// Median round trip without the proxy, microseconds.
    pub direct_us: f64,
    /// What a proxy without delay adds to that, microseconds: its own cost.
    pub own_cost_us: f64,
    /// Median round trip through the proxy with its delay and without jitter, microseconds, all of the above included.
    pub round_trip_us: f64,
}

/// What `link` has to do for each of `networks`.
pub(super) async fn calibrate(
    supervisor: &mut SupervisorLink,
    link: &Through,
    networks: &BTreeSet<Network>,
) -> Result<BTreeMap<Network, Calibrated>> {
    let direct = round_trips(&link.server).await?;
    let idle = round_trips(&link.address).await?;
    let mut calibrated = BTreeMap::new();
    for network in networks {
        let (condition, seen) = if network.rtt.is_zero() {
            (Condition::default(), idle)
        } else {
            delayed(supervisor, link, (direct, idle), *network).await?
        };
        let facts = LinkFacts {
            direct_us: micros(direct.median),
            own_cost_us: micros(idle.median.saturating_sub(direct.median)),
            round_trip_us: micros(seen.median),
        };
        calibrated.insert(*network, Calibrated { condition, facts });
    }
    Ok(calibrated)
}

/// The delay of `link` with which a round trip takes as long as `network` says, with all that it takes anyway, and what round
/// trips took with it.
async fn delayed(
    supervisor: &mut SupervisorLink,
    link: &Through,
    (direct, idle): (RoundTrips, RoundTrips),
    network: Network,
) -> Result<(Condition, RoundTrips)> {
    let anyway =
        |seen: RoundTrips, delay| seen.median.saturating_sub(delay).min(direct.quick + MOST_OWN);
    let guess = network.rtt.saturating_sub(anyway(idle, Duration::ZERO));
    supervisor.set_link(&link.name, Condition::of_round_trip(guess, Duration::ZERO)).await?;
    // Timers are late by a little, which shows only with a delay.
    let tried = round_trips(&link.address).await?;
    let delay = network.rtt.saturating_sub(anyway(tried, guess));
    supervisor.set_link(&link.name, Condition::of_round_trip(delay, Duration::ZERO)).await?;
    let seen = round_trips(&link.address).await?;
    Ok((Condition::of_round_trip(delay, network.jitter), seen))
}

/// What many round trips took.
#[derive(Debug, Clone, Copy)]
struct RoundTrips {
    /// The quickest quarter took no longer: what others do on the machine disturbs that least.
    quick: Duration,
    median: Duration,
}

/// PINGs on a connection of their own. A server that forbids PING answers just as fast.
async fn round_trips(address: &ServerAddress) -> Result<RoundTrips> {
    let mut pinger = Pinger::open(address).await?;
    let (most, fewest) = SAMPLES;
    let give_up = Moment::now() + SAMPLING;
    let mut samples = Vec::with_capacity(most);
    while samples.len() < most && (samples.len() < fewest || Moment::now() < give_up) {
        let before = Moment::now();
        ensure!(timeout(PATIENCE, pinger.ping()).await == Ok(true), "connection lost");
        samples.push(Moment::now().since(before));
    }
    samples.sort_unstable();
    Ok(RoundTrips { quick: samples[samples.len() / 4], median: samples[samples.len() / 2] })
}

pub(super) fn micros(duration: Duration) -> f64 {
    duration.as_secs_f64() * 1e6
}
