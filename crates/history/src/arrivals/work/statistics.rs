//! What a scenario states about work that varies.

use std::time::Duration;

/// A percentile above the median.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Tail {
    /// Its key in the option.
    name: &'static str,
    /// Its place in the standard normal distribution.
    pub(super) score: f64,
}

impl Tail {
    pub(super) const P99: Self = Self { name: "p99", score: 2.326_347_874_040_841 };

    /// The percentiles that dashboards show.
    const ALL: [Self; 4] = [
        Self { name: "p90", score: 1.281_551_565_544_600_6 },
        Self { name: "p95", score: 1.644_853_626_951_472_6 },
        Self::P99,
        Self { name: "p999", score: 3.090_232_306_167_813 },
    ];
}

/// The statistics of some durations.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Statistics {
    pub(super) median: Option<Duration>,
    /// One for each of [`Tail::ALL`].
    tails: [Option<Duration>; 4],
    pub(super) mean: Option<Duration>,
    pub(super) max: Option<Duration>,
}

/// Why no distribution has some statistics.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Misfit {
    /// The median is neither stated nor implied.
    NoMedian,
    /// Nothing is stated about the durations above it.
    NoSpread,
    /// The statistic with this name is zero.
    Zero(&'static str),
    /// A statistic is below one that it must reach.
    Below {
        /// Its name.
        name: &'static str,
        /// The name of the other.
        other: &'static str,
        /// The value of the other.
        least: Duration,
    },
    /// The percentiles allow only a mean in this range.
    Mean {
        /// Its start.
        lowest: Duration,
        /// Its end.
        highest: Duration,
    },
}

impl Statistics {
    /// The keys of the option, of which all but the last are in ascending order.
    pub const NAMES: [&str; 7] = ["p50", "p90", "p95", "p99", "p999", "max", "mean"];

    /// The statistic with one of those names.
    pub fn named(&mut self, name: &str) -> Option<&mut Option<Duration>> {
        match name {
            "p50" => Some(&mut self.median),
            "max" => Some(&mut self.max),
            "mean" => Some(&mut self.mean),
            _ => self.tails.get_mut(Tail::ALL.iter().position(|tail| tail.name == name)?),
        }
    }

    pub(super) fn stated_tails(&self) -> impl Iterator<Item = (Tail, Duration)> {
        Tail::ALL.into_iter().zip(self.tails).filter_map(|(tail, slow)| Some((tail, slow?)))
    }

    pub(super) fn longest(&self) -> Duration {
        let all = [self.median, self.mean, self.max].into_iter().chain(self.tails);
        all.flatten().max().unwrap_or_default()
    }

    /// Whether a further percentile or the mean is stated, and all of those equal the median.
    pub(super) fn is_flat(&self) -> bool {
        let mut further = self.tails.into_iter().chain([self.mean]).flatten().peekable();
        further.peek().is_some() && further.all(|it| Some(it) == self.median)
    }

    pub(super) fn map(self, change: impl Fn(Duration) -> Duration) -> Self {
        let each = |value: Option<Duration>| value.map(&change);
        let Self { median, tails, mean, max } = self;
        Self { median: each(median), tails: tails.map(each), mean: each(mean), max: each(max) }
    }

    /// Fails unless the percentiles are above zero and in order.
    pub(super) fn check(mut self) -> Result<(), Misfit> {
        let mut previous = None;
        for name in Self::NAMES.into_iter().filter(|name| *name != "mean") {
            let Some(value) = self.named(name).and_then(|value| *value) else { continue };
            match previous.replace((name, value)) {
                None if value.is_zero() => return Err(Misfit::Zero(name)),
                Some((other, least)) if value < least => {
                    return Err(Misfit::Below { name, other, least });
                }
                _ => {}
            }
        }
        Ok(())
    }
}
