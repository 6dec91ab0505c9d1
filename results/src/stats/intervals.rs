//! Intervals as pairs of start and end.

use itertools::Itertools;

/// Joins the intervals that overlap or touch. They must be sorted by start.
pub fn union<T: PartialOrd + Copy>(
    sorted: impl Iterator<Item = (T, T)>,
) -> impl Iterator<Item = (T, T)> {
    sorted.coalesce(|one, next| {
        let end = if next.1 > one.1 { next.1 } else { one.1 };
        if next.0 <= one.1 { Ok((one.0, end)) } else { Err((one, next)) }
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
