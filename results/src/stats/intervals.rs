//! Intervals as pairs of start and end.

use itertools::Itertools;

/// Joins the intervals that overlap or touch. They must be sorted by start.
pub fn union<T: PartialOrd + Copy>(
    sorted: impl Iterator<Item = (T, T)>,
) -> impl Iterator<Item = (T, T)> {
    sorted.coalesce(|(start, end), (next_start, next_end)| {
        if next_start <= end {
            Ok((start, if next_end > end { next_end } else { end }))
        } else {
            Err(((start, end), (next_start, next_end)))
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nested_touching_and_overlapping_intervals_are_joined() {
        let intervals = [(0, 5), (1, 2), (5, 7), (6, 9), (10, 11)];
        assert_eq!(union(intervals.into_iter()).collect_vec(), [(0, 9), (10, 11)]);
    }
}
