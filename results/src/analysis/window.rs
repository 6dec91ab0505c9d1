//! The measured part of a trial.

use history::event::Nanos;
use history::trial::TrialFacts;
use itertools::Itertools as _;
use serde::{Deserialize, Serialize};

/// Nanoseconds per second.
pub(crate) const SECOND: Nanos = 1_000_000_000;
/// The list of a trial's [`Slice`]s; present only if it took turns with other trials.
pub const SLICES_FILE: &str = "slices.json";

/// One turn of a trial. Its load runs from `resumed` to `drained`, and is measured from `start` to
/// `end`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Slice {
    pub resumed: Nanos,
    pub start: Nanos,
    pub end: Nanos,
    pub drained: Nanos,
}

/// The slices of a trial in order, each with the measured time before it.
#[derive(Debug, Default, Deserialize)]
#[serde(try_from = "Vec<Slice>")]
pub(crate) struct Slices(Vec<(Slice, Nanos)>);

impl TryFrom<Vec<Slice>> for Slices {
    type Error = &'static str;

    fn try_from(slices: Vec<Slice>) -> Result<Self, Self::Error> {
        let times = |slice: &Slice| [slice.resumed, slice.start, slice.end, slice.drained];
        if !slices.iter().flat_map(times).is_sorted() {
            return Err("the times of the slices are not in order; restore an unmodified copy");
        }

        let mut measured = 0;
        let placed = slices.into_iter().map(|slice| {
            let before = measured;
            measured += slice.end - slice.start;
            (slice, before)
        });
        Ok(Self(placed.collect()))
    }
}

/// The measurement window of a trial: `start..end`, or the measured parts of its slices.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Window<'a> {
    pub(crate) start: Nanos,
    pub(crate) end: Nanos,
    slices: &'a [(Slice, Nanos)],
}

impl<'a> Window<'a> {
    /// A window without gaps.
    pub(crate) const fn new(start: Nanos, end: Nanos) -> Self {
        Self { start, end, slices: &[] }
    }

    /// The window of a trial. It has gaps if there are `slices`.
    pub(crate) fn of(facts: &TrialFacts, Slices(slices): &'a Slices) -> Self {
        Self { start: facts.window_start, end: facts.window_end, slices }
    }

    /// The start and end of the last part that began by `at`, and the measured time before it.
    #[inline]
    fn part(self, at: Nanos) -> (Nanos, Nanos, Nanos) {
        let next = self.slices.partition_point(|(slice, _)| slice.start <= at);
        let last = self.slices.get(next.saturating_sub(1));
        last.map_or((self.start, self.end, 0), |(slice, before)| (slice.start, slice.end, *before))
    }

    /// Whether `at` is measured.
    #[inline]
    pub(crate) fn holds(self, at: Nanos) -> bool {
        let (start, end, _) = self.part(at);
        at >= start && at < end
    }

    /// Whether a request that was scheduled at `from` and lasted until `to` counts in the metrics.
    ///
    /// It does if it was scheduled within the window. In a closed loop, a request also keeps its worker
    /// from starting others, so one that takes most of the window, or a whole slice, stands for those.
    #[inline]
    pub(crate) fn counts(self, from: Nanos, to: Nanos, open_load: bool) -> bool {
        self.holds(from)
            || !open_load && self.is_overhung_by(from, to) && self.is_filled_by(from, to)
    }

    /// Whether a long request that was scheduled at `from`, outside the window, reaches into it. One of
    /// under a second, the shortest stall that a report mentions, is an ordinary part of the warm-up.
    pub(crate) fn is_overhung_by(self, from: Nanos, to: Nanos) -> bool {
        to.saturating_sub(from) >= SECOND && self.share(from, to) > 0
    }

    fn is_filled_by(self, from: Nanos, to: Nanos) -> bool {
        if !self.is_sliced() {
            return self.share(from, to) > self.length() / 2;
        }
        let (start, end, _) = self.part(to);
        from < start && start < end && end <= to
    }

    /// The measured time before `at`.
    #[inline]
    pub(crate) fn offset(self, at: Nanos) -> Nanos {
        let (start, end, before) = self.part(at);
        before + at.min(end).saturating_sub(start)
    }

    /// The length in nanoseconds.
    pub(crate) fn length(self) -> Nanos {
        let whole = self.end.saturating_sub(self.start);
        self.slices.last().map_or(whole, |(slice, before)| before + (slice.end - slice.start))
    }

    /// The length in seconds.
    pub(crate) fn seconds(self) -> f64 {
        self.length() as f64 / SECOND as f64
    }

    /// The length of the intersection with `from..to`, in nanoseconds.
    #[inline]
    pub(crate) fn share(self, from: Nanos, to: Nanos) -> Nanos {
        self.offset(to).saturating_sub(self.offset(from))
    }

    pub(crate) const fn is_sliced(self) -> bool {
        !self.slices.is_empty()
    }

    /// The time that the counters of the servers cover. They are read around each measured slice.
    pub(crate) fn counted(self) -> Nanos {
        let measured = self.slices.iter().filter(|(slice, _)| slice.start < slice.end);
        measured.map(|(slice, _)| slice.drained - slice.resumed).sum::<Nanos>().max(self.length())
    }

    /// Whether `at` is in a turn with a measured slice, all of which the counters cover.
    pub(crate) fn is_in_counted_turn(self, at: Nanos) -> bool {
        let begun = &self.slices[..self.slices.partition_point(|(slice, _)| slice.resumed <= at)];
        begun.last().is_some_and(|(slice, _)| slice.start < slice.end && at < slice.drained)
    }

    /// How long the load was paused within `from..to`.
    pub(crate) fn paused(self, from: Nanos, to: Nanos) -> Nanos {
        let first =
            self.slices.partition_point(|(slice, _)| slice.resumed <= from).saturating_sub(1);
        let slices = self.slices[first..].iter().map(|(slice, _)| slice);
        let pauses =
            slices.tuple_windows().map(|(slice, next)| Window::new(slice.drained, next.resumed));
        pauses.take_while(|pause| pause.start < to).map(|pause| pause.share(from, to)).sum()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A warm-up, two measured slices, and the load that ends the trial.
    const SAVED: &str = r#"[
        { "resumed": 0, "start": 50, "end": 50, "drained": 60 },
        { "resumed": 100, "start": 110, "end": 150, "drained": 155 },
        { "resumed": 300, "start": 310, "end": 350, "drained": 360 },
        { "resumed": 400, "start": 410, "end": 410, "drained": 420 }
    ]"#;

    #[test]
    fn only_the_measured_parts_of_slices_count() {
        let slices = serde_json::from_str(SAVED).unwrap();
        let window = Window::of(&TrialFacts::new("run", "cell"), &slices);
        assert!((0..500).filter(|at| window.holds(*at)).eq((110..150).chain(310..350)));
        assert_eq!([0, 120, 200, 320, 499].map(|at| window.offset(at)), [0, 10, 40, 50, 80]);
        assert_eq!((window.length(), window.share(140, 315)), (80, 15));
        assert_eq!((window.counted(), window.paused(70, 320)), (115, 175));
        assert_eq!((0..500).filter(|at| window.is_in_counted_turn(*at)).count(), 115);
    }

    #[test]
    fn a_closed_loop_request_counts_if_it_takes_most_of_the_window_or_a_whole_slice() {
        let whole = Window::new(10 * SECOND, 20 * SECOND);
        let counts = |(from, to)| whole.counts(from * SECOND, to * SECOND, false);
        assert_eq!([(9, 14), (9, 16), (19, 90), (20, 90)].map(counts), [false, true, true, false]);
        assert!(!whole.counts(0, 90 * SECOND, true), "the arrivals of an open loop go on");
        assert!(!Window::new(100, 200).counts(90, 900, false), "it is brief");

        let saved = serde_json::from_str(SAVED).unwrap();
        let sliced = Window::of(&TrialFacts::new("run", "cell"), &saved);
        let fills = |(from, to)| sliced.is_filled_by(from, to);
        assert_eq!([(105, 140), (105, 152), (5, 55)].map(fills), [false, true, false]);
    }

    #[test]
    fn slices_out_of_order_are_rejected() {
        let error = serde_json::from_str::<Slices>(&SAVED.replace("310", "351")).unwrap_err();
        assert!(error.to_string().contains("not in order"), "{error}");
    }
}
