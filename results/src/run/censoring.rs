//! Latency percentiles that account for operations still unfinished when their trial ended.
//!
//! An unfinished operation takes at least the time that had elapsed when the trial ended. A
//! percentile is exact if it is the same whether those operations finished right then or never;
//! otherwise it is a lower bound.

use crate::history::event::Outcome;
use crate::metrics::latency::{Latencies, LatencyKind, LatencySet, Tag};
use crate::run::CellResult;
use crate::stats::percentiles::{Percentile, Percentiles};
use crate::stats::rank::Rank;

/// The prefix in `CellResult::lower_bounds` for a metric that is a lower bound in at least one
/// trial.
pub(crate) const PER_TRIAL: &str = "per-trial.";

/// The percentiles of `kind` over successful and unfinished operations. The names of the
/// percentiles that are only lower bounds are added to `bounds`.
pub(crate) fn ranked(
    set: &LatencySet,
    kind: LatencyKind,
    bounds: &mut Vec<String>,
) -> Option<Percentiles> {
    let finished = set.get(Tag::new(kind, Outcome::Granted))?;
    let Some(Extremes { earliest, latest }) = Extremes::of(set, kind) else {
        return Some(finished.percentiles());
    };

    let low = earliest.percentiles();
    let high = latest.percentiles();
    let inexact = Percentile::ALL.into_iter().filter(|point| low.at(*point) != high.at(*point));
    bounds.extend(inexact.map(|point| name(kind.name(), point.into())));
    Some(Percentiles { count: finished.count(), ..low })
}

/// Like [`ranked`], for the 95th percentile.
pub(crate) fn ranked_p95(
    set: &LatencySet,
    kind: LatencyKind,
    bounds: &mut Vec<String>,
) -> Option<f64> {
    let Some(Extremes { earliest, latest }) = Extremes::of(set, kind) else {
        return set.get(Tag::new(kind, Outcome::Granted))?.p95();
    };

    if earliest.p95() != latest.p95() {
        bounds.push(name(kind.name(), Rank::P95));
    }
    earliest.p95()
}

/// The latencies if the unfinished operations end at once, and if they never do.
struct Extremes {
    earliest: Latencies,
    latest: Latencies,
}

impl Extremes {
    /// `None` unless `kind` has both successful and unfinished operations.
    fn of(set: &LatencySet, kind: LatencyKind) -> Option<Self> {
        let finished = set.get(Tag::new(kind, Outcome::Granted))?;
        let unfinished = set.get(Tag::unfinished(kind))?;

        let mut earliest = finished.clone();
        earliest.merge(unfinished);
        Some(Self { earliest, latest: finished.with_endless(unfinished.count()) })
    }
}

fn name(latency: &str, percentile: Rank) -> String {
    format!("{latency}.{}", percentile.name())
}

impl CellResult {
    /// Whether unfinished operations could raise this percentile of the latency called `latency`.
    pub(crate) fn is_lower_bound(&self, latency: &str, percentile: impl Into<Rank>) -> bool {
        match &self.lower_bounds {
            Some(bounds) => bounds.contains(&name(latency, percentile.into())),
            // Older results lack `lower_bounds` and ignored unfinished operations, so any
            // unfinished operation makes these latencies lower bounds.
            None => ["response", "wait", "queue"].contains(&latency) && self.unanswered() > 0.0,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The median in milliseconds, and the lower bounds.
    fn rank(
        finished: impl Iterator<Item = u64>,
        unfinished: impl Iterator<Item = u64>,
    ) -> (f64, String) {
        let mut set = LatencySet::default();
        let mut bounds = Vec::new();
        let kind = LatencyKind::Wait;
        finished.for_each(|ms| set.record(Tag::new(kind, Outcome::Granted), ms * 1_000_000));
        unfinished.for_each(|ms| set.record(Tag::unfinished(kind), ms * 1_000_000));
        let median = ranked(&set, kind, &mut bounds).unwrap().p50.unwrap();
        ((median / 1e3).round(), bounds.join(" "))
    }

    #[test]
    fn a_percentile_below_all_unfinished_operations_is_exact() {
        assert_eq!(rank(1..=60, 61..=100), (50.0, "wait.p90 wait.p99 wait.max".into()));
        assert_eq!(rank(1..=100, 0..0), (50.0, String::new()));
    }

    #[test]
    fn p95_is_a_lower_bound_only_if_unfinished_operations_could_raise_it() {
        let kind = LatencyKind::Wait;
        for (finished, expected) in [(97, &[][..]), (90, &["wait.p95"])] {
            let mut set = LatencySet::default();
            for ms in 1..=100 {
                let outcome = if ms <= finished { Outcome::Granted } else { Outcome::Cancelled };
                set.record(Tag::new(kind, outcome), ms * 1_000_000);
            }

            let mut bounds = Vec::new();
            let p95_us = ranked_p95(&set, kind, &mut bounds).unwrap();
            assert!((p95_us - 95_000.0).abs() < 100.0, "{p95_us}");
            assert_eq!(bounds, expected);
        }
    }

    #[test]
    fn a_percentile_that_unfinished_operations_could_raise_is_a_lower_bound() {
        assert_eq!(rank(1..=60, 21..=60), (35.0, "wait.p50 wait.p90 wait.p99 wait.max".into()));
    }
}
