//! The accuracy of the search on a simulated cache, whose late share rises in proportion to the rate.

use rand::{RngExt as _, SeedableRng as _};
use rand_xoshiro::SplitMix64;

use crate::capacity::scope::{Prediction, Scope};
use crate::capacity::search::Replay;
use crate::run::capacity::ProbeResult;
use crate::run::scenario::search::Shape;
use crate::stats::percentiles::Percentile;

const CAPACITY: f64 = 1_300.0;
/// The expiries of a probe make its late share deviate by up to this much.
const NOISE: f64 = 0.25;

fn search(seed: u64) -> f64 {
    let shape = Shape { start: 50.0, max_rate: 1e6, ..Shape::default() };
    let prediction = Some(Prediction::new(0.9 * CAPACITY, 1.0));
    let scope = Scope { shape: &shape, listed: None, prediction, lowest: Some(26.0), target: None };

    let mut random = SplitMix64::seed_from_u64(seed);
    let mut probes: Vec<ProbeResult> = Vec::new();
    loop {
        let spec = match Replay::new(&probes, Percentile::P99).search(&scope) {
            Ok(found) => return found.low.unwrap().spec.rate,
            Err(spec) => spec,
        };
        let excess = spec.rate / CAPACITY * (1.0 + random.random_range(-NOISE..NOISE));
        let probe = ProbeResult::assumed(spec, 20_000, excess <= 1.0);
        probes.push(ProbeResult { attainment: 1.0 - excess / 100.0, ..probe });
    }
}

#[test]
fn one_unlucky_probe_does_not_decide_the_capacity_of_a_cache() {
    let near = (0..200).filter(|seed| (search(*seed) / CAPACITY - 1.0).abs() <= 0.15).count();
    assert!(near >= 170, "{near} of 200");
}
