//! Where a series of measurements changes its level.
//!
//! E-divisive means as Hunter refined it: Matteson and James, "A nonparametric approach for multiple change point analysis
//! of multivariate data", <https://doi.org/10.48550/arXiv.1306.4933>; Fleming et al., "Hunter: Using change point detection
//! to hunt for performance regressions", <https://doi.org/10.1145/3578244.3583719>. In every window of the series the split
//! is sought that parts two stretches as unlike as can be, and kept if a t-test tells them apart; what does not stand up
//! to the stricter test over the whole series is dropped again, the weakest first. The answers are those of Apache Otava,
//! down to its t-test, which divides by n where a textbook divides by n - 1 (short stretches look a little surer than they
//! are), but for one thing: when one is dropped, both its neighbours are tested again, as the paper says. Otava 0.8.0
//! tests the next one and the one after that, and so may drop the one before, which would have stood up.

mod divergence;
pub(crate) mod level;
pub(crate) mod t_test;

use divergence::Divergence;
use level::Level;
use std::ops::Range;
use t_test::p_value;

/// Values that are looked at together.
const WINDOW: usize = 50;
/// A change must be shown with a p-value of less than this.
pub const P_MAX: f64 = 0.001;
/// With this it may be a change at first sight.
const P_FIRST: f64 = 10.0 * P_MAX;

/// A place at which the level changes.
#[derive(Debug, Clone, Copy, PartialEq, serde::Serialize)]
pub struct ChangePoint {
    /// The first value of the new level, from 0.
    pub index: usize,
    /// Mean of the values from the change before to this one.
    pub before: f64,
    /// Mean of the values from this change to the next.
    pub after: f64,
    /// How likely a difference as large as this is without any change.
    pub p: f64,
}

impl ChangePoint {
    /// The change as a share of the level before; `None` if that was nothing.
    pub fn change(&self) -> Option<f64> {
        (self.before != 0.0).then(|| self.after / self.before - 1.0)
    }
}

/// The places at which `series`, of finite values, changes its level, in order.
pub fn change_points(series: &[f64]) -> Vec<ChangePoint> {
    let mut places = candidates(series);
    loop {
        let points: Vec<ChangePoint> = stretches(&places, series.len())
            .windows(2)
            .map(|pair| tested(series, &pair[0], &pair[1]))
            .collect();
        let weakest =
            (0..points.len()).filter(|place| points[*place].p >= P_MAX).reduce(|weakest, place| {
                if points[place].p > points[weakest].p { place } else { weakest }
            });
        match weakest {
            // With one gone, its neighbours part longer stretches.
            Some(weakest) => places.remove(weakest),
            None => return points,
        };
    }
}

/// Where there may be a change, in order, each place once.
fn candidates(series: &[f64]) -> Vec<usize> {
    let mut places = Vec::new();
    let mut start = 0;
    while start < series.len() {
        let end = (start + WINDOW).min(series.len());
        let found = of_window(&series[start..end]);
        let last = found.last().map(|place| start + place);
        places.extend(found.into_iter().map(|place| start + place));
        start = last.unwrap_or(0).max(start + WINDOW / 2);
    }
    places.sort_unstable();
    places.dedup();
    places
}

/// The changes of one window at first sight, in order.
fn of_window(window: &[f64]) -> Vec<usize> {
    let divergence = Divergence::new(window);
    let mut places = Vec::new();
    loop {
        let parts = stretches(&places, window.len());
        let splits = parts.into_iter().filter_map(|part| Some((divergence.best(&part)?, part)));
        let best = splits.reduce(
            |best, split| {
                if split.0.divergence > best.0.divergence { split } else { best }
            },
        );
        let Some((split, part)) = best else { return places };
        let point = tested(window, &(part.start..split.at), &(split.at..part.end));
        if point.p > P_FIRST {
            return places;
        }
        places.push(split.at);
        places.sort_unstable();
    }
}

/// The stretches between `places` in a series of `length` values.
fn stretches(places: &[usize], length: usize) -> Vec<Range<usize>> {
    let begins = std::iter::once(0).chain(places.iter().copied());
    let ends = places.iter().copied().chain([length]);
    begins.zip(ends).map(|(begin, end)| begin..end).collect()
}

/// The change from one stretch of `series` to the next.
fn tested(series: &[f64], before: &Range<usize>, after: &Range<usize>) -> ChangePoint {
    let (one, other) = (Level::of(&series[before.clone()]), Level::of(&series[after.clone()]));
    let p = p_value(&one, &other).unwrap_or(1.0);
    ChangePoint { index: after.start, before: one.mean, after: other.mean, p }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde::Deserialize;

    #[derive(Deserialize)]
    struct Golden {
        about: String,
        series: Vec<f64>,
        /// By Otava's own steps, with both neighbours of what is dropped tested again.
        found: Vec<Found>,
        /// Whether that is what Otava itself answers.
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
    fn nothing_and_next_to_nothing_have_no_change() {
        assert_eq!(change_points(&[]), []);
        assert_eq!(change_points(&[1.0]), []);
        assert_eq!(change_points(&[1.0, 5.0]), []);
    }
}
