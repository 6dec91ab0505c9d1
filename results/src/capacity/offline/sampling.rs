//! How far the capacity for a replayed log may be from that for the traffic of which the log is a sample.
//!
//! The estimates from random halves of a sample vary around its own as much as that varies around the truth.
//! So each half is replayed at twice the scale, and its capacity is searched. A bootstrap would instead repeat
//! rows, which would then collide on their key.

use rand::{Rng as _, SeedableRng as _};
use rand_xoshiro::SplitMix64;

use super::queue::Queue;
use super::{Offline, Requests, highest};
use crate::capacity::scope::round;
use crate::run::capacity::SamplingError;
use crate::stats::mean::mean;
use crate::stats::ratios::critical_value;

/// Gives the arrivals of a random half of a log for a seed; `None` if that has no rows.
pub type Halves<'a> = dyn Fn(u64) -> Option<Box<Requests<'a>>> + 'a;

/// The number of halves. Long probes have fewer, which together have about [`ARRIVALS`].
const HALVES: (usize, usize) = (4, 16);
const ARRIVALS: f64 = 400_000.0;
/// Each rate of a half is replayed until it has this many operations.
const OPERATIONS: f64 = 8_000.0;
/// The capacity of a half is narrowed to this factor, and lies within [`REACH`] of that of the whole.
const PRECISION: f64 = 1.025;
const REACH: f64 = 4.0;

/// The error of the capacity for the `whole` log, which is at this `rate`. No probe exceeds the rate `ceiling`.
pub(super) fn error(
    whole: &Offline<'_>,
    halves: &Halves<'_>,
    (rate, ceiling): (f64, f64),
    seed: u64,
) -> Option<SamplingError> {
    let arrivals = (whole.requests)(rate, seed).len() as f64;
    let is_affordable = |count: &usize| *count < HALVES.0 || *count as f64 * arrivals < ARRIVALS;

    let mut seeds = SplitMix64::seed_from_u64(seed);
    let logarithms: Vec<f64> = (0..HALVES.1)
        .take_while(is_affordable)
        .filter_map(|_| halves(seeds.next_u64()))
        .map(|half| capacity(whole.queue, &half, (rate, ceiling), seed).ln())
        .collect();

    // One long hold lowers a capacity more than its absence raises it, so each side has its own spread.
    let count = logarithms.len() as f64;
    let centre = mean(logarithms.iter().copied())?;
    let critical = critical_value(count / 2.0 + 1.0).filter(|_| count > 1.0)?;
    let side = |sign: f64| {
        let squares: f64 =
            logarithms.iter().map(|it| (sign * (it - centre)).max(0.0).powi(2)).sum();
        round((critical * (2.0 * squares / (count - 1.0)).sqrt()).exp())
    };
    Some(SamplingError { below: side(-1.0), above: side(1.0) })
}

fn capacity(queue: Queue, requests: &Requests<'_>, (rate, ceiling): (f64, f64), seed: u64) -> f64 {
    let half = Offline { queue, requests };
    let floor = rate / REACH;
    let passes = |rate| half.excess(rate, seed, OPERATIONS) <= 1.0;
    highest(floor..=ceiling.min(rate * REACH), rate, PRECISION, passes).unwrap_or(floor)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use history::arrivals::query::Query;
    use history::arrivals::recording::Recording;
    use history::arrivals::traffic::{Replay, Rules, Traffic};
    use history::arrivals::visits::{Visit, Visits};
    use rand::RngExt as _;
    use statrs::distribution::{ContinuousCDF as _, LogNormal};

    use super::*;
    use crate::capacity::offline::request::{Costs, Request};

    const MINUTE: Duration = Duration::from_mins(1);
    const QUEUE: Queue = Queue {
        costs: Costs {
            acquire_ns: 0,
            round_trips_ns: 0,
            handoff_ns: 0,
            release_ns: 0,
            unlocked_ns: 0,
        },
        instances: 2,
        workers: 64,
        pool: None,
        slo_ns: 1_000_000_000,
        samples: 20,
        timeout_ns: 3_000_000_000,
        is_steady: false,
    };

    /// A minute of Poisson arrivals at `rate` for one key. Their holds are log-normal, with a median of 50 ms.
    fn minute(rate: f64, sigma: f64, seed: u64) -> Vec<Visit> {
        let mut random = SplitMix64::seed_from_u64(seed);
        let holds = LogNormal::new(0.05_f64.ln(), sigma).unwrap();
        let mut due = Duration::ZERO;
        let next = || {
            due += Duration::from_secs_f64(-random.random::<f64>().ln() / rate);
            let hold = Duration::from_secs_f64(holds.inverse_cdf(random.random()));
            (due < MINUTE)
                .then(|| Visit::new(due.as_nanos().try_into().unwrap(), Some(0), Some(hold)))
        };
        std::iter::from_fn(next).collect()
    }

    fn requests(visits: &[Visit]) -> Vec<Request> {
        let request = |visit: &Visit| Request {
            due_ns: visit.due_ns().cast_signed(),
            key: visit.key(),
            work_ns: visit.work().unwrap().as_nanos().try_into().unwrap(),
            ..Request::default()
        };
        visits.iter().map(request).collect()
    }

    /// The arrivals of `recording`, whose scale is this `multiple` of what the search calls a rate.
    fn replayed(recording: Recording, multiple: f64) -> Box<Requests<'static>> {
        Box::new(move |scale, seed| {
            let rules = Rules::of(&recording);
            let replay =
                Replay { recording: recording.summary.clone(), scale: scale * multiple, rules };
            requests(&Traffic::Replay(replay).visits(Some(&recording), seed, MINUTE))
        })
    }

    /// The capacity for a capture of 2 requests per second, as a multiple, and its error.
    fn estimate(sigma: f64, seed: u64) -> (f64, SamplingError) {
        let rows = || Visits::sorted(minute(2.0, sigma, seed));
        let capture = || Recording::new(Query::default(), MINUTE, rows(), Vec::new());
        let whole = Offline { queue: QUEUE, requests: &replayed(capture(), 1.0) };
        let scale = capacity(QUEUE, whole.requests, (3.0, 1e3), seed);
        let halves = |seed| Some(replayed(capture().half(seed)?, 2.0));
        (scale, error(&whole, &halves, (scale, 1e3), seed).unwrap())
    }

    #[test]
    fn with_equal_holds_the_error_is_that_of_the_count() {
        // A count of 120 has a standard error of 9%.
        let (_, SamplingError { below, above }) = estimate(1e-3, 1);
        assert!([below, above].iter().all(|it| (1.1..1.4).contains(it)), "{below} {above}");
    }

    mod slow {
        use super::*;

        #[test]
        fn the_ranges_of_short_captures_contain_the_capacity_for_their_traffic() {
            // The p99 of the holds is 200 ms and 800 ms.
            for (sigma, widest) in [(0.6, 3.0), (1.19, 40.0)] {
                let excess = |scale: f64| {
                    let serve = |seed| QUEUE.serve(&requests(&minute(2.0 * scale, sigma, seed)));
                    QUEUE.excess(&(100..700).map(serve).collect::<Vec<_>>().iter().sum())
                };
                let truth = highest(0.1..=10.0, 2.0, 1.01, |it| excess(it) <= 1.0).unwrap();

                let range = |seed| {
                    let (scale, error) = estimate(sigma, seed);
                    scale / error.below..scale * error.above
                };
                let ranges: Vec<_> = (1..=20).map(range).collect();
                let right = ranges.iter().filter(|it| it.contains(&truth)).count();
                let narrow = ranges.iter().filter(|it| it.end / it.start < widest).count();
                assert!(
                    right >= 17 && narrow >= 12,
                    "{right} and {narrow} for {truth}: {ranges:?}"
                );
            }
        }
    }
}
