//! The generated order log that the scenario `sale-replay` replays.

use std::fmt::Write as _;

use rand::distr::Distribution as _;
use rand::distr::weighted::WeightedIndex;
use rand::{RngExt as _, SeedableRng as _};
use rand_xoshiro::SplitMix64;

/// The built-in scenario, and the file that it names.
pub(super) const SCENARIO: &str = "sale-replay";
pub(super) const FILE: &str = "orders.csv";

/// The log covers three minutes from 19:59, and the sale opens after the first.
const FIRST_MINUTE: u32 = 19 * 60 + 59;
const SECONDS: u32 = 180;
const OPENING_SECOND: u32 = 60;

/// Orders per second without the sale, and on top of those when it opens.
const USUAL_RATE: f64 = 3.0;
const RUSH_RATE: f64 = 60.0;
/// The rush falls to 1/e of its rate in this many seconds.
const RUSH_SECONDS: f64 = 20.0;

/// The k-th of the items has a share proportional to k to the power of minus this skew.
const ITEMS: u32 = 20;
const SKEW: f64 = 1.15;

/// The log as CSV. It is the same on every call.
pub(super) fn csv() -> String {
    let mut random = SplitMix64::seed_from_u64(1);
    let weights = (1..=ITEMS).map(|rank| f64::from(rank).powf(-SKEW));
    let items = WeightedIndex::new(weights).expect("the weights are positive");

    let mut text = String::from("order_id,created_at,sku\n");
    let mut order = 100_000;
    for second in 0..SECONDS {
        let minute = FIRST_MINUTE + second / 60;
        let time = format!("2025-11-11 {}:{:02}:{:02}", minute / 60, minute % 60, second % 60);
        let chance = rate(second) / 1_000.0;

        for milli in 0..1_000 {
            if random.random_bool(chance) {
                order += 1;
                let sku = 1_001 + items.sample(&mut random);
                writeln!(text, "{order},{time}.{milli:03},SKU-{sku}").expect("a string can grow");
            }
        }
    }
    text
}

/// The orders per second in this `second` of the log.
fn rate(second: u32) -> f64 {
    let Some(since_opening) = second.checked_sub(OPENING_SECOND) else { return USUAL_RATE };
    USUAL_RATE + RUSH_RATE * (-f64::from(since_opening) / RUSH_SECONDS).exp()
}
