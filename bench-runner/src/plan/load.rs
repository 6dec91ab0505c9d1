//! When operations are due: the shapes of load, and how often operations are due at each moment of a trial.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// When operations are due.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Load {
    /// Each worker begins its next operation when the last one ended and `think` has passed.
    Closed {
        /// Time between two operations of a worker: always, or on average.
        think: Duration,
        /// How far single times lie from it.
        #[serde(default)]
        spread: Spread,
    },
    /// A schedule, whatever the answers: so many operations per second over all instances.
    Constant {
        /// Operations per second.
        rate: f64,
        /// How they are spread.
        arrivals: Arrivals,
    },
    /// A schedule whose rate goes evenly from one to another over the measured window.
    Ramp {
        /// Operations per second at the begin of the measured window, and before.
        from: f64,
        /// Operations per second at its end.
        to: f64,
        /// How they are spread.
        arrivals: Arrivals,
    },
    /// A schedule with one burst.
    Spike {
        /// Operations per second before and after it.
        base: f64,
        /// Operations per second while it lasts.
        peak: f64,
        /// From the begin of the measured window until it begins.
        at: Duration,
        /// How long it lasts.
        #[serde(rename = "for")]
        lasts: Duration,
        /// How they are spread.
        arrivals: Arrivals,
    },
    /// A schedule whose rate goes from step to step.
    Steps {
        /// Operations per second on each step; the first holds before the measured window, the last until its end.
        rates: Vec<f64>,
        /// How long each step lasts.
        each: Duration,
        /// How they are spread.
        arrivals: Arrivals,
    },
}

/// How scheduled operations are spread over time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Arrivals {
    /// At equal distances, as far as the rate stays the same.
    Uniform,
    /// Independently of each other.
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

/// How far single times of a thinking worker lie from the average.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Spread {
    /// Every time is the same.
    #[default]
    None,
    /// Evenly between half of it and one and a half times it.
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

/// A piece of a schedule on which the rate goes evenly from one to another.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Leg {
    /// How long it is.
    pub length: Duration,
    /// Operations per second at its begin.
    pub from: f64,
    /// Operations per second at its end.
    pub to: f64,
}

impl Leg {
    /// A leg on which the rate stays the same.
    pub const fn even(length: Duration, rate: f64) -> Self {
        Self { length, from: rate, to: rate }
    }

    /// How many operations are due on it.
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

    /// How scheduled operations are spread; `None` for a closed load, which has no schedule.
    pub const fn arrivals(&self) -> Option<Arrivals> {
        match self {
            Self::Closed { .. } => None,
            Self::Constant { arrivals, .. }
            | Self::Ramp { arrivals, .. }
            | Self::Spike { arrivals, .. }
            | Self::Steps { arrivals, .. } => Some(*arrivals),
        }
    }

    /// The most operations per second that are ever due; `None` for a closed load, which has no upper rate.
    pub fn highest_rate(&self) -> Option<f64> {
        match self {
            Self::Closed { .. } => None,
            Self::Constant { rate, .. } => Some(*rate),
            Self::Ramp { from, to, .. } => Some(from.max(*to)),
            Self::Spike { base, peak, .. } => Some(base.max(*peak)),
            Self::Steps { rates, .. } => rates.iter().copied().reduce(f64::max),
        }
    }

    /// The schedule of a trial, leg by leg from its start on: `warmup`, then the measured window. Empty for a closed load.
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
            Self::Steps { rates, each, .. } => steps(rates, *each, (warmup, measure)),
        }
    }
}

fn steps(rates: &[f64], each: Duration, (warmup, measure): (Duration, Duration)) -> Vec<Leg> {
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
    fn what_lies_beyond_the_window_is_cut_off() {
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
