//! Violation A8 (see `docs/correctness.md`): an acknowledged stock decrement was lost.

use std::collections::BTreeMap;

use history::books::Pool;
use history::event::OpId;
use history::hold::Hold;
use history::paging::array::Paged;
use history::verdict::{Finding, ViolationKind};
use text::message::{Message, message};

use crate::analysis::checker::{Checker, EVIDENCE_LIMIT, History};
use crate::analysis::evidence;
use crate::analysis::op_set::OpSet;
use crate::analysis::tally::{Tally, named};
use crate::checkers::application::findings;
use crate::http::balance::Anomaly;
use crate::workload::late_write;

/// Checks the stock of each key in two ways, and reports the larger count: the difference between
/// the counter and the logged decrements, and the acknowledged decrements that are missing from the
/// log.
///
/// A difference is not counted if the late write of a client that died, was cancelled or got no
/// reply could explain it. The opportunities for a violation are distinct decrements.
pub(crate) struct LostUpdate;

impl Checker for LostUpdate {
    fn kind(&self) -> ViolationKind {
        ViolationKind::LostUpdate
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        if history.http_trial.is_some() {
            return findings::check(tally, history, Anomaly::LostUpdate);
        }
        let Some(pools) = &history.aftermath.pools else {
            return tally.undecided(history, &message!("unknown-resource-unreadable"));
        };

        let mut by_key: BTreeMap<u32, Vec<&Pool>> = BTreeMap::new();
        for pool in pools {
            by_key.entry(pool.key).or_default().push(pool);
        }
        for pools in by_key.values() {
            check_pools(history, pools, &mut tally);
        }
        tally.conclude(history, &message!("unknown-no-decrement"))
    }
}

/// Checks the stock pools of one key. A pool is the stock of one round of the sale.
fn check_pools(history: &History, pools: &[&Pool], tally: &mut Tally) {
    let mut messages = Vec::new();
    let miscounted = compare_counters(history, pools, tally, &mut messages);

    let taken: OpSet = pools.iter().flat_map(|pool| &pool.takings).copied().collect();
    let acknowledged = pools.iter().flat_map(|pool| &pool.acknowledged);
    let missing: Paged<OpId> = acknowledged.copied().filter(|op| !taken.contains(*op)).collect();
    if let Some(first) = missing.first() {
        messages.push(message!("decrements-missing", count = missing.len(), what = named(*first)));
    }
    // These decrements are not in the log, so they have not been counted as opportunities yet.
    tally.add_opportunities(missing.len() as u64);

    let count = miscounted.max(missing.len() as u64);
    if count > 0 {
        tally.violation(count, || {
            let shown = if missing.is_empty() {
                evidence::of(history, &collision(history, pools[0].key, &taken))
            } else {
                evidence::of(history, &missing)
            };
            let joined = messages.into_iter().reduce(|what, what2| message!("joined", what, what2));
            (joined.unwrap_or_default(), shown)
        });
    }
}

/// Returns the total difference between the counters of `pools` and their logged decrements, less
/// what late writes explain. Describes the first few such pools in `messages`, and counts the
/// decrements as opportunities.
fn compare_counters(
    history: &History,
    pools: &[&Pool],
    tally: &mut Tally,
    messages: &mut Vec<Message>,
) -> u64 {
    let mut miscounted = 0;
    let mut unnamed = 0;
    for pool in pools {
        let distinct = pool.takings.iter().copied().collect::<OpSet>().len();
        tally.add_opportunities(distinct);

        let counted = pool.initial.saturating_sub(pool.remaining);
        let mut difference = counted.abs_diff(i64::try_from(distinct).unwrap_or(i64::MAX));
        if difference > 0 {
            difference = difference.saturating_sub(late_write::max_lost_decrements(history, pool));
        }
        if difference == 0 {
            continue;
        }

        miscounted += difference;
        if messages.len() == EVIDENCE_LIMIT {
            unnamed += 1;
        } else {
            messages.push(message!(
                "counter-miscounted",
                what_name = pool.name,
                count_initial = pool.initial,
                count_remaining = pool.remaining,
                count = distinct
            ));
        }
    }

    if unnamed > 0
        && let Some(last) = messages.last_mut()
    {
        *last = message!("history-more-problems", what = last, count = unnamed);
    }
    miscounted
}

/// Finds two decrements of which one was written between the read and the write of the other. Empty
/// if there are none.
fn collision(history: &History, key: u32, taken: &OpSet) -> Vec<OpId> {
    if let Some(pair) = history.encounters.same_stock(key) {
        return pair.to_vec();
    }

    let written = evidence::writers(history, |op| taken.contains(op));
    let collide = |pair: &&[&Hold]| pair[1].entered < pair[0].wrote && pair[0].op != pair[1].op;
    written.windows(2).find(collide).map_or_else(Vec::new, |pair| vec![pair[0].op, pair[1].op])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_first_rounds_of_a_long_sale_are_named() {
        let pool = |round: u64| Pool {
            name: format!("round {round}"),
            key: 0,
            initial: 5,
            remaining: 5,
            exhausted: false,
            takings: vec![OpId(round)],
            acknowledged: Vec::new(),
            orders: Vec::new(),
            sold_out_after: None,
        };
        let mut history = History::default();
        history.aftermath.pools = Some((1..=1_000).map(pool).collect());
        let finding = LostUpdate.check(&history);
        let what = &finding.violations[0].what;
        assert_eq!((finding.count, what.matches("round").count()), (1_000, EVIDENCE_LIMIT));
        assert!(what.ends_with("(and 995 more)"), "{what}");
    }
}
