//! How unlike two neighbouring stretches of a window are: the divergence of E-divisive means.

use std::ops::Range;

/// The distances between the values of a window.
pub(super) struct Divergence {
    /// For each begin and end of a stretch, the sum of the distances between any two of its values.
    within: Vec<Vec<f64>>,
}

/// The best split of a stretch.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Split {
    /// The first value of its second part.
    pub(super) at: usize,
    /// How unlike its parts are.
    pub(super) divergence: f64,
}

impl Divergence {
    pub(super) fn new(window: &[f64]) -> Self {
        let from = |begin: usize| {
            let mut sums = vec![0.0; window.len() + 1];
            for end in begin + 1..window.len() {
                let added = window[begin..end].iter().map(|value| (value - window[end]).abs());
                sums[end + 1] = sums[end] + added.sum::<f64>();
            }
            sums
        };
        Self { within: (0..window.len()).map(from).collect() }
    }

    /// The split of `stretch` into two parts that are most unlike each other; the second may end before the stretch does.
    /// `None` for a stretch of a single value.
    pub(super) fn best(&self, stretch: &Range<usize>) -> Option<Split> {
        let mut best: Option<Split> = None;
        for at in stretch.start + 1..stretch.end {
            for end in stretch.start + 2..=stretch.end {
                let divergence = if at < end { self.between(stretch.start, at, end) } else { 0.0 };
                if best.is_none_or(|best| divergence > best.divergence) {
                    best = Some(Split { at, divergence });
                }
            }
        }
        best
    }

    /// The divergence between the values from `begin` to `at` and those from there to `end`.
    fn between(&self, begin: usize, at: usize, end: usize) -> f64 {
        let (left, right) = (self.within[begin][at], self.within[at][end]);
        let across = self.within[begin][end] - left - right;
        let (n, m) = ((at - begin) as f64, (end - at) as f64);
        let mean_within = |sum: f64, count: f64, other: f64| {
            if count > 1.0 { 2.0 * other / (n + m) / (count - 1.0) * sum } else { 0.0 }
        };
        2.0 / (n + m) * across - mean_within(left, n, m) - mean_within(right, m, n)
    }
}
