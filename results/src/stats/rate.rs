//! The proportion of trials in which something occurred, with its confidence interval.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The significance level.
const LEVEL: f64 = 0.05;
/// Bisection steps when searching for a bound, which is about the precision of an `f64`.
const BISECTION_STEPS: u32 = 50;

/// Trials with an occurrence out of all trials, with the exact (Clopper-Pearson) 95% confidence interval.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Rate {
    /// Trials in which it was seen.
    pub seen: u32,
    /// All conclusive trials.
    pub of: u32,
    /// Lower bound of the proportion.
    pub low: f64,
    /// Upper bound of the proportion.
    pub high: f64,
}

impl Rate {
    /// The rate of `seen` out of `of` trials; `None` if there are no trials or `seen` exceeds `of`.
    pub fn new(seen: u32, of: u32) -> Option<Self> {
        if of == 0 || seen > of {
            return None;
        }

        // The interval is one-sided if it occurred in no trial or in all of them.
        let level = if seen == 0 || seen == of { LEVEL } else { LEVEL / 2.0 };
        let low = if seen == 0 { 0.0 } else { bound(seen - 1, of, 1.0 - level) };
        let high = if seen == of { 1.0 } else { bound(seen, of, level) };
        Some(Self { seen, of, low, high })
    }
}

/// Finds by bisection the proportion at which at most `seen` occurrences in `of` trials have the
/// given `probability`.
fn bound(seen: u32, of: u32, probability: f64) -> f64 {
    let mut low = 0.0;
    let mut high = 1.0;
    for _ in 0..BISECTION_STEPS {
        let middle = f64::midpoint(low, high);
        if binomial_cdf(seen, of, middle) > probability { low = middle } else { high = middle }
    }
    f64::midpoint(low, high)
}

/// The probability of at most `seen` occurrences in `of` trials that each have probability `share`.
/// Terms are computed as logarithms, because the first one underflows for many trials.
fn binomial_cdf(seen: u32, of: u32, share: f64) -> f64 {
    let log_odds = share.ln() - (-share).ln_1p();
    let mut log_term = f64::from(of) * (-share).ln_1p();
    let mut sum = log_term.exp();
    for count in 1..=seen {
        log_term += (f64::from(of - count + 1) / f64::from(count)).ln() + log_odds;
        sum += log_term.exp();
    }
    sum
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bounds_match_published_tables() {
        // Clopper and Pearson, 95 %; one-sided at the ends.
        for (seen, of, low, high) in [
            (0, 10, 0.0, 0.2589),
            (10, 10, 0.7411, 1.0),
            (9, 10, 0.5550, 0.9975),
            (11, 20, 0.3153, 0.7694),
            (1, 1000, 0.0000, 0.0056),
            (500, 1000, 0.4685, 0.5315),
            (999, 1000, 0.9944, 1.0000),
        ] {
            let rate = Rate::new(seen, of).unwrap();
            let near = |found: f64, known: f64| (found - known).abs() < 1e-4;
            assert!(near(rate.low, low) && near(rate.high, high), "{rate:?}");
        }
    }

    #[test]
    fn without_trials_there_is_no_rate() {
        assert_eq!((Rate::new(0, 0), Rate::new(2, 1)), (None, None));
    }
}
