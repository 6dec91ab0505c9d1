//! The E-divisive divergence, which measures how much two adjacent segments of a window differ.

use std::ops::Range;

/// The distances between the values of a window.
pub(super) struct Divergence {
    /// For each start and end of a segment, the sum of the pairwise distances between its values.
    within: Vec<Vec<f64>>,
}

/// The best split of a segment.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Split {
    /// The index at which the second part starts.
    pub(super) at: usize,
    /// The divergence between the two parts.
    pub(super) divergence: f64,
}

impl Divergence {
    pub(super) fn new(window: &[f64]) -> Self {
        let sums_from = |begin: usize| {
            let mut sums = vec![0.0; window.len() + 1];
            for end in begin + 1..window.len() {
                let added = window[begin..end].iter().map(|value| (value - window[end]).abs());
                sums[end + 1] = sums[end] + added.sum::<f64>();
            }
            sums
        };
        Self { within: (0..window.len()).map(sums_from).collect() }
    }

    /// Finds the split of `segment` with the greatest divergence. The second part may end before
    /// the segment does. Returns `None` for a segment with a single value.
    pub(super) fn best(&self, segment: &Range<usize>) -> Option<Split> {
        let mut best: Option<Split> = None;
        for at in segment.start + 1..segment.end {
            for end in segment.start + 2..=segment.end {
                let divergence = if at < end { self.between(segment.start, at, end) } else { 0.0 };
                if best.is_none_or(|best| divergence > best.divergence) {
                    best = Some(Split { at, divergence });
                }
            }
        }
        best
    }

    /// The divergence between `begin..at` and `at..end`.
    fn between(&self, begin: usize, at: usize, end: usize) -> f64 {
        let left = self.within[begin][at];
        let right = self.within[at][end];
        let across = self.within[begin][end] - left - right;

        let n = (at - begin) as f64;
        let m = (end - at) as f64;
        let mean_within = |sum: f64, count: f64, other: f64| {
            if count > 1.0 { 2.0 * other / (n + m) / (count - 1.0) * sum } else { 0.0 }
        };
        2.0 / (n + m) * across - mean_within(left, n, m) - mean_within(right, m, n)
    }
}
