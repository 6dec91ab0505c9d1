//! Divides a window into periods in each of which arrivals have a constant rate.
//!
//! Every gap between two arrivals begins as a period. Neighbours are then joined, the most similar
//! first, until chance does not explain the difference between any two.

use std::ops::Range;

/// The first round joins neighbours up to this log-likelihood ratio.
const FIRST_THRESHOLD: f64 = 0.125;
/// Each round multiplies the threshold by this.
const THRESHOLD_STEP: f64 = 1.4;
/// The last threshold exceeds the logarithm of the number of all gaps by this much.
const PENALTY: f64 = 2.0;
/// Many logs have whole milliseconds, so no period counts as shorter.
const LENGTH_MIN_NS: u64 = 1_000_000;

#[derive(Clone, Copy)]
struct Period {
    from_ns: u64,
    to_ns: u64,
    gaps: usize,
}

impl Period {
    fn length(self) -> f64 {
        (self.to_ns - self.from_ns).max(LENGTH_MIN_NS) as f64
    }

    fn rate(self) -> f64 {
        self.gaps as f64 / self.length()
    }

    /// The log-likelihood ratio of two rates against one, for it and the `next` period.
    fn contrast(self, next: Self) -> f64 {
        let common = (self.gaps + next.gaps) as f64 / (self.length() + next.length());
        [self, next].iter().map(|it| it.gaps as f64 * (it.rate() / common).ln()).sum()
    }
}

/// The periods of some arrivals.
pub(super) struct Periods(Vec<Period>);

impl Periods {
    /// The periods of the arrivals at these sorted times of a window. They are one of this many
    /// `series`, each of which is a further opportunity for chance.
    pub(super) fn of(times_ns: impl Iterator<Item = u64>, window_ns: u64, series: usize) -> Self {
        let mut from_ns = 0;
        let gap = |to_ns: u64| {
            let to_ns = to_ns.max(from_ns);
            Period { from_ns: std::mem::replace(&mut from_ns, to_ns), to_ns, gaps: 1 }
        };
        let mut periods: Vec<_> = times_ns.chain([window_ns]).map(gap).collect();

        let last = ((periods.len() * series) as f64).ln() + PENALTY;
        let mut threshold = FIRST_THRESHOLD;
        while threshold < last && periods.len() > 1 {
            threshold = (threshold * THRESHOLD_STEP).min(last);
            periods = joined(&periods, threshold);
        }
        Self(periods)
    }

    /// Whether the rate is the same throughout the window.
    pub(super) const fn is_steady(&self) -> bool {
        self.0.len() == 1
    }

    /// The period of the arrival at `time_ns`. One between two periods belongs to the busier.
    pub(super) fn around(&self, time_ns: u64) -> Range<u64> {
        let first = self.0.partition_point(|period| period.to_ns < time_ns);
        let touching = self.0[first..].iter().take_while(|period| period.from_ns <= time_ns);
        let busiest = touching.max_by(|one, other| one.rate().total_cmp(&other.rate()));
        busiest.map_or(time_ns..time_ns, |period| period.from_ns..period.to_ns)
    }
}

fn joined(periods: &[Period], threshold: f64) -> Vec<Period> {
    let mut kept: Vec<Period> = Vec::new();
    for mut period in periods.iter().copied() {
        while let Some(earlier) = kept.pop_if(|earlier| earlier.contrast(period) < threshold) {
            period.from_ns = earlier.from_ns;
            period.gaps += earlier.gaps;
        }
        kept.push(period);
    }
    kept
}
