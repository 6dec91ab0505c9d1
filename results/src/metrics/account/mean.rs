//! Combines one measurement of several trials, of which some may lack it.

/// The mean of the values that `field` finds; `None` if it finds none.
pub(super) fn mean<T>(all: &[&T], field: impl Fn(&T) -> Option<f64>) -> Option<f64> {
    let values: Vec<f64> = all.iter().filter_map(|it| field(it)).collect();
    (!values.is_empty()).then(|| values.iter().sum::<f64>() / values.len() as f64)
}

/// The lowest of the values that `field` finds.
pub(super) fn least<T>(all: &[&T], field: impl Fn(&T) -> Option<f64>) -> Option<f64> {
    all.iter().filter_map(|it| field(it)).reduce(f64::min)
}
