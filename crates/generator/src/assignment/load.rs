//! Load shapes, and the scheduled arrival rate at each moment of a trial.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// The arrival pattern of operations.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Load {
    /// Closed-loop load: each worker starts its next operation `think` after the previous one
    /// ended.
    Closed {
        /// Think time between two operations of a worker; the mean, if `spread` varies it.
        think: Duration,
        /// The distribution of think times.
        #[serde(default)]
        spread: Spread,
    },
    /// Open-loop load at a fixed total rate over all instances, independent of response times.
    Constant {
        /// Operations per second.
        rate: f64,
        /// The distribution of arrivals.
        arrivals: Arrivals,
    },
    /// Open-loop load whose rate changes linearly over the measured window.
    Ramp {
        /// Operations per second during warm-up and at the start of the measured window.
        from: f64,
        /// Operations per second at the end of the measured window.
        to: f64,
        /// The distribution of arrivals.
        arrivals: Arrivals,
    },
    /// Open-loop load with one burst.
    Spike {
        /// Operations per second before and after the burst.
        base: f64,
        /// Operations per second during the burst.
        peak: f64,
        /// The start of the burst, as an offset into the measured window.
        at: Duration,
        /// The duration of the burst.
        #[serde(rename = "for")]
        lasts: Duration,
        /// The distribution of arrivals.
        arrivals: Arrivals,
    },
    /// Open-loop load that steps through a list of rates.
    Steps {
        /// Operations per second in each step. The first also applies during warm-up; the last
        /// continues to the end of the window.
        rates: Vec<f64>,
        /// How long each step lasts.
        each: Duration,
        /// The distribution of arrivals.
        arrivals: Arrivals,
    },
}

/// How scheduled operations are spread over time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Arrivals {
    /// Evenly spaced while the rate is constant.
    Uniform,
    /// A Poisson process: arrivals are independent of each other.
    Poisson,
}

impl Arrivals {
    /// The name used in scenarios and results.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Uniform => "uniform",
            Self::Poisson => "poisson",
        }
    }
}

/// The distribution of think times around their mean.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Spread {
    /// Constant think time.
    #[default]
    None,
    /// Uniform between 0.5 and 1.5 times the mean.
    Jitter,
    /// Exponentially distributed: mostly short, sometimes very long.
    Exponential,
}

impl Spread {
    /// The name used in scenarios and results.
    pub const fn name(self) -> &'static str {
        match self {
            Self::None => "none",
            Self::Jitter => "jitter",
            Self::Exponential => "exponential",
        }
    }
}

/// One segment of an arrival schedule. Within it, the rate is constant or changes linearly.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Leg {
    /// Its duration.
    pub length: Duration,
    /// Operations per second at its start.
    pub from: f64,
    /// Operations per second at its end.
    pub to: f64,
}

impl Leg {
    /// A segment with a constant rate.
    pub const fn even(length: Duration, rate: f64) -> Self {
        Self { length, from: rate, to: rate }
    }

    /// The number of operations scheduled in this segment.
    pub fn operations(&self) -> f64 {
        self.from.midpoint(self.to) * self.length.as_secs_f64()
    }
}

impl Load {
    /// The name used in scenarios and results.
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Closed { .. } => "closed",
            Self::Constant { .. } => "constant",
            Self::Ramp { .. } => "ramp",
            Self::Spike { .. } => "spike",
            Self::Steps { .. } => "steps",
        }
    }

    /// The distribution of arrivals; `None` for a closed-loop load, which has no schedule.
    pub const fn arrivals(&self) -> Option<Arrivals> {
        match self {
            Self::Closed { .. } => None,
            Self::Constant { arrivals, .. }
            | Self::Ramp { arrivals, .. }
            | Self::Spike { arrivals, .. }
            | Self::Steps { arrivals, .. } => Some(*arrivals),
        }
    }

    /// The segments of a trial's schedule in order, covering `warmup` and then the measured window.
    /// Empty for a closed-loop load.
    pub fn legs(&self, warmup: Duration, measure: Duration) -> Vec<Leg> {
        match self {
            Self::Closed { .. } => Vec::new(),
            Self::Constant { rate, .. } => vec![Leg::even(warmup + measure, *rate)],
            Self::Ramp { from, to, .. } => {
                vec![Leg::even(warmup, *from), Leg { length: measure, from: *from, to: *to }]
            }
            Self::Spike { base, peak, at, lasts, .. } => {
                let at = (*at).min(measure);
                let rest = measure.saturating_sub(at);
                let lasts = (*lasts).min(rest);
                vec![
                    Leg::even(warmup + at, *base),
                    Leg::even(lasts, *peak),
                    Leg::even(rest.saturating_sub(lasts), *base),
                ]
            }
            Self::Steps { rates, each, .. } => steps(rates, *each, warmup, measure),
        }
    }
}

/// The segments of a [`Load::Steps`]. Steps that do not fit into the window get a length of zero.
fn steps(rates: &[f64], each: Duration, warmup: Duration, measure: Duration) -> Vec<Leg> {
    let Some((first, last)) = rates.first().zip(rates.last()) else { return Vec::new() };

    let mut legs = vec![Leg::even(warmup, *first)];
    let mut left = measure;
    for rate in rates {
        let length = each.min(left);
        legs.push(Leg::even(length, *rate));
        left -= length;
    }
    legs.push(Leg::even(left, *last));
    legs
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    fn operations(load: &Load) -> f64 {
        load.legs(SECOND, 4 * SECOND).iter().map(Leg::operations).sum()
    }

    #[test]
    fn every_schedule_fills_the_whole_trial() {
        let arrivals = Arrivals::Uniform;
        let loads = [
            (Load::Constant { rate: 100.0, arrivals }, 500.0),
            (Load::Ramp { from: 100.0, to: 300.0, arrivals }, 100.0 + 800.0),
            (
                Load::Spike { base: 10.0, peak: 1000.0, at: SECOND, lasts: SECOND, arrivals },
                40.0 + 1000.0,
            ),
            (
                Load::Steps { rates: vec![10.0, 20.0, 30.0], each: SECOND, arrivals },
                10.0 + 10.0 + 20.0 + 30.0 + 30.0,
            ),
        ];
        for (load, expected) in loads {
            let legs = load.legs(SECOND, 4 * SECOND);
            assert_eq!(legs.iter().map(|leg| leg.length).sum::<Duration>(), 5 * SECOND, "{load:?}");
            assert!((operations(&load) - expected).abs() < 1e-9, "{load:?}");
        }
    }

    #[test]
    fn schedule_is_truncated_at_the_end_of_the_window() {
        let arrivals = Arrivals::Uniform;
        let spike =
            Load::Spike { base: 1.0, peak: 100.0, at: 3 * SECOND, lasts: 9 * SECOND, arrivals };
        let steps = Load::Steps { rates: vec![1.0; 9], each: SECOND, arrivals };
        for load in [spike, steps] {
            let legs = load.legs(SECOND, 4 * SECOND);
            assert_eq!(legs.iter().map(|leg| leg.length).sum::<Duration>(), 5 * SECOND, "{load:?}");
        }
    }
}
