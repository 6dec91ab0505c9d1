//! The load of a trial, as far as its staging depends on it.

use std::ops::Range;

use crate::arrivals::earlier::Earlier;
use crate::event::Nanos;

/// A window with this many periods needs no staged event.
pub(super) const NATURAL_PERIODS: f64 = 5.0;

/// The load of one trial. Times are seconds, and moments count from the start of its window.
#[derive(Debug, Clone)]
pub struct Conditions {
    /// The mean requests per second; an estimate for a closed loop.
    pub rate: f64,
    /// Whether a schedule sets that rate.
    pub is_open_loop: bool,
    /// The share of the requests that each key gets.
    pub shares: Vec<f64>,
    /// How long requests arrive before the window.
    pub warmup: f64,
    /// How long they arrive within it.
    pub window: f64,
    /// The response time limit.
    pub slo: Option<f64>,
    /// When a fault, a spike or a crowd begins, in order. A load without any repeats.
    pub incidents: Vec<f64>,
    /// The requests that preceded them, if they are those of a log.
    pub earlier: Option<Earlier>,
    /// The seed of the trial.
    pub seed: u64,
}

impl Conditions {
    /// The first key with the largest share.
    pub(super) fn hottest(&self) -> usize {
        let most = self.shares.iter().copied().fold(0.0, f64::max);
        self.shares.iter().position(|share| *share >= most).unwrap_or(0)
    }

    /// The requests per second for `key`.
    pub(super) fn rate_of(&self, key: usize) -> f64 {
        self.rate * self.shares[key]
    }
}

/// The seconds from `start` to `at`, which may precede it.
pub fn seconds_since(start: Nanos, at: Nanos) -> f64 {
    at.wrapping_sub(start).cast_signed() as f64 / 1e9
}

/// `key` with those of its neighbours whose share is `alike`. If they get less than the share `wanted`
/// together, further keys are added.
pub(super) fn keys_around(
    shares: &[f64],
    key: usize,
    alike: impl Fn(f64) -> bool,
    wanted: f64,
) -> Range<u32> {
    let mut start = key - shares[..key].iter().rev().take_while(|share| alike(**share)).count();
    let mut end = key + 1 + shares[key + 1..].iter().take_while(|share| alike(**share)).count();

    let mut sum: f64 = shares[start..end].iter().sum();
    while sum < wanted && end - start < shares.len() {
        if end < shares.len() {
            sum += shares[end];
            end += 1;
        } else {
            start -= 1;
            sum += shares[start];
        }
    }

    let number = |key| u32::try_from(key).unwrap_or(u32::MAX);
    number(start)..number(end)
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "it saturates")]
pub(super) const fn whole(count: f64) -> u32 {
    count as u32
}
