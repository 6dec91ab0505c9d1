//! Latencies of operations, kept as histograms.

use std::collections::BTreeMap;
use std::fmt;

use hdrhistogram::Histogram;
use history::event::{Nanos, Outcome};

use crate::stats::percentiles::{Percentile, Percentiles};

/// The longest sample that is kept, nanoseconds: 120 s.
pub const LONGEST: Nanos = 120_000_000_000;
/// The shortest sample, nanoseconds: 1 µs. Shorter ones are rounded up to it.
pub const SHORTEST: Nanos = 1_000;
/// Significant digits that are kept.
const DIGITS: u8 = 3;
const NANOS_PER_MICRO: f64 = 1e3;

/// The interval that a latency measures.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum LatencyKind {
    /// From the scheduled start until the pacer, which schedules open-loop load, dispatches the
    /// operation. This is the load generator's own lag.
    PacerLag,
    /// From dispatch by the pacer until a worker takes the operation.
    Queue,
    /// From the acquire call to acquisition or denial.
    Wait,
    /// From acquisition to the release call.
    Hold,
    /// From the release call to its reply.
    Release,
    /// From the scheduled start to the reply to the release.
    Response,
    /// Handoff latency: from one holder's release call to the acquisition by a client that was
    /// already waiting.
    HandOver,
    /// For a cache: from the acquire call to acquisition, for readers that then found the value
    /// already rebuilt. For a document: from a reader's acquire call to acquisition or timeout.
    ReaderWait,
    /// From a document writer's acquire call to acquisition or timeout.
    WriterWait,
    /// From a reentrant acquire call to its return.
    Again,
    /// From the scheduled start of a plain GET on the lock server to its reply, under load.
    Neighbour,
    /// Like `Neighbour`, but before the load began.
    NeighbourQuiet,
    /// From a fault injection to the next acquisition of a key that was held at that time.
    Recovery,
    /// From a fault taking effect until the holder is notified that it has lost its lock.
    LossNotice,
}

impl LatencyKind {
    /// Every kind.
    pub const ALL: [Self; 14] = [
        Self::PacerLag,
        Self::Queue,
        Self::Wait,
        Self::Hold,
        Self::Release,
        Self::Response,
        Self::HandOver,
        Self::ReaderWait,
        Self::WriterWait,
        Self::Again,
        Self::Neighbour,
        Self::NeighbourQuiet,
        Self::Recovery,
        Self::LossNotice,
    ];

    /// The name used in tags of histograms.
    pub const fn name(self) -> &'static str {
        match self {
            Self::PacerLag => "pacer-lag",
            Self::Queue => "queue",
            Self::Wait => "wait",
            Self::Hold => "hold",
            Self::Release => "release",
            Self::Response => "response",
            Self::HandOver => "hand-over",
            Self::ReaderWait => "reader-wait",
            Self::WriterWait => "writer-wait",
            Self::Again => "again",
            Self::Neighbour => "neighbour",
            Self::NeighbourQuiet => "neighbour-quiet",
            Self::Recovery => "recovery",
            Self::LossNotice => "loss-notice",
        }
    }

    /// Whether it has a separate histogram for each outcome.
    pub const fn by_outcome(self) -> bool {
        matches!(self, Self::Wait | Self::Hold | Self::Release | Self::Response)
    }
}

/// Identifies a histogram by latency kind and, if the kind is split by outcome, by outcome.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Tag {
    /// The interval measured.
    pub kind: LatencyKind,
    /// The outcome of the operations; `None` if the kind is not split by outcome.
    pub outcome: Option<Outcome>,
}

impl Tag {
    /// The tag of `kind` for operations that ended with `outcome`.
    pub fn new(kind: LatencyKind, outcome: Outcome) -> Self {
        Self { kind, outcome: kind.by_outcome().then_some(outcome) }
    }

    /// The tag of a kind that is not split by outcome.
    pub const fn whole(kind: LatencyKind) -> Self {
        Self { kind, outcome: None }
    }

    /// The tag for intervals of `kind` that were still open when the trial ended. Their samples are
    /// the time elapsed until then.
    pub(crate) const fn unfinished(kind: LatencyKind) -> Self {
        Self { kind, outcome: Some(Outcome::Cancelled) }
    }

    /// Parses a tag such as `response.granted`.
    pub fn named(text: &str) -> Option<Self> {
        let (kind, outcome) = match text.split_once('.') {
            Some((kind, outcome)) => (kind, Some(outcome)),
            None => (text, None),
        };
        let kind = LatencyKind::ALL.into_iter().find(|known| known.name() == kind)?;

        // Only a kind that is split by outcome has one, except that any kind can be unfinished.
        if kind.by_outcome() != outcome.is_some() && outcome != Some(Outcome::Cancelled.name()) {
            return None;
        }

        let outcome = match outcome {
            Some(name) => Some(Outcome::ALL.into_iter().find(|known| known.name() == name)?),
            None => None,
        };
        Some(Self { kind, outcome })
    }
}

impl fmt::Display for Tag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.kind.name())?;
        self.outcome.map_or(Ok(()), |outcome| write!(f, ".{}", outcome.name()))
    }
}

/// A histogram of latencies of one kind, in nanoseconds.
///
/// It keeps three significant digits between 1 µs and 120 s, and takes about 200 kB regardless of
/// the number of samples. Shorter samples count as 1 µs. Longer ones are not clamped into the
/// histogram but counted in [`clipped`](Self::clipped). The maximum is kept exactly.
#[derive(Debug, Clone, PartialEq)]
pub struct Latencies {
    histogram: Histogram<u64>,
    clipped: u64,
    max: Option<Nanos>,
}

impl Latencies {
    /// Creates an empty histogram.
    pub fn new() -> Self {
        Self { histogram: histogram(), clipped: 0, max: None }
    }

    /// Restores saved latencies; `None` if `histogram` has values out of range.
    pub fn from_saved(
        histogram: &Histogram<u64>,
        clipped: u64,
        max: Option<Nanos>,
    ) -> Option<Self> {
        let mut latencies = Self::new();
        latencies.histogram.add(histogram).ok()?;
        let seen = (!histogram.is_empty()).then(|| histogram.max());
        Some(Self { clipped, max: max.or(seen), ..latencies })
    }

    /// Adds one sample.
    #[inline]
    pub fn record(&mut self, latency: Nanos) {
        self.max = self.max.max(Some(latency));
        if latency > LONGEST || self.histogram.record(latency.max(SHORTEST)).is_err() {
            self.clipped += 1;
        }
    }

    /// Notes a latency that may be too rare for a sample.
    pub(crate) fn raise_max(&mut self, latency: Nanos) {
        self.max = self.max.max(Some(latency));
    }

    /// Adds all samples of `other`.
    pub fn merge(&mut self, other: &Self) {
        add(&mut self.histogram, &other.histogram);
        self.clipped = self.clipped.saturating_add(other.clipped);
        self.max = self.max.max(other.max);
    }

    /// A copy with `count` extra samples that rank above all others.
    pub(crate) fn with_endless(&self, count: u64) -> Self {
        let mut copy = self.clone();
        copy.histogram.saturating_record_n(LONGEST, count);
        Self { max: Some(Nanos::MAX), ..copy }
    }

    /// Number of samples.
    pub fn count(&self) -> u64 {
        self.histogram.len().saturating_add(self.clipped)
    }

    /// Number of samples above 120 s.
    pub const fn clipped(&self) -> u64 {
        self.clipped
    }

    /// The largest sample, exactly; `None` without samples.
    pub const fn max(&self) -> Option<Nanos> {
        self.max
    }

    /// The samples of at most 120 s.
    pub(crate) const fn kept(&self) -> &Histogram<u64> {
        &self.histogram
    }

    /// The percentiles that results report.
    pub fn percentiles(&self) -> Percentiles {
        Percentiles {
            count: self.count(),
            p50: self.at(Percentile::P50, 0.5),
            p90: self.at(Percentile::P90, 0.9),
            p95: self.at(Percentile::P95, 0.95),
            p99: self.at(Percentile::P99, 0.99),
            p999: self.at(Percentile::P999, 0.999),
            max: self.max.map(micros),
            clipped: self.clipped,
        }
    }

    /// The value at `quantile` in microseconds; `None` if there are too few samples for
    /// `percentile`.
    fn at(&self, percentile: Percentile, quantile: f64) -> Option<f64> {
        let count = self.count();
        let kept = self.histogram.len();
        if count < percentile.samples_needed() {
            return None;
        }

        // Clipped samples rank last, so rescale the quantile to the samples in the histogram.
        let among_kept = quantile * count as f64 / kept as f64;
        if kept == 0 || among_kept > 1.0 {
            return Some(micros(LONGEST));
        }

        // The upper bound of a bucket can exceed the largest sample.
        let value = self.histogram.value_at_quantile(among_kept).min(self.max.unwrap_or(LONGEST));
        Some(micros(value))
    }
}

impl Default for Latencies {
    fn default() -> Self {
        Self::new()
    }
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "saturates")]
pub(crate) fn nanos(micros: f64) -> Nanos {
    (micros * 1e3).round() as Nanos
}

fn histogram() -> Histogram<u64> {
    Histogram::new_with_bounds(SHORTEST, LONGEST, DIGITS)
        .expect("the bounds are constants in range")
}

fn add(sum: &mut Histogram<u64>, more: &Histogram<u64>) {
    sum.add(more).expect("all latencies have the same bounds");
}

fn micros(nanos: Nanos) -> f64 {
    nanos as f64 / NANOS_PER_MICRO
}

/// All latencies of a trial or a cell.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct LatencySet(BTreeMap<Tag, Latencies>);

impl LatencySet {
    /// Adds one sample.
    #[inline]
    pub fn record(&mut self, tag: Tag, latency: Nanos) {
        self.0.entry(tag).or_default().record(latency);
    }

    /// Adds all samples of `latencies`.
    pub fn add(&mut self, tag: Tag, latencies: &Latencies) {
        self.0.entry(tag).or_default().merge(latencies);
    }

    /// Adds all samples of `other`.
    pub fn merge(&mut self, other: &Self) {
        for (tag, latencies) in other.iter() {
            self.add(tag, latencies);
        }
    }

    /// Raises the maximum of `tag` to `latency`, if it has samples.
    pub(crate) fn raise_max(&mut self, tag: Tag, latency: Nanos) {
        if let Some(latencies) = self.0.get_mut(&tag) {
            latencies.raise_max(latency);
        }
    }

    pub(crate) fn replace(&mut self, tag: Tag, latencies: Latencies) {
        self.0.insert(tag, latencies);
    }

    /// The percentiles of `tag`; `None` without samples.
    pub fn percentiles(&self, tag: Tag) -> Option<Percentiles> {
        self.get(tag).map(Latencies::percentiles)
    }

    /// The samples under `tag`, if there are any.
    pub(crate) fn get(&self, tag: Tag) -> Option<&Latencies> {
        self.0.get(&tag).filter(|latencies| latencies.count() > 0)
    }

    /// Iterates over the histograms in tag order.
    pub fn iter(&self) -> impl Iterator<Item = (Tag, &Latencies)> {
        self.0.iter().map(|(tag, latencies)| (*tag, latencies))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(samples: impl IntoIterator<Item = Nanos>) -> Percentiles {
        let mut latencies = Latencies::new();
        samples.into_iter().for_each(|sample| latencies.record(sample));
        latencies.percentiles()
    }

    #[test]
    fn a_percentile_without_samples_beyond_it_is_missing() {
        assert_eq!(of([]), Percentiles::default());
        let one = of([5_000]);
        assert_eq!((one.p50, one.max), (None, Some(5.0)));
        let fifty = of((1..=50).map(|n| n * 1_000_000));
        assert!(fifty.p90.is_some());
        assert_eq!((fifty.p99, fifty.p999), (None, None));
        assert!(of((1..=1_000).map(|n| n * 1_000_000)).p999.is_some());
    }

    #[test]
    fn percentiles_are_near_and_the_maximum_is_exact() {
        let p = of((1..=10_000).map(|n| n * 10_007));
        for (found, exact) in [(p.p50, 50_035.0), (p.p90, 90_063.0), (p.p99, 99_069.3)] {
            assert!((found.unwrap() / exact - 1.0).abs() < 2e-3, "{found:?} {exact}");
        }
        assert_eq!(p.max, Some(100_070.0));
    }

    #[test]
    fn samples_above_the_limit_are_counted_as_clipped() {
        let p = of((0..90).map(|_| 2_000_000).chain((0..10).map(|_| 130 * 1_000_000_000)));
        assert_eq!((p.count, p.clipped), (100, 10));
        assert_eq!((p.p99, p.max), (Some(120e6), Some(130e6)));
        assert!(p.p50.unwrap() < 2_100.0);
        let all = of((0..10).map(|_| u64::MAX));
        assert_eq!((all.clipped, all.p50), (10, Some(120e6)));
    }

    #[test]
    fn tags_round_trip() {
        for kind in LatencyKind::ALL {
            for outcome in Outcome::ALL {
                let tag = Tag::new(kind, outcome);
                assert_eq!(Tag::named(&tag.to_string()), Some(tag));
            }
        }
        for text in ["response", "queue.granted", "response.lost", "", "x"] {
            assert_eq!(Tag::named(text), None, "{text}");
        }
    }
}
