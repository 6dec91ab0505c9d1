//! The median.

/// The middle value, or the mean of the two middle values; `None` if `values` is empty.
pub fn median(mut values: Vec<f64>) -> Option<f64> {
    values.sort_by(f64::total_cmp);
    let middle = values.len().checked_sub(1)? / 2;
    Some(values[middle].midpoint(values[values.len() / 2]))
}
