//! Confidence interval for a ratio of two medians, by the percentile bootstrap.
//!
//! B. Efron and R. Tibshirani, "An Introduction to the Bootstrap" (1993), chapter 13.

use rand::{RngExt as _, SeedableRng};
use rand_xoshiro::SplitMix64;

use crate::stats::median::median;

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
    let mut resampled_median = |sample: &[f64]| {
        let resample = (0..sample.len()).map(|_| sample[random.random_range(0..sample.len())]);
        median(resample.collect())
    };

    let mut ratios = Vec::with_capacity(DRAWS);
    for _ in 0..DRAWS {
        let ratio = resampled_median(candidate)? / resampled_median(base)?;
        ratios.push(Some(ratio).filter(|ratio| ratio.is_finite())?);
    }

    ratios.sort_by(f64::total_cmp);
    Some((ratios[CUT], ratios[DRAWS - 1 - CUT]))
}

#[cfg(test)]
mod tests {
    use super::ratio_interval;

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
