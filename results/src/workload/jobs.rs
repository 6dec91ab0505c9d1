//! Scheduled job results: which ticks ran once, more than once, or not at all.
//!
//! A tick is one scheduled occurrence of a job. A client is *interrupted* if it died, was cancelled
//! or got no reply.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;

use history::books::{Job, Run};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use text::order::Order;

use crate::analysis::checker::History;

/// Results of all scheduled jobs.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Runs {
    /// Ticks (scheduled occurrences of a job) for which a run took effect.
    pub ticks: u64,
    /// Ticks that were due, and for which no run took effect.
    pub missed: u64,
    /// Runs that took effect beyond the first of their tick.
    pub doubled: u64,
    /// The runs in `doubled` that began before another run of the same tick had ended.
    pub overlapping: u64,
    /// Ticks run by another client after the first was interrupted.
    pub retried: u64,
}

impl Runs {
    /// Sums `parts`; `None` if there are none.
    pub(crate) fn sum(parts: impl Iterator<Item = Self>) -> Option<Self> {
        parts.reduce(|sum, part| Self {
            ticks: sum.ticks.saturating_add(part.ticks),
            missed: sum.missed.saturating_add(part.missed),
            doubled: sum.doubled.saturating_add(part.doubled),
            overlapping: sum.overlapping.saturating_add(part.overlapping),
            retried: sum.retried.saturating_add(part.retried),
        })
    }
}

/// The job results of one trial; `None` if the workload has no scheduled jobs, or if the resource
/// could not be read.
pub(crate) fn runs(history: &History) -> Option<Runs> {
    Runs::sum(Review::all(history).iter().map(|review| Runs {
        ticks: review.ticks,
        missed: review.missed,
        doubled: review.doubled.len() as u64,
        overlapping: review.doubled.iter().filter(|doubled| doubled.overlapping).count() as u64,
        retried: review.retried,
    }))
}

/// The analysis of one job's runs.
#[derive(Default)]
pub(crate) struct Review {
    /// Ticks for which a run took effect.
    pub(crate) ticks: u64,
    missed: u64,
    retried: u64,
    /// Runs beyond the first of their tick.
    pub(crate) doubled: Vec<Doubled>,
}

/// A duplicate run of a tick.
pub(crate) struct Doubled {
    /// An earlier run of the same tick.
    pub(crate) first: Run,
    /// The duplicate.
    pub(crate) again: Run,
    /// Whether both ran at once.
    pub(crate) overlapping: bool,
}

impl Review {
    /// The review of each job, in the order of `Aftermath::jobs`.
    pub(crate) fn all(history: &History) -> Arc<Vec<Self>> {
        let jobs = history.aftermath.jobs.iter().flatten();
        history.derived(|| jobs.map(|job| Self::of(job, history)).collect())
    }

    fn of(job: &Job, history: &History) -> Self {
        let mut by_tick: BTreeMap<u64, Vec<Run>> = BTreeMap::new();
        for run in &job.runs {
            by_tick.entry(run.tick).or_default().push(*run);
        }

        let mut marks: Vec<&Run> = job.runs.iter().filter(|run| run.ended.is_some()).collect();
        marks.order_by_key(|run| run.ended);

        let mut review = Self::default();
        for runs in by_tick.values() {
            review.tick(runs, history, |run| read_rolled_back_marker(run, &marks, history));
        }

        let span = by_tick.first_key_value().zip(by_tick.last_key_value());
        let span = span.map_or(0, |((first, _), (last, _))| (last - first).saturating_add(1));
        review.missed = span.saturating_sub(review.ticks);
        review
    }

    /// Checks the runs of one tick. An interrupted run may have taken effect, but never counts as a
    /// duplicate or as the original of one. A run that overlaps no other is also skipped if it is
    /// `excused`.
    fn tick(&mut self, runs: &[Run], history: &History, excused: impl Fn(&Run) -> bool) {
        let effective: Vec<&Run> = runs.iter().filter(|run| run.ended.is_some()).collect();
        if effective.is_empty() {
            return;
        }
        self.ticks += 1;

        let cut_short = |run: &&Run| history.interrupted(run.op);
        if runs.iter().any(|run| run.ended.is_none() && cut_short(&run)) {
            self.retried += 1;
        }

        let mut seen = HashSet::new();
        let certain: Vec<&Run> =
            effective.into_iter().filter(|run| !cut_short(run) && seen.insert(run.op)).collect();
        for (index, again) in certain.iter().enumerate().skip(1) {
            let together = certain[..index].iter().find(|earlier| overlap(earlier, again));
            if together.is_none() && excused(again) {
                continue;
            }
            let first = **together.unwrap_or(&certain[0]);
            self.doubled.push(Doubled { first, again: **again, overlapping: together.is_some() });
        }
    }
}

/// Whether `again`, which began later, did so before `earlier` had ended.
fn overlap(earlier: &Run, again: &Run) -> bool {
    earlier.ended.is_some_and(|ended| again.begun < ended)
}

/// Whether `run` read a marker that an interrupted client had rolled back.
///
/// Each run writes its tick to a marker when it completes, and clients read the marker to decide
/// whether a tick still has to run. The write of an interrupted client can arrive arbitrarily late
/// and set the marker back to an older tick, so that a completed tick runs again. `marks` are the
/// runs in the order in which they wrote the marker.
fn read_rolled_back_marker(run: &Run, marks: &[&Run], history: &History) -> bool {
    let before = marks.partition_point(|mark| mark.ended.is_some_and(|ended| ended < run.begun));
    let read = before.checked_sub(1).and_then(|index| marks.get(index));
    read.is_some_and(|mark| mark.tick < run.tick && history.interrupted(mark.op))
}
