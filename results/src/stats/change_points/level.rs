//! What a stretch of a series is like: how many values, around which mean, how far apart.

/// A stretch without changes.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Level {
    /// How many values.
    pub(crate) count: f64,
    /// Their mean.
    pub(crate) mean: f64,
    /// Their mean squared distance from it.
    pub(crate) variance: f64,
}

impl Level {
    /// The level of `values`, of which there is at least one.
    pub(crate) fn of(values: &[f64]) -> Self {
        let count = values.len() as f64;
        let mean = values.iter().sum::<f64>() / count;
        let variance = values.iter().map(|value| (value - mean).powi(2)).sum::<f64>() / count;
        Self { count, mean, variance }
    }
}
