//! The time that captures cover. Several may overlap, as those of several nodes do, or follow each other.

use std::ops::Range;

use itertools::Itertools as _;

/// Times in microseconds since 1970, in order and apart.
pub(super) struct Coverage(Vec<Range<i64>>);

impl Coverage {
    /// The union of `spans`, of which there is at least one.
    pub(super) fn of(spans: Vec<Range<i64>>) -> Self {
        let joined = spans.into_iter().sorted_by_key(|it| it.start).coalesce(|one, next| {
            if next.start <= one.end {
                Ok(one.start..one.end.max(next.end))
            } else {
                Err((one, next))
            }
        });
        Self(joined.collect())
    }

    /// `time_us` on a clock that stops between the captures.
    pub(super) fn without_gaps(&self, time_us: i64) -> i64 {
        let gaps = self.0.iter().tuple_windows().map(|(one, next)| one.end..next.start);
        time_us - gaps.map(|gap| time_us.clamp(gap.start, gap.end) - gap.start).sum::<i64>()
    }

    /// From the first command to the last, on that clock.
    pub(super) fn span(&self) -> Range<i64> {
        self.0[0].start..self.without_gaps(self.0[self.0.len() - 1].end)
    }

    pub(super) fn seconds(&self) -> f64 {
        let span = self.span();
        (span.end - span.start) as f64 / 1e6
    }
}
