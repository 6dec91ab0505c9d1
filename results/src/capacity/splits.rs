//! The remedy for a captured lock: to split the hottest keys of each family that limits the service.

use history::arrivals::service::{Family, HOTTEST_MAX};
use serde_json::{Value, json};

use crate::capacity::demand::segment_counts;
use crate::capacity::scope::round;
use crate::run::capacity::{FamilyLimit, Split};
use crate::run::cell::CellHead;

/// The option of the workload that has the segments.
const OPTION: &str = "families";
/// More segments of one key are no advice.
const SEGMENTS_MAX: u32 = 100;

/// The capture that a cell replays, if any.
#[derive(Clone, Copy)]
pub(super) struct Service<'a> {
    pub(super) head: &'a CellHead,
    /// The limits of its families, if it has several.
    pub(super) limits: &'a [FamilyLimit],
}

impl Service<'_> {
    pub(super) fn is_captured(self) -> bool {
        !self.head.families().is_empty()
    }

    /// The splits for `relief` times the load; `None` if the cell has no capture, or too many keys are hot.
    pub(super) fn splits(self, relief: f64) -> Option<Vec<Split>> {
        let families = self.head.families();
        if let [only] = families {
            return Some(vec![self.split(only, relief)?]);
        }

        // A family with room to spare needs that much less.
        let tightest = self.limits.first()?.factor;
        let needs = self.limits.iter().map(|limit| (limit, relief * tightest / limit.factor));
        let splits = needs.filter(|(limit, relief)| !limit.at_least && *relief > 1.0).map(
            |(limit, relief)| {
                self.split(families.iter().find(|it| it.name == limit.family)?, relief)
            },
        );
        splits.collect::<Option<Vec<_>>>().filter(|all| !all.is_empty())
    }

    fn split(self, family: &Family, relief: f64) -> Option<Split> {
        let uses = family.hottest.iter().map(|(_, uses)| f64::from(*uses));
        let keys: Vec<_> =
            uses.zip(0..).map(|(uses, rank)| (uses, self.stated(&family.name, rank))).collect();
        let mut segments = segment_counts(&keys, relief)?;
        while segments.pop_if(|count| *count == 1).is_some() {}

        let is_possible =
            segments.len() < HOTTEST_MAX && segments.iter().all(|it| *it <= SEGMENTS_MAX);
        is_possible.then(|| Split {
            family: family.name.clone(),
            segments,
            hold_share: round(relief.recip()),
        })
    }

    /// The segments that the scenario gives to the key with this `rank` in a `family`.
    fn stated(self, family: &str, rank: usize) -> f64 {
        self.head.options.workload[OPTION][family]["segments"][rank].as_f64().unwrap_or(1.0)
    }

    /// The keys that `splits` add to those of the scenario.
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "it is a count")]
    pub(super) fn added_keys(self, splits: &[Split]) -> u32 {
        let added = splits.iter().flat_map(|Split { family, segments, .. }| {
            segments
                .iter()
                .zip(0..)
                .map(|(count, rank)| f64::from(*count) - self.stated(family, rank))
        });
        added.sum::<f64>() as u32
    }

    /// The option of the workload that has `splits`, if there are any.
    pub(super) fn option(self, splits: &[Split]) -> Option<(String, Value)> {
        let mut families = self.head.options.workload[OPTION].clone();
        for Split { family, segments, .. } in splits {
            families[family]["segments"] = json!(segments);
        }
        (!splits.is_empty()).then(|| (OPTION.to_owned(), families))
    }
}
