//! Detects the points at which the mean of a series changes.
//!
//! The algorithm is E-divisive means with Hunter's refinements: Matteson and James, "A
//! nonparametric approach for multiple change point analysis of multivariate data",
//! <https://doi.org/10.48550/arXiv.1306.4933>; Fleming et al., "Hunter: Using change point
//! detection to hunt for performance regressions", <https://doi.org/10.1145/3578244.3583719>. In
//! each window, the split with the greatest divergence becomes a candidate if a t-test finds it
//! significant. Candidates that fail a stricter test over the whole series are then removed,
//! weakest first.
//!
//! The results match Apache Otava, including its t-test, which divides by n instead of n - 1 and so
//! slightly overstates the significance of short segments. There is one difference. After removing
//! a candidate, this code retests both neighbours, as the paper specifies. Otava 0.8.0 retests the
//! next two instead, and so may remove a previous candidate that would have passed.

mod divergence;
pub(crate) mod level;
pub(crate) mod t_test;

use std::ops::Range;

use divergence::Divergence;
use itertools::{Itertools as _, iproduct};
use level::Level;
use t_test::p_value;

/// The number of values searched at a time.
const WINDOW: usize = 50;
/// A change point must have a p-value below this.
pub const P_MAX: f64 = 0.001;
/// The fewest values in an excursion, and on each side of it.
const EXCURSION_MIN: usize = 3;
/// The looser p-value limit for candidates.
const P_CANDIDATE: f64 = 10.0 * P_MAX;

/// A point at which the mean of a series changes.
#[derive(Debug, Clone, Copy, PartialEq, serde::Serialize)]
pub struct ChangePoint {
    /// The index of the first value after the change.
    pub index: usize,
    /// The mean from the previous change point to this one.
    pub before: f64,
    /// Mean of the values from this change to the next.
    pub after: f64,
    /// The p-value: the probability of so large a difference if nothing changed.
    pub p: f64,
}

impl ChangePoint {
    /// The relative change of the mean; `None` if the previous mean was 0.
    pub fn change(&self) -> Option<f64> {
        (self.before != 0.0).then(|| self.after / self.before - 1.0)
    }
}

/// Finds the change points of `series`, in order. All values must be finite.
pub fn change_points(series: &[f64]) -> Vec<ChangePoint> {
    let mut places = candidates(series);
    loop {
        let points: Vec<ChangePoint> = segments(&places, series.len())
            .windows(2)
            .map(|pair| test_change(series, &pair[0], &pair[1]))
            .collect();

        let insignificant = (0..points.len()).filter(|place| points[*place].p >= P_MAX);
        let weakest =
            insignificant.reduce(
                |weakest, place| {
                    if points[place].p > points[weakest].p { place } else { weakest }
                },
            );
        match weakest {
            // Removing it lengthens its neighbours' segments, so they are tested again.
            Some(weakest) => places.remove(weakest),
            None => return points,
        };
    }
}

/// The same with the two ends of each excursion: values that leave a level and return to it. No single split
/// shows one, so each is tested against the rest of its level, with a Bonferroni correction.
pub(crate) fn with_excursions(series: &[f64]) -> Vec<ChangePoint> {
    let mut found = change_points(series).iter().map(|it| (it.index, it.p)).collect_vec();
    let places = |found: &[(usize, f64)]| found.iter().map(|(index, _)| *index).collect_vec();
    for part in segments(&places(&found), series.len()) {
        if let Some((inside, p)) = excursion(&series[part.clone()]) {
            found.extend([inside.start, inside.end].map(|index| (part.start + index, p)));
        }
    }

    found.sort_unstable_by_key(|(index, _)| *index);
    let parts = segments(&places(&found), series.len());
    let points = parts.windows(2).map(|pair| test_change(series, &pair[0], &pair[1]));
    points.zip(found).map(|(point, (_, p))| ChangePoint { p, ..point }).collect()
}

/// The most significant excursion of `level` with its corrected p-value, if that is below `P_MAX`.
fn excursion(level: &[f64]) -> Option<(Range<usize>, f64)> {
    let spans = iproduct!(EXCURSION_MIN..level.len(), EXCURSION_MIN..=WINDOW / 2);
    let spans = spans.map(|(start, length)| start..start + length);
    let spans = spans.filter(|span| span.end + EXCURSION_MIN <= level.len()).collect_vec();

    let tested = spans.iter().filter_map(|span| {
        let outside = [&level[..span.start], &level[span.end..]].concat();
        let p = p_value(&Level::of(&level[span.clone()]), &Level::of(&outside))?;
        Some((span.clone(), p * spans.len() as f64))
    });
    tested.min_by(|one, other| one.1.total_cmp(&other.1)).filter(|(_, p)| *p < P_MAX)
}

/// The indices of candidate change points, sorted and without duplicates.
fn candidates(series: &[f64]) -> Vec<usize> {
    let mut places = Vec::new();
    let mut start = 0;
    while start < series.len() {
        let end = (start + WINDOW).min(series.len());
        let found = candidates_in_window(&series[start..end]);
        let last = found.last().map(|place| start + place);
        places.extend(found.into_iter().map(|place| start + place));

        // The next window starts in the middle of this one, or at its last candidate if that is
        // later.
        start = last.unwrap_or(0).max(start + WINDOW / 2);
    }

    places.sort_unstable();
    places.dedup();
    places
}

/// The candidates within one window, sorted.
fn candidates_in_window(window: &[f64]) -> Vec<usize> {
    let divergence = Divergence::new(window);
    let mut places = Vec::new();
    loop {
        let parts = segments(&places, window.len());
        let splits = parts.into_iter().filter_map(|part| Some((divergence.best(&part)?, part)));
        let best = splits.reduce(|(best, best_part), (split, part)| {
            if split.divergence > best.divergence { (split, part) } else { (best, best_part) }
        });
        let Some((split, part)) = best else { return places };

        let point = test_change(window, &(part.start..split.at), &(split.at..part.end));
        if point.p > P_CANDIDATE {
            return places;
        }
        places.push(split.at);
        places.sort_unstable();
    }
}

/// Splits `0..length` into segments at `places`.
pub(crate) fn segments(places: &[usize], length: usize) -> Vec<Range<usize>> {
    let begins = std::iter::once(0).chain(places.iter().copied());
    let ends = places.iter().copied().chain([length]);
    begins.zip(ends).map(|(begin, end)| begin..end).collect()
}

/// Tests the difference between two adjacent segments of `series`.
fn test_change(series: &[f64], before: &Range<usize>, after: &Range<usize>) -> ChangePoint {
    let one = Level::of(&series[before.clone()]);
    let other = Level::of(&series[after.clone()]);
    let p = p_value(&one, &other).unwrap_or(1.0);
    ChangePoint { index: after.start, before: one.mean, after: other.mean, p }
}

#[cfg(test)]
mod tests {
    use serde::Deserialize;

    use super::*;

    #[derive(Deserialize)]
    struct Golden {
        about: String,
        series: Vec<f64>,
        /// The result of Otava's algorithm when both neighbours of a removed candidate are
        /// retested.
        found: Vec<Found>,
        /// Whether unmodified Otava gives the same result.
        as_otava: bool,
    }

    #[derive(Deserialize)]
    struct Found {
        index: usize,
        before: f64,
        after: f64,
        p: f64,
    }

    fn golden() -> Vec<Golden> {
        let golden = include_str!("../../../tests/trends/change_points.json");
        serde_json::from_str(golden).expect("the golden file is right")
    }

    #[test]
    fn apache_otava_finds_the_same_changes() {
        let golden = golden();
        let (same, other): (Vec<&Golden>, _) = golden.iter().partition(|golden| golden.as_otava);
        assert!(same.len() >= 10 && !other.is_empty(), "{} series alike", same.len());
        let near = |one: f64, other: f64| (one - other).abs() <= 1e-9 * one.abs().max(other.abs());
        for Golden { about, series, found, .. } in golden {
            let points = change_points(&series);
            let places: Vec<usize> = points.iter().map(|point| point.index).collect();
            let expected: Vec<usize> = found.iter().map(|found| found.index).collect();
            assert_eq!(places, expected, "{about}");
            for (point, found) in points.iter().zip(&found) {
                assert!(near(point.before, found.before), "{about}: {point:?}");
                assert!(near(point.after, found.after), "{about}: {point:?}");
                let close = (point.p - found.p).abs() <= 1e-6 * found.p;
                assert!(close, "{about}: {point:?}, expected p {}", found.p);
            }
        }
    }

    #[test]
    fn a_dip_that_no_single_split_shows_has_two_ends() {
        let series = [
            92.0, 90.7, 88.0, 88.0, 90.7, 72.0, 72.0, 72.0, 72.0, 69.3, 85.3, 90.7, 88.0, 93.3,
            93.3,
        ];
        assert_eq!(change_points(&series), []);
        assert_eq!(with_excursions(&series).iter().map(|it| it.index).collect_vec(), [5, 10]);
    }

    #[test]
    fn very_short_series_have_no_change_points() {
        assert_eq!(change_points(&[]), []);
        assert_eq!(change_points(&[1.0]), []);
        assert_eq!(change_points(&[1.0, 5.0]), []);
    }
}
