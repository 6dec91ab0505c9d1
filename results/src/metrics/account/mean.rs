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

/// The first value that `field` finds, if it finds one in at least half of the trials.
pub(super) fn of_most<T, V>(all: &[&T], field: impl Fn(&T) -> Option<V>) -> Option<V> {
    let mut found = all.iter().filter_map(|it| field(it));
    if 2 * found.clone().count() >= all.len() { found.next() } else { None }
}
