//! Semaphore results: the peak number of permits in use, and how many remain at the end.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::ops::RangeInclusive;

use history::event::{Nanos, OpId};
use history::hold::{Hold, NO_RELEASE};
use history::paging::array::Paged;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::analysis::across;
use crate::analysis::by_key::by_key;
use crate::analysis::checker::{History, Wait};

/// Semaphore permit results.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Permits {
    /// Permits per key.
    pub limit: u64,
    /// Peak concurrent clients at one resource, as recorded by the resource store.
    pub most: u64,
    /// Permits missing after all operations ended, summed over keys and trials; `null` if they could not be counted.
    pub lost: Option<u64>,
    /// Surplus permits after all operations ended, summed in the same way.
    pub surplus: Option<u64>,
}

impl Permits {
    /// Merges `parts`; `None` if there are none.
    pub(crate) fn sum(parts: impl Iterator<Item = Self>) -> Option<Self> {
        let add = |one: Option<u64>, other: Option<u64>| Some(one?.saturating_add(other?));
        parts.reduce(|sum, part| Self {
            limit: sum.limit.max(part.limit),
            most: sum.most.max(part.most),
            lost: add(sum.lost, part.lost),
            surplus: add(sum.surplus, part.surplus),
        })
    }
}

/// The semaphore results of one trial; `None` if the workload uses no permits.
pub(crate) fn permits(history: &History) -> Option<Permits> {
    let pools = history.aftermath.permits.as_ref()?;
    let mut most = 0;
    for (holds, _) in by_key(history.holds(), history.waits()) {
        visit(holds, |_, others| most = most.max(others.len() as u64 + 1));
    }

    let sum = Permits::sum(pools.iter().map(|pool| {
        let limit = u64::from(pool.limit);
        Permits {
            limit,
            most,
            lost: pool.free.map(|free| limit.saturating_sub(free)),
            surplus: pool.free.map(|free| free.saturating_sub(limit)),
        }
    }));
    Some(sum.unwrap_or_default())
}

/// The current permit holders, with the hold that ends first on top.
pub(crate) type ActiveHolds<'a> = BinaryHeap<Reverse<HoldByEnd<'a>>>;

/// A hold, ordered by its end.
#[derive(Clone, Copy)]
pub(crate) struct HoldByEnd<'a> {
    pub(crate) hold: &'a Hold,
}

impl HoldByEnd<'_> {
    fn sort_key(self) -> (Nanos, u64) {
        (self.hold.end(), self.hold.op.0)
    }
}

impl PartialEq for HoldByEnd<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.sort_key() == other.sort_key()
    }
}

impl Eq for HoldByEnd<'_> {}

impl PartialOrd for HoldByEnd<'_> {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for HoldByEnd<'_> {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        self.sort_key().cmp(&other.sort_key())
    }
}

/// Sweeps over the holds of one key in start order. Calls `see` with each hold and all holds that
/// last more than `epsilon` past its start, including itself. `epsilon` is the clock error, so
/// holds no longer than that prove nothing and are skipped.
///
/// Concurrency can only peak at the start of a hold, so no maximum is missed.
pub(crate) fn sweep<'a>(
    holds: &'a [Hold],
    epsilon: Nanos,
    mut see: impl FnMut(&'a Hold, &ActiveHolds<'a>),
) {
    let mut active = ActiveHolds::new();
    for hold in holds.iter().filter(|hold| hold.end() - hold.start > epsilon) {
        let has_ended = |Reverse(other): &Reverse<HoldByEnd<'_>>| {
            other.hold.end() <= hold.start.saturating_add(epsilon)
        };
        while active.peek().is_some_and(has_ended) {
            active.pop();
        }
        active.push(Reverse(HoldByEnd { hold }));
        see(hold, &active);
    }
}

/// The operations inside a resource, with the earliest exit sequence number on top.
pub(crate) type Occupants = BinaryHeap<Reverse<(u32, OpId)>>;

/// Sweeps over the resource accesses of `holds` in the resource store's sequence order. Calls `see`
/// with each one and the operations already inside. Accesses that never finished are ignored.
pub(crate) fn visit<'a>(holds: &'a [Hold], mut see: impl FnMut(&'a Hold, &Occupants)) {
    let visits: Paged<&Hold> =
        holds.iter().filter(|hold| hold.entered != 0 && hold.wrote > hold.entered).collect();

    let mut others = Occupants::new();
    for &visit in &*visits.sorted_by_key(|visit| visit.entered) {
        while others.peek().is_some_and(|Reverse((gone, _))| *gone < visit.entered) {
            others.pop();
        }
        see(visit, &others);
        others.push(Reverse((visit.wrote, visit.op)));
    }
}

/// Counts the opportunities to over-issue a permit: acquisitions made while more operations wanted
/// or held a permit than `limit`. `None` if the timestamps suggest such acquisitions, but the clock
/// error between hosts is too large to confirm any.
pub(crate) fn over_issue_opportunities(history: &History, limit: u32) -> Option<u64> {
    let clocks = &history.clocks;
    let limit = limit as usize;
    let mut estimated = 0;
    let mut resolved = 0;
    for (holds, waits) in by_key(history.holds(), history.waits()) {
        let certain_rivals = (clocks.widest > 0).then(|| rivals(holds, waits, clocks.widest));
        let estimated_rivals = rivals(holds, waits, 0);

        // If the resource store's sequence numbers show every permit in use, they could also have
        // shown one holder too many. Such an acquisition is an opportunity whatever the clock
        // error.
        let mut took_last_permit = Paged::default();
        across::concurrent(history, holds, |hold, others| {
            if others.len() + 1 >= limit {
                took_last_permit.push((hold.start, hold.op));
            }
        });
        let took_last_permit = took_last_permit.sorted_by_key(|start_and_op| *start_and_op);

        for hold in holds.iter().filter(|hold| estimated_rivals(hold) >= limit) {
            estimated += 1;
            let is_certain = certain_rivals.as_ref().is_none_or(|rivals| {
                history.is_opportunity(hold)
                    && (rivals(hold) >= limit
                        || took_last_permit.binary_search(&(hold.start, hold.op)).is_ok())
            });
            if is_certain {
                resolved += 1;
            }
        }
    }

    (resolved > 0 || estimated == 0).then_some(resolved)
}

/// Returns a function that counts the other operations that wanted or held a permit from `margin`
/// before the start of a hold until `margin` after it.
fn rivals(holds: &[Hold], waits: &[Wait], margin: Nanos) -> impl Fn(&Hold) -> usize {
    let certain =
        move |from: Nanos, to: Nanos| from.saturating_add(margin)..=to.saturating_sub(margin);
    let interval_of = move |hold: &Hold| certain(hold.wait_start(), hold.last_seen());
    let intervals =
        holds.iter().map(interval_of).chain(waits.iter().map(|wait| certain(wait.from, wait.to)));

    let (starts, ends): (Paged<_>, Paged<_>) =
        intervals.filter(|it| !it.is_empty()).map(RangeInclusive::into_inner).unzip();
    let starts = starts.sorted_by_key(|at| *at);
    let ends = ends.sorted_by_key(|at| *at);

    move |hold| {
        let begun = starts.partition_point(|from| *from <= hold.start);
        let ended = ends.partition_point(|to| *to < hold.start);
        let itself = usize::from(interval_of(hold).contains(&hold.start));
        begun - ended - itself
    }
}

/// How many permits of `key` may be missing without a defect in the lock. A client that died, was
/// cancelled or got no reply may still hold one.
pub(crate) fn excused(history: &History, key: u32) -> u64 {
    let holds = history.holds().iter().filter(|hold| hold.key == key);
    let kept = holds.filter(|hold| hold.release == NO_RELEASE || history.interrupted(hold.op));
    let perhaps = history.waits().iter().filter(|wait| wait.key == key && wait.perhaps);
    (kept.count() + perhaps.count()) as u64
}
