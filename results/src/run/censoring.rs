//! Latency percentiles that account for operations still unfinished when their trial ended.
//!
//! An unfinished operation takes at least the time that had elapsed when the trial ended. A
//! percentile is exact if it is the same whether those operations finished right then or never;
//! otherwise it is a lower bound.

use crate::history::event::Outcome;
use crate::metrics::latency::{LatencyKind, LatencySet, Tag};
use crate::run::CellResult;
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
    let Some(unfinished) = set.get(Tag::unfinished(kind)) else {
        return Some(finished.percentiles());
    };

    // Compare the two extremes: the unfinished operations end at once, or never.
    let mut earliest = finished.clone();
    earliest.merge(unfinished);
    let low = earliest.percentiles();
    let high = finished.with_endless(unfinished.count()).percentiles();
    let inexact = Percentile::ALL.into_iter().filter(|point| low.at(*point) != high.at(*point));
    bounds.extend(inexact.map(|point| name(kind.name(), point)));
    Some(Percentiles { count: finished.count(), ..low })
}

fn name(latency: &str, percentile: Percentile) -> String {
    format!("{latency}.{}", percentile.name())
}

impl CellResult {
    /// Whether unfinished operations could raise this percentile of the latency called `latency`.
    pub(crate) fn is_lower_bound(&self, latency: &str, percentile: Percentile) -> bool {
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
        assert_eq!(rank(1..=60, 61..=100), (50.0, "wait.p90 wait.p99 wait.max".into()));
        assert_eq!(rank(1..=100, 0..0), (50.0, String::new()));
    }

    #[test]
    fn a_percentile_that_unfinished_operations_could_raise_is_a_lower_bound() {
        assert_eq!(rank(1..=60, 21..=60), (35.0, "wait.p50 wait.p90 wait.p99 wait.max".into()));
    }
}
