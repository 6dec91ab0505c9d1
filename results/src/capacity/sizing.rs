//! The keys, workers and lease that a target needs.

use crate::capacity::probe::Probe;
use crate::capacity::search::Replay;
use crate::capacity::settings::{Lease, Settings, Shape, WORKERS_MAX};
use crate::run::capacity::{Bottleneck, LeaseAdvice, ProbeSpec, Sizing, Stage};

/// The most keys that a workload can have.
const KEYS_MAX: u32 = 1_000_000;
/// The utilisation assumed to be safe for a key that was not the limit.
const KEY_BUSY: f64 = 0.5;
/// How often keys and workers are raised when probes reject them, and by how much.
const ATTEMPTS: u32 = 4;
const GROWTH: f64 = 1.12;

/// The share of the traffic that the hottest key gets among 1, 2, 3, ... keys.
fn hot_shares(skew: f64) -> impl Iterator<Item = (u32, f64)> {
    (1..=KEYS_MAX).scan(0.0, move |sum, keys| {
        *sum += f64::from(keys).powf(-skew);
        Some((keys, 1.0 / *sum))
    })
}

/// The keys among which the hottest is as loaded at `factor` times the rate as it is among `keys` now.
pub(super) fn keys_for(keys: u32, skew: f64, factor: f64) -> Option<u32> {
    let (_, now) = hot_shares(skew).take(keys as usize).last()?;
    hot_shares(skew).find(|(_, share)| share * factor <= now * (1.0 + 1e-9)).map(|(keys, _)| keys)
}

/// Predicts from the confirmed probe `best` what `rate` needs, and verifies that where this machine can.
pub(super) fn size(
    replay: &mut Replay<'_>,
    shape: &Shape,
    best: &Probe,
    limit: Bottleneck,
    rate: f64,
) -> Result<Sizing, ProbeSpec> {
    use Bottleneck::{Ceiling, Generator, HotKey, Slo, Workers};
    let factor = rate / best.result.spec.rate;
    let slack =
        best.key_busy.filter(|_| limit != HotKey).map_or(1.0, |busy| (busy / KEY_BUSY).min(1.0));
    let predict = |margin: f64| {
        // Little's law gives the mean. Twice that, and some for bursts, keeps arrivals from waiting for a worker.
        let mean = best.busy_workers * factor * margin / f64::from(shape.instances);
        let workers = whole(2.0 * mean + 4.0 * mean.sqrt()).saturating_mul(shape.instances);
        (
            shape
                .skew
                .map_or(Some(workers), |skew| keys_for(shape.keys, skew, factor * slack * margin)),
            workers,
        )
    };
    if factor <= 1.0 && limit != HotKey {
        let keys = Some(shape.keys);
        return Ok(Sizing {
            rate,
            predicted_keys: keys,
            keys,
            workers: shape.workers,
            verified: true,
            limited_by: None,
        });
    }
    let (keys, workers) = predict(1.0);
    let mut sizing = Sizing {
        rate,
        predicted_keys: keys,
        keys,
        workers,
        verified: false,
        limited_by: Some(limit),
    };
    for attempt in 0..ATTEMPTS {
        let (Some(keys), workers) = predict(GROWTH.powf(attempt.into())) else { break };
        if !matches!(sizing.limited_by, Some(HotKey | Workers | Slo)) {
            break;
        }
        if workers > shape.target_workers_max {
            sizing.limited_by =
                Some(if shape.target_workers_max < WORKERS_MAX { Ceiling } else { Generator });
            break;
        }
        let more = u32::from(attempt > 0 && sizing.limited_by == Some(HotKey));
        let keys = keys.max(sizing.keys.unwrap_or(0) + more).min(KEYS_MAX);
        let probe = replay.vote(ProbeSpec { stage: Stage::Target, rate, keys, workers }, &mut 2)?;
        let verified = probe.result.passed;
        sizing = Sizing {
            keys: Some(keys),
            workers,
            verified,
            limited_by: (!verified).then_some(probe.limit.0),
            ..sizing
        };
    }
    Ok(sizing)
}

#[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the cast saturates")]
fn whole(count: f64) -> u32 {
    (count.ceil() as u32).max(1)
}

pub(super) fn lease(probes: &[Probe], settings: &Settings, shape: &Shape) -> Option<LeaseAdvice> {
    let passed = probes.iter().filter(|probe| probe.result.passed);
    let (longest_hold_us, pause_us) =
        (passed.map(|probe| probe.longest_hold_us).reduce(f64::max)?, settings.pause_us);
    let needed = match shape.lease? {
        Lease::Fixed => longest_hold_us + pause_us,
        // A pause can start just before a renewal, with two thirds of the lease left.
        Lease::Renewed => 1.5 * pause_us,
    };
    Some(LeaseAdvice { lease_us: ((needed / 1e5).floor() + 1.0) * 1e5, longest_hold_us, pause_us })
}
