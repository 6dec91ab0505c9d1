//! The think time between two operations of a closed-loop worker.

use std::time::Duration;

use rand::{RngExt, SeedableRng};
use rand_distr::{Distribution, Exp1};
use rand_xoshiro::Xoshiro256PlusPlus;

use crate::assignment::load::Spread;

/// The cap on think time, as a multiple of the mean. One exponential draw in 500 million exceeds
/// it.
const MAX_FACTOR: f64 = 20.0;

/// Generates the think times of one worker.
#[derive(Debug, Clone)]
pub struct Thinking {
    average: Duration,
    spread: Spread,
    random: Box<Xoshiro256PlusPlus>,
}

impl Thinking {
    /// Creates the generator for `worker`. The same seed and worker give the same sequence.
    pub fn new(average: Duration, spread: Spread, (seed, worker): (u64, u32)) -> Self {
        let seed = seed ^ (u64::from(worker) + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        let random = Box::new(Xoshiro256PlusPlus::seed_from_u64(seed));
        Self { average, spread, random }
    }

    /// Draws the next think time.
    pub fn time(&mut self) -> Duration {
        let factor = match self.spread {
            Spread::None => return self.average,
            Spread::Jitter => self.random.random_range(0.5..=1.5),
            Spread::Exponential => {
                let draw: f64 = Exp1.sample(&mut self.random);
                draw.min(MAX_FACTOR)
            }
        };
        self.average.mul_f64(factor)
    }

    /// Whether the think time is always zero.
    pub fn is_none(&self) -> bool {
        self.average.is_zero()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const AVERAGE: Duration = Duration::from_millis(10);

    fn draws(spread: Spread, worker: u32) -> Vec<f64> {
        let mut thinking = Thinking::new(AVERAGE, spread, (42, worker));
        (0..100_000).map(|_| thinking.time().as_secs_f64() * 1e3).collect()
    }

    fn mean(values: &[f64]) -> f64 {
        values.iter().sum::<f64>() / values.len() as f64
    }

    #[test]
    fn think_time_is_constant_without_a_spread() {
        let mut thinking = Thinking::new(AVERAGE, Spread::None, (1, 1));
        assert!((0..10).all(|_| thinking.time() == AVERAGE));
        assert!(Thinking::new(Duration::ZERO, Spread::Exponential, (1, 1)).is_none());
    }

    #[test]
    fn every_spread_keeps_the_average() {
        for spread in [Spread::Jitter, Spread::Exponential] {
            let mean = mean(&draws(spread, 3));
            assert!((mean - 10.0).abs() < 0.2, "{spread:?}: {mean} ms");
        }
    }

    #[test]
    fn jitter_keeps_within_half_and_one_and_a_half() {
        assert!(draws(Spread::Jitter, 0).iter().all(|draw| (5.0..=15.0).contains(draw)));
    }

    #[test]
    fn exponential_deviation_equals_the_mean() {
        let draws = draws(Spread::Exponential, 0);
        let mean = mean(&draws);
        let squares: Vec<f64> = draws.iter().map(|draw| (draw - mean).powi(2)).collect();
        assert!((self::mean(&squares).sqrt() / mean - 1.0).abs() < 0.03);
    }

    #[test]
    fn think_times_are_deterministic_and_differ_by_worker() {
        assert_eq!(draws(Spread::Exponential, 7), draws(Spread::Exponential, 7));
        assert_ne!(draws(Spread::Exponential, 7), draws(Spread::Exponential, 8));
    }
}
