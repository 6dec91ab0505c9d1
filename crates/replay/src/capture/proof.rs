//! Tests the reading of a family: its requests are replayed offline, and must wait and give up as they did.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::ops::Range;

use history::arrivals::profile::{Comparison, Contention, LockFamily, RetryDelay};
use itertools::Itertools as _;
use rand::{RngExt as _, SeedableRng as _};
use rand_xoshiro::SplitMix64;

use crate::capture::request::{Fate, Request};
use crate::capture::retries::{Retry, delay, follow_releases};

/// The most requests that are replayed, from the busiest keys.
const REQUESTS_MAX: usize = 20_000;
/// Two figures agree if they differ by at most this share of the greater, beside what chance explains.
const TOLERANCE: f64 = 0.3;
/// Waits that differ by this share of the mean hold, or give-ups by this share of the requests, agree.
const HOLD_SHARE: f64 = 0.2;
const REQUEST_SHARE: f64 = 0.02;
/// A thread that leaves a local queue asks Redis within this time of the last release.
const HANDOVER_US: f64 = 3_000.0;

/// How a denied request waits.
#[derive(Clone, Copy)]
pub(super) enum Waiting {
    Polling(RetryDelay),
    /// It tries again this many microseconds after a release.
    Notified(u32),
}

/// The first way of waiting that explains the `requests` of `family`, or else the likeliest, and whether
/// it does. The requests are sorted by key and time, and those after `end_us` may be unfinished.
pub(super) fn waiting(
    family: &LockFamily,
    requests: &[Request],
    retries: &[Retry],
    end_us: i64,
) -> Option<(Waiting, Comparison, bool)> {
    let delay = delay(retries)?;
    let woken_us = retries.iter().filter_map(|it| it.woken_us).sorted_unstable().collect_vec();
    let notified = woken_us.get(woken_us.len() / 2).copied();

    let is_notified = !delay.is_fixed() && follow_releases(retries);
    let mut readings = vec![Waiting::Polling(delay)];
    readings.extend(notified.map(Waiting::Notified));
    if is_notified {
        readings.reverse();
    }

    let keys = requests.chunk_by(|one, next| one.key == next.key);
    let busiest = keys.k_largest_by_key(REQUESTS_MAX, |own| own.len()).flatten();
    let sample = busiest.filter(|it| it.is_arrival()).take(REQUESTS_MAX).copied().collect_vec();
    let hold_us = family.hold?.mean_ms * 1e3;
    let (captured, _) = contention(&sample, end_us);

    let tested = readings.into_iter().map(|reading| {
        let (replayed, spread_us) = contention(&replay(&sample, family, reading), end_us);
        let agree = |figure: fn(Contention) -> u64, margin: f64| {
            let [one, other] = [captured, replayed].map(|it| figure(it) as f64);
            (one - other).abs() <= TOLERANCE * one.max(other) + margin
        };
        let chance = 2.0 * (captured.gave_up.max(replayed.gave_up) as f64).sqrt();
        let fits = agree(|it| it.mean_wait_us, HOLD_SHARE * hold_us + 2.0 * spread_us)
            && agree(|it| it.gave_up, REQUEST_SHARE * sample.len() as f64 + chance);
        (reading, Comparison { requests: sample.len() as u64, captured, replayed }, fits)
    });
    tested.find_or_first(|(.., fits)| *fits)
}

/// The contention among the `requests` that began by `end_us`, and the standard error of its mean wait.
fn contention(requests: &[Request], end_us: i64) -> (Contention, f64) {
    let ended = || requests.iter().filter(|it| it.asked_us <= end_us);
    let waits_us = || ended().filter(|it| it.has_acquired()).map(|it| u64::from(it.wait_us));
    let count = waits_us().count().max(1) as u64;
    let gave_up = ended().filter(|it| it.fate == Fate::Denied).count() as u64;
    let squares: f64 = waits_us().map(|wait_us| (wait_us as f64).powi(2)).sum();
    let mean_wait_us = waits_us().sum::<u64>() / count;
    (Contention { mean_wait_us, gave_up }, squares.sqrt() / count as f64)
}

/// The `requests` with the waits and the fates that they have if they wait in this way.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the casts saturate")]
fn replay(requests: &[Request], family: &LockFamily, waiting: Waiting) -> Vec<Request> {
    let micros = |ms: f64| (ms * 1e3) as i64;
    let patience_us = micros(family.patience_ms().unwrap_or(10.0 * family.longest_wait_ms + 1e3));
    let usual_us = micros(family.hold.map_or(0.0, |it| it.p50_ms));
    let lease_us = family.fixed_lease_ms().map_or(i64::MAX, |it| it.saturating_mul(1_000));
    let mut random = SplitMix64::seed_from_u64(0);

    let mut replayed = requests.to_vec();
    for own in replayed.chunk_by_mut(|one, next| one.key == next.key) {
        let first_tries =
            own.iter().enumerate().map(|(index, it)| Reverse((it.asked_us, index, 0)));
        let mut due: BinaryHeap<_> = first_tries.collect();
        let mut free_us = i64::MIN;
        while let Some(Reverse((now_us, index, retries))) = due.pop() {
            let request = &mut own[index];
            if now_us >= free_us {
                let hold_us =
                    if request.has_acquired() { request.hold_us.into() } else { usual_us };
                free_us = now_us + hold_us.min(lease_us);
                request.wait_us = (now_us - request.asked_us) as u32;
                request.fate = Fate::Released;
                continue;
            }
            let next_us = match waiting {
                Waiting::Notified(after_us) => free_us + i64::from(after_us),
                Waiting::Polling(it) => {
                    now_us + micros(it.pause_ms(retries, random.random())).max(500)
                }
            };
            if next_us - request.asked_us <= patience_us {
                due.push(Reverse((next_us, index, retries + 1)));
            } else {
                request.fate = Fate::Denied;
            }
        }
    }
    replayed
}

/// Whether far more `requests` of `family` came right after a release than chance would bring in `seconds`.
/// They then waited where Redis does not see it.
pub(super) fn has_local_queue(family: &LockFamily, requests: &[Request], seconds: f64) -> bool {
    let gap_us = family.hold.map_or(0.0, |hold| HANDOVER_US.min(500.0 * hold.mean_ms));
    let mut prompt = 0.0;
    let mut expected = 0.0;
    for own in requests.chunk_by(|one, next| one.key == next.key).filter(|own| own.len() > 1) {
        let ends_us = own.iter().filter(|it| it.hold_us().is_some()).map(Request::ended_us);
        let ends_us = ends_us.sorted_unstable().collect_vec();
        let since_us = |it: &Request| {
            let earlier = &ends_us[..ends_us.partition_point(|end_us| *end_us <= it.asked_us)];
            earlier.last().map(|end_us| (it.asked_us - end_us) as f64 / gap_us)
        };
        let within = |gaps: Range<f64>| {
            own.iter().filter_map(since_us).filter(|it| gaps.contains(it)).count() as f64
        };
        prompt += within(0.0..1.0);
        // In a burst, more arrive at any moment than the mean rate says.
        let at_mean_rate = (own.len() * ends_us.len()) as f64 * gap_us / 1e6 / seconds;
        expected += at_mean_rate.max(within(1.0..5.0) / 4.0);
    }
    let by_chance = 1.5 * expected + 3.0 * f64::sqrt(expected) + 3.0;
    prompt > by_chance && prompt - expected > REQUEST_SHARE * requests.len() as f64
}
