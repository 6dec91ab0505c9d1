//! Confidence interval for a ratio of two medians, by the percentile bootstrap.
//!
//! B. Efron and R. Tibshirani, "An Introduction to the Bootstrap" (1993), chapter 13.

use rand::{RngExt as _, SeedableRng};
use rand_xoshiro::SplitMix64;

/// The number of resamples.
const DRAWS: usize = 2000;
/// The resamples dropped at each end, which leaves a 95% interval.
const CUT: usize = DRAWS / 40;
/// Fixed, so that the same samples always give the same interval.
const SEED: u64 = 1979;

/// The 95% interval of median(`candidate`) / median(`base`); `None` if a side is empty or a
/// resampled median of `base` is 0.
pub(super) fn ratio_interval(base: &[f64], candidate: &[f64]) -> Option<(f64, f64)> {
    let mut random = SplitMix64::seed_from_u64(SEED);
    let mut base = Resampler::new(base);
    let mut candidate = Resampler::new(candidate);

    let mut ratios = Vec::with_capacity(DRAWS);
    for _ in 0..DRAWS {
        let ratio = candidate.median(&mut random)? / base.median(&mut random)?;
        ratios.push(Some(ratio).filter(|ratio| ratio.is_finite())?);
    }

    ratios.sort_by(f64::total_cmp);
    Some((ratios[CUT], ratios[DRAWS - 1 - CUT]))
}

/// Finds the medians of resamples by counting the draws of each value, because sorting every
/// resample would take most of the time of a comparison.
struct Resampler {
    sorted: Vec<f64>,
    /// The index in `sorted` of each value of the sample.
    ranks: Vec<usize>,
    /// How often the latest resample has each value of `sorted`.
    counts: Vec<usize>,
}

impl Resampler {
    fn new(sample: &[f64]) -> Self {
        let mut sorted = sample.to_vec();
        sorted.sort_by(f64::total_cmp);
        let rank = |value| sorted.partition_point(|other| other.total_cmp(value).is_lt());
        let ranks = sample.iter().map(rank).collect();
        Self { sorted, ranks, counts: vec![0; sample.len()] }
    }

    /// The median of a new resample; `None` if the sample is empty.
    fn median(&mut self, random: &mut SplitMix64) -> Option<f64> {
        let size = self.ranks.len();
        let ranks = self.ranks.as_slice();
        let counts = self.counts.as_mut_slice();
        counts.fill(0);
        for _ in ranks {
            counts[ranks[random.random_range(0..size)]] += 1;
        }

        let lower = self.nth(size.checked_sub(1)? / 2)?;
        Some(lower.midpoint(self.nth(size / 2)?))
    }

    /// The value that the latest resample would have at `index` if it were sorted.
    fn nth(&self, index: usize) -> Option<f64> {
        let mut drawn = 0;
        let rank = self.counts.iter().position(|count| {
            drawn += count;
            drawn > index
        })?;
        Some(self.sorted[rank])
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::stats::median::median;

    #[test]
    fn counting_gives_the_median_of_the_sorted_resample() {
        let values = [5.0, 1.0, 5.0, 9.5, 0.0, 3.0, 1.0];
        let mut random = SplitMix64::seed_from_u64(SEED);
        let mut twin = random.clone();
        for size in 0..=values.len() {
            let mut resampler = Resampler::new(&values[..size]);
            for _ in 0..100 {
                let drawn = (0..size).map(|_| values[twin.random_range(0..size)]).collect();
                assert_eq!(resampler.median(&mut random), median(drawn));
            }
        }
    }

    #[test]
    fn the_interval_lies_around_the_ratio() {
        let base = [98.0, 99.0, 100.0, 101.0, 102.0];
        let candidate = [108.0, 109.0, 110.0, 111.0, 112.0];
        let (low, high) = ratio_interval(&base, &candidate).unwrap();
        assert!(low > 1.05 && low < 1.1 && high > 1.1 && high < 1.15, "{low} {high}");
    }

    #[test]
    fn no_interval_for_an_empty_sample_or_a_zero_median() {
        assert_eq!(ratio_interval(&[], &[1.0]), None);
        assert_eq!(ratio_interval(&[0.0, 1.0, 0.0], &[1.0, 2.0, 3.0]), None);
    }
}
