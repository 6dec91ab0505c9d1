//! Which families limit a captured service: each is replayed as if the locks of all others were always free.

use history::arrivals::service::Family;
use itertools::Itertools as _;
use text::order::Order as _;

use super::queue::Queue;
use super::request::{Request, Step};
use super::{Offline, highest};
use crate::capacity::scope::round;
use crate::run::capacity::FamilyLimit;
use crate::run::scenario::search::WORKERS_MAX;

/// The most families that are replayed alone. A recording has the busiest first.
const FAMILIES_MAX: usize = 8;
/// Each rate is replayed until it has this many operations.
const OPERATIONS: f64 = 20_000.0;
/// A capacity is narrowed to this factor. It is searched up to [`REACH`] times that of the service, or less if
/// that has more than this many arrivals.
const PRECISION: f64 = 1.025;
const REACH: f64 = 4.0;
const ARRIVALS_MAX: f64 = 400_000.0;

/// The limits of the `families` of `offline`, the tightest first. It takes about `rate`, and no probe exceeds
/// the rate `ceiling`.
pub(super) fn limits(
    offline: &Offline<'_>,
    families: &[Family],
    (rate, ceiling): (f64, f64),
    seed: u64,
) -> Option<Vec<FamilyLimit>> {
    let queue = Queue { workers: offline.queue.workers.max(WORKERS_MAX), ..offline.queue };
    let capacity = |requests: &dyn Fn(f64, u64) -> Vec<Request>, from: f64, to: f64| {
        let passes = |rate| Offline { queue, requests }.excess(rate, seed, OPERATIONS) <= 1.0;
        highest(from / 2.0..=to, from, PRECISION, passes)
    };
    let whole = capacity(offline.requests, rate, ceiling.min(REACH * rate))?;

    let arrivals = (offline.requests)(whole, seed).len() as f64;
    let most = ceiling.min(whole * (ARRIVALS_MAX / arrivals).clamp(REACH / 2.0, REACH));

    let limit = |(index, family): (usize, &Family)| {
        let requests = |rate, seed| alone((offline.requests)(rate, seed), index);
        let own = capacity(&requests, whole, most).unwrap_or(whole).max(whole);
        FamilyLimit {
            family: family.name.clone(),
            factor: round(own / whole),
            at_least: own >= most,
        }
    };
    let mut limits = families.iter().take(FAMILIES_MAX).enumerate().map(limit).collect_vec();
    limits.order_by(|one, other| one.factor.total_cmp(&other.factor));
    Some(limits)
}

/// `requests` that meet each other only at the locks of this `family`.
fn alone(mut requests: Vec<Request>, family: usize) -> Vec<Request> {
    for step in requests.iter_mut().flat_map(|request| &mut request.steps) {
        if let Step::Acquire(lock) = step
            && lock.family != family
        {
            lock.key = None;
        }
    }
    requests
}

#[cfg(test)]
mod tests {
    use rand::{RngExt as _, SeedableRng as _};
    use rand_xoshiro::SplitMix64;

    use super::*;
    use crate::capacity::offline::request::{Costs, Lock};

    /// The families of orders that hold one of `items` for 20 ms, and for half of that one of `shops`, and of
    /// as many logins that hold one of 1,000 users.
    #[expect(clippy::cast_possible_truncation, reason = "the times are short")]
    fn ranked(items: u32, shops: u32) -> Vec<(String, bool)> {
        let requests = |rate: f64, seed| {
            let mut random = SplitMix64::seed_from_u64(seed);
            let mut due_ns = 0;
            let next = |number: u32| {
                due_ns += (-random.random::<f64>().ln() / rate * 1e9) as i64;
                let mut take = |family: usize, keys| {
                    let key = 3 * random.random_range(0..keys) + u32::try_from(family).unwrap();
                    let key = Some(key);
                    Step::Acquire(Lock {
                        key,
                        family,
                        timeout_ns: None,
                        pause_ns: None,
                        is_optional: false,
                    })
                };
                let work = Step::Work(10_000_000);
                let steps = match number % 2 {
                    0 => vec![
                        take(0, items),
                        work,
                        take(1, shops),
                        work,
                        Step::Release,
                        Step::Release,
                    ],
                    _ => vec![take(2, 1_000), work, Step::Release],
                };
                Request { due_ns, steps, ..Request::default() }
            };
            (0..5_000).map(next).collect()
        };
        let queue = Queue {
            costs: Costs::default(),
            instances: 1,
            workers: 100,
            pool: None,
            slo_ns: 100_000_000,
            samples: 20,
            timeout_ns: 1_000_000_000,
            is_steady: false,
        };
        let families =
            ["item", "shop", "user"].map(|name| Family { name: name.into(), ..Family::default() });
        let found =
            limits(&Offline { queue, requests: &requests }, &families, (100.0, 1e5), 1).unwrap();
        found.into_iter().map(|it| (it.family, it.at_least)).collect()
    }

    #[test]
    fn the_family_that_takes_least_alone_is_the_limit() {
        let expected = |first: &str, next: &str| {
            [(first.into(), false), (next.into(), false), ("user".into(), true)]
        };
        assert_eq!(ranked(1, 1), expected("item", "shop"));
        assert_eq!(ranked(5, 1), expected("shop", "item"));
    }
}
