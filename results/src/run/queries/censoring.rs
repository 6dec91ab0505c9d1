//! Latency percentiles that account for operations still unfinished when their trial ended.
//!
//! An unfinished operation takes at least the time that had elapsed when the trial ended. A
//! percentile is exact if it is the same whether those operations finished right then or never;
//! otherwise it is a lower bound. For a threshold, the same holds for requests that timed out or failed.

use std::collections::BTreeMap;

use history::event::Outcome;

use crate::metrics::cell_metrics::LatencyRange;
use crate::metrics::latency::{Latencies, LatencyKind, LatencySet, Tag};
use crate::run::CellResult;
use crate::run::wording::LONGEST_US;
use crate::stats::percentiles::{Percentile, Percentiles};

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
    bounds.extend(inexact.map(|point| name(kind.name(), point)));
    Some(Percentiles { count: finished.count(), ..low })
}

/// The percentiles of the waits and responses in `set` with the requests of `cell` that timed out or
/// failed; none if there were no such requests, or if its requests have weights.
pub(crate) fn with_unserved(set: &LatencySet, cell: &CellResult) -> BTreeMap<String, LatencyRange> {
    let mut ranges = BTreeMap::new();
    let Unserved { timeouts, failures } = cell.unserved().unwrap_or_default();
    if timeouts + failures <= 0.0 || cell.weighted().is_some() {
        return ranges;
    }

    let denied = (timeouts > 0.0).then_some(Outcome::Denied);
    let outcomes = [Outcome::Error, Outcome::Unknown, Outcome::Cancelled].into_iter().chain(denied);
    for kind in [LatencyKind::Response, LatencyKind::Wait] {
        let Some(served) = set.get(Tag::new(kind, Outcome::Granted)) else { continue };
        let mut earliest = served.clone();
        for unserved in outcomes.clone().filter_map(|outcome| set.get(Tag::new(kind, outcome))) {
            earliest.merge(unserved);
        }
        if earliest.count() == served.count() {
            continue;
        }

        let latest = served.with_endless(earliest.count() - served.count());
        let [low, high] = [earliest.percentiles(), latest.percentiles()];
        ranges.extend(Percentile::ALL.into_iter().filter_map(|at| {
            let most = high.at(at).filter(|most| *most < LONGEST_US);
            Some((name(kind.name(), at), LatencyRange { least: low.at(at)?, most }))
        }));
    }
    ranges
}

/// The shares of all requests that the latencies of successful ones omit, although they had no answer.
#[derive(Clone, Copy, Default)]
pub(crate) struct Unserved {
    /// Those that waited for their lock, and timed out.
    pub(crate) timeouts: f64,
    /// Those that ended with an error or without a reply.
    pub(crate) failures: f64,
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

fn name(latency: &str, percentile: Percentile) -> String {
    format!("{latency}.{}", percentile.name())
}

impl CellResult {
    /// `None` if it had no requests. A `busy` reply, or a denial without a wait, is an answer.
    pub(crate) fn unserved(&self) -> Option<Unserved> {
        let outcomes = self.outcomes?;
        let timeouts = self.timeout_share()?;
        let waits = !self.head.is_application() && !self.head.tries_once();
        let failures = outcomes.error.saturating_add(outcomes.unknown);
        Some(Unserved {
            timeouts: if waits { timeouts } else { 0.0 },
            failures: failures as f64 / outcomes.total().max(1) as f64,
        })
    }

    /// The range of this percentile of the latency called `latency` with those requests, if it is known.
    pub fn range_with_unserved(&self, latency: &str, rank: Percentile) -> Option<LatencyRange> {
        self.with_unserved_us.get(&name(latency, rank)).copied()
    }

    /// The operations that were unfinished when their trials ended. Under open-loop load, some of them
    /// may have been scheduled before the window.
    pub(crate) fn unfinished(&self) -> u64 {
        let timed = self.response_us.and_then(|it| it.cancelled).map_or(0, |it| it.count);
        timed.max(self.outcomes.map_or(0, |it| it.cancelled))
    }

    /// Whether unfinished operations could raise this percentile of the latency called `latency`.
    pub fn is_lower_bound(&self, latency: &str, percentile: Percentile) -> bool {
        match &self.lower_bounds {
            Some(bounds) => bounds.contains(&name(latency, percentile)),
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
        assert_eq!(rank(1..=60, 61..=100), (50.0, "wait.p90 wait.p95 wait.p99 wait.max".into()));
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
            let p95_us = ranked(&set, kind, &mut bounds).unwrap().p95.unwrap();
            bounds.retain(|name| name.ends_with("p95"));
            assert!((p95_us - 95_000.0).abs() < 100.0, "{p95_us}");
            assert_eq!(bounds, expected);
        }
    }

    #[test]
    fn a_percentile_that_unfinished_operations_could_raise_is_a_lower_bound() {
        assert_eq!(
            rank(1..=60, 21..=60),
            (35.0, "wait.p50 wait.p90 wait.p95 wait.p99 wait.max".into())
        );
    }
}
