//! Chooses the lock key of an arrival from its number, so that every strategy sees the same
//! traffic.

use std::sync::Arc;

use rand::SeedableRng;
use rand_distr::{Distribution, Zipf};
use rand_xoshiro::SplitMix64;

/// Makes the choice of a segment independent of the choice of its item.
const SEGMENT: u64 = 0x0073_6567_6d65_6e74;

/// How arrivals choose their lock key.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Pick {
    /// Each worker has a key of its own.
    Own,
    /// All keys are equally likely.
    Uniform,
    /// Key `k` (from 1) has a share proportional to `k` to the power of minus `exponent`.
    Zipf {
        /// Above 0. The classic Zipf distribution has 1.
        exponent: f64,
    },
}

/// Chooses keys. The same seed and arrival give the same key, in any order and in any process.
#[derive(Debug, Clone)]
pub struct KeyPicker {
    keys: u32,
    seed: u64,
    rule: Rule,
    /// If choices are split into segments: the first key of each, followed by the number of keys.
    first_keys: Option<Arc<[u32]>>,
}

#[derive(Debug, Clone)]
enum Rule {
    Own,
    Uniform,
    Zipf(Zipf<f64>),
}

impl KeyPicker {
    /// A picker among `keys` keys (at least one).
    pub fn new(pick: Pick, keys: u32, seed: u64) -> Self {
        let rule = match pick {
            Pick::Own => Rule::Own,
            Pick::Uniform => Rule::Uniform,
            Pick::Zipf { exponent } => {
                Zipf::new(f64::from(keys.max(1)), exponent).map_or(Rule::Uniform, Rule::Zipf)
            }
        };
        Self { keys: keys.max(1), seed, rule, first_keys: None }
    }

    /// Spreads the arrivals of choice `k` evenly over the keys from `first_keys[k]` up to `first_keys[k + 1]`.
    pub(crate) fn split(self, first_keys: Arc<[u32]>) -> Self {
        let split = first_keys.last() != Some(&self.keys);
        Self { first_keys: split.then_some(first_keys), ..self }
    }

    /// The key of the `arrival`-th operation of the cell, which `worker` runs.
    pub fn pick(&self, arrival: u64, worker: u32) -> u32 {
        let choice = match &self.rule {
            Rule::Own => worker % self.keys,
            Rule::Uniform => scale(mix(self.seed, arrival), self.keys),
            Rule::Zipf(zipf) => {
                let mut random = SplitMix64::seed_from_u64(mix(self.seed, arrival));
                rank(zipf.sample(&mut random)).min(self.keys - 1)
            }
        };
        let Some(first_keys) = &self.first_keys else { return choice };
        let (first, next) = (first_keys[choice as usize], first_keys[choice as usize + 1]);
        first + scale(mix(self.seed ^ SEGMENT, arrival), next - first)
    }
}

/// A key from its rank, which counts from 1.
#[allow(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "a rank is a whole number from 1 up to the number of keys"
)]
fn rank(sample: f64) -> u32 {
    (sample as u32).saturating_sub(1)
}

/// `SplitMix64` of a counter: <https://prng.di.unimi.it/splitmix64.c>.
fn mix(seed: u64, counter: u64) -> u64 {
    let mut z = seed.wrapping_add(counter.wrapping_add(1).wrapping_mul(0x9e37_79b9_7f4a_7c15));
    z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}

/// Maps `bits` to a number below `bound` by multiply-shift.
fn scale(bits: u64, bound: u32) -> u32 {
    let product = u128::from(bits) * u128::from(bound);
    u32::try_from(product >> 64).expect("the upper half of a product is below its other factor")
}

/// A pseudo-random number in 0..1 that depends only on `seed` and `arrival`. Uses the upper 53
/// bits.
pub(crate) fn lot(seed: u64, arrival: u64) -> f64 {
    (mix(seed, arrival) >> 11) as f64 / (1_u64 << 53) as f64
}

#[cfg(test)]
mod tests {
    use super::{KeyPicker, Pick};

    fn counts(pick: Pick, keys: u32) -> Vec<u32> {
        let picker = KeyPicker::new(pick, keys, 42);
        let mut counts = vec![0; keys as usize];
        (0..10_000).for_each(|arrival| counts[picker.pick(arrival, 0) as usize] += 1);
        counts
    }

    #[test]
    fn own_picks_the_key_of_the_worker() {
        let picker = KeyPicker::new(Pick::Own, 8, 1);
        assert_eq!((picker.pick(0, 3), picker.pick(99, 3), picker.pick(5, 7)), (3, 3, 7));
    }

    #[test]
    fn uniform_gives_every_key_its_share() {
        for count in counts(Pick::Uniform, 10) {
            assert!((850..1150).contains(&count), "{count} of 10,000 for one of ten keys");
        }
    }

    #[test]
    fn zipf_gives_the_first_key_most() {
        let counts = counts(Pick::Zipf { exponent: 1.0 }, 4);
        // 1, 1/2, 1/3, 1/4 over their sum 25/12.
        for (count, share) in counts.iter().zip([4800, 2400, 1600, 1200]) {
            assert!(count.abs_diff(share) < 200, "{counts:?}");
        }
    }

    #[test]
    fn segments_share_the_arrivals_of_their_item() {
        let items = KeyPicker::new(Pick::Zipf { exponent: 1.0 }, 3, 42);
        let segments = items.clone().split([0, 3, 5, 6].into());
        let mut counts = [0_u32; 6];
        for arrival in 0..11_000 {
            let key = segments.pick(arrival, 0) as usize;
            assert_eq!([0, 0, 0, 1, 1, 2][key], items.pick(arrival, 0));
            counts[key] += 1;
        }
        for (count, share) in counts.iter().zip([2000, 2000, 2000, 1500, 1500, 2000]) {
            assert!(count.abs_diff(share) < 150, "{counts:?}");
        }
    }

    #[test]
    fn a_million_keys_are_reached_and_the_first_hundredth_gets_most() {
        let keys = 1_000_000;
        let picker = KeyPicker::new(Pick::Zipf { exponent: 1.0 }, keys, 9);
        let chosen: Vec<u32> = (0..100_000).map(|arrival| picker.pick(arrival, 0)).collect();
        assert!(chosen.iter().all(|key| *key < keys));
        // H(10,000) / H(1,000,000) = 9.788 / 14.393.
        let share = chosen.iter().filter(|key| **key < 10_000).count();
        assert!(share.abs_diff(68_000) < 1_000, "{share} of 100,000");
        assert!(chosen.iter().any(|key| *key > 900_000));
    }

    #[test]
    fn same_seed_and_arrival_give_the_same_key() {
        let (one, two) =
            (KeyPicker::new(Pick::Uniform, 100, 7), KeyPicker::new(Pick::Uniform, 100, 7));
        assert!((0..1000).all(|n| one.pick(n, 1) == two.pick(n, 2)));
        let other = KeyPicker::new(Pick::Uniform, 100, 8);
        assert!((0..1000).any(|n| one.pick(n, 1) != other.pick(n, 1)));
    }
}
