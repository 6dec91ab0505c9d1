//! Combines one measurement of several trials, of which some may lack it.

use crate::stats;

/// The mean of the values that `field` finds; `None` if it finds none.
pub(super) fn mean<T>(all: &[&T], field: impl Fn(&T) -> Option<f64>) -> Option<f64> {
    stats::mean::mean(all.iter().filter_map(|it| field(it)))
}

/// The lowest of the values that `field` finds.
pub(super) fn least<T>(all: &[&T], field: impl Fn(&T) -> Option<f64>) -> Option<f64> {
    all.iter().filter_map(|it| field(it)).reduce(f64::min)
}
