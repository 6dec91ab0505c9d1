//! The load at which a lock is saturated: nine in ten requests for its busiest key have to wait.
//!
//! Under a steady load, the key is then held for that share of the time. Unlike that utilisation, the share of
//! the requests also shows a saturation that lasts only for the peak of a log.

use itertools::Itertools as _;

use super::queue::Queue;
use super::request::Served;
use super::{Offline, highest};
use crate::capacity::scope::round;
use crate::run::capacity::SaturatedLoad;
use crate::run::scenario::search::WORKERS_MAX;

const QUEUED_SHARE: f64 = 0.9;
/// The rate is narrowed to this factor, and searched up to [`REACH`] times that at which requests begin to queue.
const PRECISION: f64 = 1.02;
const REACH: f64 = 32.0;

/// Where the lock of `offline` saturates if it has enough workers, between the rates `onset` and `ceiling`.
pub(super) fn find(
    offline: &Offline<'_>,
    (onset, ceiling): (f64, f64),
    seed: u64,
) -> Option<SaturatedLoad> {
    let workers = offline.queue.workers.max(WORKERS_MAX);
    let offline = Offline { queue: Queue { workers, ..offline.queue }, ..*offline };

    let ceiling = ceiling.min(REACH * onset);
    let has_room = |rate| queued_share(&offline.served(rate, seed)) < QUEUED_SHARE;
    let rate = highest(onset..=ceiling, onset, PRECISION, has_room).filter(|it| *it < ceiling)?;

    let served = offline.served(rate, seed);
    let timeouts = served.iter().filter(|it| it.times_out).count() as u64;
    let is_censored = timeouts * offline.queue.samples > served.len() as u64;
    let latency_us = offline.at_percentile(served)?.response_ns as f64 / 1e3;
    Some(SaturatedLoad { rate: round(rate), latency_us: (!is_censored).then_some(latency_us) })
}

/// The share of the requests for the most frequent key that had to wait.
fn queued_share(served: &[Served]) -> f64 {
    let counts = served.iter().counts_by(|it| it.key);
    let Some((key, count)) = counts.into_iter().max_by_key(|(key, count)| (*count, *key)) else {
        return 0.0;
    };
    served.iter().filter(|it| it.key == key && it.has_queued).count() as f64 / count as f64
}

#[cfg(test)]
mod tests {
    use rand::{RngExt as _, SeedableRng as _};
    use rand_xoshiro::SplitMix64;

    use super::*;
    use crate::capacity::offline::request::{Costs, Request};

    /// The saturation of a lock with holds of 10 ms, whose first key has this `share` of the Poisson arrivals.
    #[expect(clippy::cast_possible_truncation, reason = "the times are short")]
    fn saturation(share: f64, timeout_ns: i64) -> SaturatedLoad {
        let requests = |rate: f64, seed| {
            let mut random = SplitMix64::seed_from_u64(seed);
            let mut due_ns = 0;
            let next = |_| {
                due_ns += (-random.random::<f64>().ln() / rate * 1e9) as i64;
                let key = if random.random_bool(share) { 0 } else { random.random_range(1..100) };
                Request { due_ns, key: Some(key), work_ns: 10_000_000, ..Request::default() }
            };
            (0..40_000).map(next).collect()
        };
        let queue = Queue {
            costs: Costs::default(),
            instances: 1,
            workers: 1,
            pool: None,
            slo_ns: 40_000_000,
            samples: 20,
            timeout_ns,
            is_steady: true,
        };
        find(&Offline { queue, requests: &requests }, (30.0, 1e5), 1).unwrap()
    }

    #[test]
    fn a_lock_saturates_when_its_busiest_key_is_held_nine_tenths_of_the_time() {
        // In an M/D/1 queue at 90%, one request in twenty takes about 15 holds, and one in five about 8.
        for (share, rate, holds) in [(1.0, 90.0, 15.0), (0.25, 360.0, 8.0)] {
            let found = saturation(share, i64::MAX);
            assert!((found.rate / rate - 1.0).abs() < 0.04, "{found:?}");
            assert!((found.latency_us.unwrap() / 1e4 / holds - 1.0).abs() < 0.3, "{found:?}");
        }
    }

    #[test]
    fn it_has_no_latency_if_too_many_requests_time_out() {
        assert_eq!(saturation(1.0, 20_000_000).latency_us, None);
    }
}
