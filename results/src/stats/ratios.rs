//! Estimates a ratio from pairs of measurements, as the geometric mean of their ratios.
//!
//! The interval for repeated looks is the t confidence sequence with a Gaussian mixture: H. Wang
//! and A. Ramdas, "Anytime-valid t-tests and confidence sequences for Gaussian means with unknown
//! variance", <https://doi.org/10.48550/arXiv.2310.03722>.

use statrs::distribution::{ContinuousCDF as _, StudentsT};

use crate::stats::change_points::level::Level;

/// The probability that an interval misses the true ratio.
const MISS: f64 = 0.05;
/// The precision of the Gaussian mixture. This value gives nearly the narrowest intervals at 5 to
/// 15 pairs.
const PRECISION: f64 = 0.25;
/// The ratio of a pair is kept within this factor, so that a side that measured 0 still counts.
const FACTOR_MAX: f64 = 1e6;
/// The most pairs that [`Ratios::needed`] considers.
const NEEDED_MAX: u32 = 10_000;

/// How often an interval is inspected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Looks {
    /// After a number of pairs that was fixed beforehand.
    Once,
    /// After every pair, to decide whether to measure another.
    Repeated,
}

/// The logarithms of the ratios of at least two pairs.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Ratios {
    pub pairs: usize,
    logs: Level,
}

impl Ratios {
    /// Pairs the values by their index, and skips pairs that lack one.
    pub(crate) fn of(base: &[Option<f64>], candidate: &[Option<f64>]) -> Option<Self> {
        let possible = |value: &f64| value.is_finite() && *value >= 0.0;
        let logs = base.iter().zip(candidate).filter_map(|(base, candidate)| {
            let ratio = candidate.filter(possible)? / base.filter(possible)?;
            // The ratio is NaN if both sides measured 0, which is no change.
            Some(if ratio.is_nan() { 0.0 } else { ratio.clamp(1.0 / FACTOR_MAX, FACTOR_MAX).ln() })
        });
        let logs: Vec<f64> = logs.collect();
        (logs.len() > 1).then(|| Self { pairs: logs.len(), logs: Level::of(&logs) })
    }

    /// The estimate of candidate / base: the geometric mean of the ratios.
    pub fn estimate(self) -> f64 {
        self.logs.mean.exp()
    }

    /// The 95% interval; `None` if there are too few pairs for a finite one.
    pub fn interval(self, looks: Looks) -> Option<(f64, f64)> {
        let margin = self.margin(looks, self.logs.count)?;
        Some(((self.logs.mean - margin).exp(), (self.logs.mean + margin).exp()))
    }

    /// The two-sided p-value for a ratio of 1.
    pub(crate) fn p_value(self, looks: Looks) -> Option<f64> {
        let Level { count, mean, variance } = self.logs;
        // The square of t, divided by its degrees of freedom.
        let effect = mean * mean / variance.max(f64::EPSILON.powi(2));

        Some(match looks {
            Looks::Once => 2.0 * student(count)?.sf((effect * (count - 1.0)).sqrt()),
            Looks::Repeated => {
                let prior = prior_weight(count);
                (((1.0 + prior * effect) / (1.0 + effect)).powf(count / 2.0) / prior.sqrt())
                    .min(1.0)
            }
        })
    }

    /// Whether the ratio differs from `limit` under repeated looks, if this many `tests` share one chance of
    /// a false alarm (Bonferroni).
    pub(crate) fn excludes(mut self, limit: f64, tests: usize) -> bool {
        self.logs.mean -= limit.ln();
        self.p_value(Looks::Repeated).is_some_and(|p| p * (tests as f64) < MISS)
    }

    /// How many more pairs like these would exclude `limit` under repeated looks.
    pub(crate) fn needed(self, limit: f64) -> Option<u32> {
        let distance = (self.logs.mean - limit.ln()).abs();
        (1..NEEDED_MAX).find(|more| {
            self.margin(Looks::Repeated, self.logs.count + f64::from(*more))
                .is_some_and(|margin| margin < distance)
        })
    }

    /// Half the width of the interval of `count` pairs with this spread.
    fn margin(self, looks: Looks, count: f64) -> Option<f64> {
        let critical = match looks {
            Looks::Once => critical_value(count)?,
            Looks::Repeated => {
                let prior = prior_weight(count);
                let root = (MISS * MISS * prior).powf(1.0 / count);
                if root <= prior {
                    // With so few pairs, the interval is unbounded.
                    return None;
                }
                ((count - 1.0) * (1.0 - root) / (root - prior)).sqrt()
            }
        };

        // Bessel's correction turns the population variance into the sample variance.
        let variance = self.logs.variance * self.logs.count / (self.logs.count - 1.0);
        Some(critical * (variance / count).sqrt())
    }
}

fn prior_weight(count: f64) -> f64 {
    PRECISION / (count + PRECISION)
}

/// The standard errors on each side of a 95% interval, if they are estimated from `count` values.
pub(crate) fn critical_value(count: f64) -> Option<f64> {
    Some(student(count)?.inverse_cdf(1.0 - MISS / 2.0))
}

fn student(count: f64) -> Option<StudentsT> {
    StudentsT::new(0.0, 1.0, count - 1.0).ok()
}

#[cfg(test)]
mod tests {
    use rand::{RngExt as _, SeedableRng as _};
    use rand_xoshiro::SplitMix64;

    use super::*;

    fn of(logs: &[f64]) -> Ratios {
        let candidate: Vec<_> = logs.iter().map(|log| Some(log.exp())).collect();
        Ratios::of(&vec![Some(1.0); logs.len()], &candidate).unwrap()
    }

    #[test]
    fn a_single_look_uses_the_table_of_students_t() {
        // A mean of 0.2 with a standard error of 0.1 / sqrt(3), and t = 4.303.
        let (low, high) = of(&[0.1, 0.2, 0.3]).interval(Looks::Once).unwrap();
        assert!((low.ln() + 0.0484).abs() < 1e-4 && (high.ln() - 0.4484).abs() < 1e-4);
        assert_eq!(of(&[0.1, 0.2, 0.3]).interval(Looks::Repeated), None);
    }

    #[test]
    fn the_edge_of_an_interval_has_a_p_value_of_five_percent() {
        let logs = [0.1, 0.25, 0.3, 0.15, 0.22];
        for looks in [Looks::Once, Looks::Repeated] {
            let edge = of(&logs).interval(looks).unwrap().0.ln();
            let p = of(&logs.map(|log| log - edge)).p_value(looks).unwrap();
            assert!((p - MISS).abs() < 1e-4, "{looks:?}: {p}");
        }
    }

    #[test]
    fn only_the_sequential_interval_survives_repeated_looks() {
        let misses = |looks| {
            let ever_misses = |seed: &u64| {
                let mut random = SplitMix64::seed_from_u64(*seed);
                let logs: Vec<f64> =
                    (0..40).map(|_| (0..6).map(|_| random.random_range(-0.1..0.1)).sum()).collect();
                (4..=40).any(|count| of(&logs[..count]).p_value(looks).unwrap() < MISS)
            };
            (0..400).filter(ever_misses).count()
        };
        assert!(misses(Looks::Repeated) <= 20 && misses(Looks::Once) > 60);
    }
}
