//! Finds the proxy delay that gives a link (a proxied route from clients to a server) the
//! round-trip time requested by the scenario.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::{Result, ensure};
use plan::Network;
use proxy::condition::Condition;
use serde::Serialize;
use strategies::clock::Moment;
use strategies::strategy::ServerAddress;
use tokio::time::timeout;

use crate::network::ping::{Connect, Pinger};
use crate::network::redis_connection::PATIENCE;
use crate::network::through::Through;
use crate::supervisor::client::SupervisorLink;

/// The limits on the number of round trips per measurement.
const SAMPLES_MAX: usize = 201;
const SAMPLES_MIN: usize = 5;

/// The time budget of a measurement. The minimum number of samples is taken regardless.
const SAMPLING: Duration = Duration::from_millis(300);

/// The largest proxy overhead that is subtracted from the delay. Anything above it is due to a busy
/// machine, not to the proxy and its timers.
const MAX_OVERHEAD: Duration = Duration::from_micros(250);

/// The proxy settings (`Condition`) that produce the latency of one [`Network`], with their
/// measurements.
#[derive(Debug, Clone)]
pub(super) struct Calibrated {
    pub(super) condition: Condition,
    pub(super) facts: LinkFacts,
}

/// The latency of one proxy, measured with PING on one connection before the run. Of several
/// proxies to the same host, only the first is measured.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
#[expect(clippy::struct_field_names, reason = "the keys of `run.json` name their unit")]
pub struct LinkFacts {
    /// Median round trip without the proxy, microseconds.
    pub direct_us: f64,
    /// The overhead of the proxy with no delay configured, microseconds.
    pub own_cost_us: f64,
    /// Median total round trip through the proxy, with its delay but without jitter, microseconds.
    pub round_trip_us: f64,
}

/// Finds the proxy settings that give `link` the latency of each of `networks`.
pub(super) async fn calibrate(
    supervisor: &mut SupervisorLink,
    link: &Through,
    networks: &BTreeSet<Network>,
    ping: Connect,
) -> Result<BTreeMap<Network, Calibrated>> {
    tracing::info!(server = %link.server, "calibrating the added latency");
    let direct = round_trips(ping, &link.server).await?;
    let idle = round_trips(ping, &link.address).await?;

    let mut calibrated = BTreeMap::new();
    for network in networks {
        let (condition, seen) = if network.rtt.is_zero() {
            (Condition::default(), idle)
        } else {
            delayed(supervisor, link, direct, idle, *network, ping).await?
        };
        let facts = LinkFacts {
            direct_us: micros(direct.median),
            own_cost_us: micros(idle.median.saturating_sub(direct.median)),
            round_trip_us: micros(seen.median),
        };
        tracing::debug!(wanted = ?network.rtt, measured = ?seen.median, "round trip calibrated");
        calibrated.insert(*network, Calibrated { condition, facts });
    }
    Ok(calibrated)
}

/// Finds the delay that brings the total round trip of `link`, including its baseline latency, to
/// that of `network`. Returns the condition and the round trips measured with it.
async fn delayed(
    supervisor: &mut SupervisorLink,
    link: &Through,
    direct: RoundTrips,
    idle: RoundTrips,
    network: Network,
    ping: Connect,
) -> Result<(Condition, RoundTrips)> {
    let baseline = |seen: RoundTrips, delay| {
        seen.median.saturating_sub(delay).min(direct.quick + MAX_OVERHEAD)
    };
    let guess = network.rtt.saturating_sub(baseline(idle, Duration::ZERO));
    supervisor.set_link(&link.name, Condition::of_round_trip(guess, Duration::ZERO)).await?;

    // Timers fire slightly late, which is only measurable with a delay configured.
    let tried = round_trips(ping, &link.address).await?;
    let delay = network.rtt.saturating_sub(baseline(tried, guess));
    supervisor.set_link(&link.name, Condition::of_round_trip(delay, Duration::ZERO)).await?;

    let seen = round_trips(ping, &link.address).await?;
    Ok((Condition::of_round_trip(delay, network.jitter), seen))
}

/// A summary of measured round trips.
#[derive(Debug, Clone, Copy)]
struct RoundTrips {
    /// The 25th percentile, which other load on the machine affects least.
    quick: Duration,
    median: Duration,
}

/// Measures PING round trips on a new connection. A permission error counts as a reply, because it
/// arrives just as fast.
async fn round_trips(ping: Connect, address: &ServerAddress) -> Result<RoundTrips> {
    let mut pinger = Pinger::open(ping, address).await?;

    let give_up = Moment::now() + SAMPLING;
    let mut samples = Vec::with_capacity(SAMPLES_MAX);
    while samples.len() < SAMPLES_MAX && (samples.len() < SAMPLES_MIN || Moment::now() < give_up) {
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
