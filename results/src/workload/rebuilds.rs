//! Finds and classifies duplicate rebuilds: those after the first for the same epoch (version) of a
//! cache entry.

use std::collections::BTreeMap;

use history::books::{CacheEntry, Rebuild};
use text::order::Order;

use crate::analysis::checker::History;

/// How a rebuild relates to the earlier rebuilds of the same epoch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    /// An earlier rebuild was definitely still in progress.
    Concurrent,
    /// An earlier rebuild had already written its value.
    Serial,
    /// The earlier rebuilds ended without a value, or their outcome or end time is unknown. Not a
    /// violation.
    Excused,
}

/// A duplicate rebuild, `again`, and an earlier one of the same epoch, `first`.
pub(crate) struct Duplicate<'a> {
    pub(crate) kind: Kind,
    pub(crate) first: &'a Rebuild,
    pub(crate) again: &'a Rebuild,
}

/// Returns every rebuild of `entry` after the first of its epoch, in order.
///
/// The write of an interrupted client (one that died, was cancelled or got no reply) can arrive
/// arbitrarily late, so it is never evidence of a violation. If it rolled the value back, the later
/// epochs are legitimately rebuilt again.
pub(crate) fn duplicates<'a>(entry: &'a CacheEntry, history: &History) -> Vec<Duplicate<'a>> {
    let late = |rebuild: &Rebuild| history.interrupted(rebuild.op);
    let rollbacks = entry.rebuilds.iter().filter(|rebuild| rebuild.overwrote && late(rebuild));
    let rollbacks: Vec<u64> = rollbacks.filter_map(|rebuild| rebuild.ended).collect();

    let mut by_epoch: BTreeMap<u64, Vec<&Rebuild>> = BTreeMap::new();
    for rebuild in &entry.rebuilds {
        by_epoch.entry(rebuild.epoch).or_default().push(rebuild);
    }

    let mut duplicates = Vec::new();
    for rebuilds in by_epoch.values_mut() {
        rebuilds.order_by_key(|rebuild| rebuild.began);
        for (index, again) in rebuilds.iter().copied().enumerate().skip(1) {
            let before = rebuilds[..index].iter().copied();
            let certain = before.filter(|earlier| !late(earlier) && !late(again));
            let in_progress = certain
                .clone()
                .find(|earlier| earlier.ended.is_some_and(|ended| ended > again.began));
            let not_rolled_back =
                |from| !rollbacks.iter().any(|at| (from..again.began).contains(at));
            let written = certain
                .clone()
                .find(|earlier| earlier.written && earlier.ended.is_some_and(not_rolled_back));

            let (kind, first) = match (in_progress, written) {
                (Some(first), _) => (Kind::Concurrent, first),
                (None, Some(first)) => (Kind::Serial, first),
                (None, None) => (Kind::Excused, rebuilds[0]),
            };
            duplicates.push(Duplicate { kind, first, again });
        }
    }
    duplicates
}

#[cfg(test)]
mod tests {
    use history::event::OpId;

    use super::*;

    /// Each operation's id is the sequence number at which it began. Operation 9 was interrupted.
    fn kinds(rebuilds: &[(u64, u64, Option<u64>, bool)]) -> Vec<Kind> {
        let rebuild = |&(epoch, began, ended, written)| Rebuild {
            op: OpId(began),
            epoch,
            began,
            ended,
            written,
            overwrote: began == 9,
            missed: 2,
        };
        let history = History { cut_short: vec![OpId(9)], ..History::default() };
        let entry = CacheEntry {
            name: "entry 0".to_owned(),
            key: 0,
            rebuilds: rebuilds.iter().map(rebuild).collect(),
        };
        duplicates(&entry, &history).iter().map(|duplicate| duplicate.kind).collect()
    }

    #[test]
    fn one_rebuild_per_epoch_is_no_duplicate() {
        assert_eq!(kinds(&[(0, 1, Some(2), true), (1, 3, Some(4), true), (2, 5, None, false)]), []);
    }

    #[test]
    fn duplicates_are_classified_as_concurrent_or_serial() {
        let first = (0, 1, Some(4), true);
        let again = (0, 3, Some(6), true);
        assert_eq!(kinds(&[first, again]), [Kind::Concurrent]);
        assert_eq!(kinds(&[(0, 1, Some(2), true), again]), [Kind::Serial]);
    }

    #[test]
    fn a_rebuild_after_one_without_a_value_is_excused() {
        let again = (0, 3, Some(6), true);
        assert_eq!(kinds(&[(0, 1, Some(2), false), again]), [Kind::Excused], "it gave up");
        assert_eq!(kinds(&[(0, 1, None, false), again]), [Kind::Excused], "it died");
        // The first rebuild was abandoned only after the second had begun.
        assert_eq!(kinds(&[(0, 1, Some(4), false), again]), [Kind::Concurrent]);
    }

    #[test]
    fn late_write_of_an_interrupted_rebuild_is_excused() {
        let late = (0, 9, Some(14), true);
        assert_eq!(kinds(&[late, (0, 12, Some(16), true)]), [Kind::Excused], "it had left");
        let again = |began| [(1, 10, Some(12), true), late, (1, began, Some(20), true)];
        assert_eq!(kinds(&again(15)), [Kind::Excused], "the value was set back");
        assert_eq!(kinds(&again(13)), [Kind::Serial], "not yet");
    }
}
