//! The delay of each chunk of data. Seeded, so that the same traffic gets the same delays.

use std::time::Duration;

use rand::{RngExt, SeedableRng};
use rand_xoshiro::Xoshiro256PlusPlus;

use crate::condition::Way;

/// The delays of one direction of one connection.
#[derive(Debug)]
pub(crate) struct Delays(Xoshiro256PlusPlus);

impl Delays {
    /// The same seed gives the same delays.
    pub(crate) fn new(seed: u64) -> Self {
        Self(Xoshiro256PlusPlus::seed_from_u64(seed))
    }

    /// Draws a delay uniformly from `delay` ± `jitter`, clamped at zero.
    pub(crate) fn next(&mut self, way: &Way) -> Duration {
        if way.jitter.is_zero() {
            return way.delay;
        }
        let spread = self.0.random_range(0.0..=2.0);
        (way.delay + way.jitter.mul_f64(spread)).saturating_sub(way.jitter)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::condition::Flow;

    #[test]
    fn delays_stay_within_the_jitter_and_repeat_with_the_seed() {
        let way = Way {
            delay: Duration::from_micros(300),
            jitter: Duration::from_micros(25),
            flow: Flow::Pass,
        };
        let draw = || {
            let mut delays = Delays::new(7);
            (0..1000).map(|_| delays.next(&way)).collect::<Vec<_>>()
        };
        let all = draw();
        assert!(all.iter().all(|delay| (275..=325).contains(&delay.as_micros())));
        assert!(all.iter().any(|delay| delay.as_micros() < 280));
        assert!(all.iter().any(|delay| delay.as_micros() > 320));
        assert_eq!(all, draw());
    }
}
