//! Summary statistics of one segment of a series.

/// The statistics of a segment without change points.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Level {
    /// The number of values.
    pub(crate) count: f64,
    /// The mean of the values.
    pub(crate) mean: f64,
    /// The population variance of the values.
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
