//! Permits: how many were out at the same time, and how many are there in the end.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::collections::HashSet;
use std::ops::RangeInclusive;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::analysis::across;
use crate::analysis::by_key::by_key;
use crate::analysis::checker::{History, Wait};
use crate::history::event::{Nanos, OpId};
use crate::history::hold::{Hold, NO_RELEASE};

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
    /// One for all of `parts`; `None` without any.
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

/// What became of the permits; `None` for a workload that wants none.
pub(crate) fn permits(history: &History) -> Option<Permits> {
    let pools = history.aftermath.permits.as_ref()?;
    let mut most = 0;
    for (holds, _) in by_key(&history.holds, &history.waits) {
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

/// Those who hold a permit, by when they certainly do no longer.
pub(crate) type Inside<'a> = BinaryHeap<Reverse<Ending<'a>>>;

/// A hold, in the order of the ends.
#[derive(Clone, Copy)]
pub(crate) struct Ending<'a>(pub(crate) &'a Hold);

impl Ending<'_> {
    fn place(self) -> (Nanos, u64) {
        (self.0.end(), self.0.op.0)
    }
}

impl PartialEq for Ending<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.place() == other.place()
    }
}

impl Eq for Ending<'_> {}

impl PartialOrd for Ending<'_> {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Ending<'_> {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        self.place().cmp(&other.place())
    }
}

/// Goes through the definite holds of one key, in order of their start, and hands each to `see` together with all that
/// lasted for more than `epsilon` beside it from then on, itself among them. Shorter holds prove nothing.
///
/// The most that were out at one time were so when one of them began: so nothing is missed in between.
pub(crate) fn sweep<'a>(
    holds: &'a [Hold],
    epsilon: Nanos,
    mut see: impl FnMut(&'a Hold, &Inside<'a>),
) {
    let mut inside = Inside::new();
    for hold in holds.iter().filter(|hold| hold.end() - hold.start > epsilon) {
        let over = |Reverse(other): &Reverse<Ending<'_>>| {
            other.0.end() <= hold.start.saturating_add(epsilon)
        };
        while inside.peek().is_some_and(over) {
            inside.pop();
        }
        inside.push(Reverse(Ending(hold)));
        see(hold, &inside);
    }
}

/// Those who are at a resource, by the step in which they go.
pub(crate) type Visitors = BinaryHeap<Reverse<(u32, OpId)>>;

/// Goes through the visits under `holds`, in the order of the witness's steps, and hands each to `see` together with those
/// who were there already. One that never came to its end counts for nobody.
pub(crate) fn visit<'a>(holds: &'a [Hold], mut see: impl FnMut(&'a Hold, &Visitors)) {
    let mut visits: Vec<&Hold> =
        holds.iter().filter(|hold| hold.entered != 0 && hold.wrote > hold.entered).collect();
    visits.sort_unstable_by_key(|visit| visit.entered);
    let mut others = Visitors::new();
    for visit in visits {
        while others.peek().is_some_and(|Reverse((gone, _))| *gone < visit.entered) {
            others.pop();
        }
        see(visit, &others);
        others.push(Reverse((visit.wrote, visit.op)));
    }
}

/// How many holds were granted while more operations wanted or had a permit than there are: the chances to give out one too
/// many. `None` if there seem to be some, and none can be ordered across hosts.
pub(crate) fn scarce(history: &History, limit: u32) -> Option<u64> {
    let (clocks, limit) = (&history.clocks, limit as usize);
    let (mut estimated, mut resolved) = (0, 0);
    for (holds, waits) in by_key(&history.holds, &history.waits) {
        let (rivals, certain) = (
            rivals(holds, waits, 0),
            (clocks.widest > 0).then(|| rivals(holds, waits, clocks.widest)),
        );
        // Where sequence numbers show every permit in use, they would also show one more.
        let mut last = HashSet::new();
        across::concurrent(history, holds, |hold, others| {
            last.extend((others.len() + 1 >= limit).then_some(hold.op));
        });
        for hold in holds.iter().filter(|hold| rivals(hold) >= limit) {
            estimated += 1;
            resolved += u64::from(certain.as_ref().is_none_or(|rivals| {
                history.is_exposed(hold) && (rivals(hold) >= limit || last.contains(&hold.op))
            }));
        }
    }
    (resolved > 0 || estimated == 0).then_some(resolved)
}

/// Counts the others that wanted or had a permit from `margin` before the start of a hold until `margin` after it.
fn rivals(holds: &[Hold], waits: &[Wait], margin: Nanos) -> impl Fn(&Hold) -> usize {
    let certain =
        move |from: Nanos, to: Nanos| from.saturating_add(margin)..=to.saturating_sub(margin);
    let of = move |hold: &Hold| certain(hold.wait_start(), hold.last_seen());
    let all = holds.iter().map(of).chain(waits.iter().map(|wait| certain(wait.from, wait.to)));
    let (mut begun, mut over): (Vec<_>, Vec<_>) =
        all.filter(|it| !it.is_empty()).map(RangeInclusive::into_inner).unzip();
    begun.sort_unstable();
    over.sort_unstable();
    move |hold| {
        begun.partition_point(|from| *from <= hold.start)
            - over.partition_point(|to| *to < hold.start)
            - usize::from(of(hold).contains(&hold.start))
    }
}

/// How many permits of one key may be gone through no fault of the lock: whoever died, was cancelled or got no answer may
/// have one still.
pub(crate) fn excused(history: &History, key: u32) -> u64 {
    let holds = history.holds.iter().filter(|hold| hold.key == key);
    let kept = holds.filter(|hold| hold.release == NO_RELEASE || history.interrupted(hold.op));
    let perhaps = history.waits.iter().filter(|wait| wait.key == key && wait.perhaps);
    (kept.count() + perhaps.count()) as u64
}
