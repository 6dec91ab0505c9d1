//! Violation A14 (see `docs/correctness.md`): a waiter was overtaken too often.

use history::event::{Event, Nanos, OpId};
use history::hold::Hold;
use history::paging::array::Paged;
use history::verdict::{Finding, ViolationKind};
use text::message::{Message, message};

use crate::analysis::by_key::by_key;
use crate::analysis::checker::{Checker, History, Wait};
use crate::analysis::obstruction::is_obstructed;
use crate::analysis::tally::{Millis, Tally, called, granted, named};

/// A waiter must be overtaken more often than this to count as starved.
const BYPASSES_MIN: u64 = 100;
/// A starved waiter must also be overtaken more than this many times per worker.
const BYPASSES_PER_WORKER: u64 = 10;
/// A starved waiter must also have waited longer than this. On a busy machine a thread can be this
/// late to send its request, which is not the lock's fault.
const WAITED_MIN: Nanos = 250_000_000;
/// A key is checked only if it has at least this many acquisitions per worker.
const GRANTS_PER_WORKER: u64 = 20;

/// Counts, for each wait, the acquisitions of the key by operations that called acquire later. More
/// than `max(100, 10 x workers)` during a wait of over 250 ms is starvation. Waiters obstructed by
/// a fault are excluded.
///
/// The opportunities for a violation are the waits on keys with at least `20 x workers`
/// acquisitions. Other keys are not checked.
pub(crate) struct Starvation;

/// A wait during which other operations acquired the key many times.
#[derive(Clone, Copy)]
struct Suspect {
    op: OpId,
    from: Nanos,
    to: Nanos,
    /// The number of acquisitions of the key before the wait ended.
    grants: usize,
    /// How many of those acquisitions went to operations that called acquire later.
    bypasses: u64,
}

impl Checker for Starvation {
    fn kind(&self) -> ViolationKind {
        ViolationKind::Starvation
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        let workers = u64::from(history.workers.max(1));
        let limit = BYPASSES_MIN.max(BYPASSES_PER_WORKER * workers);

        for (holds, waits) in by_key(history.holds(), history.waits()) {
            if (holds.len() as u64) < GRANTS_PER_WORKER * workers {
                continue;
            }
            tally.add_opportunities((holds.len() + waits.len()) as u64);

            let margin = history.clocks.widest;
            let suspects =
                suspects(holds, waits, limit).filter(|Suspect { op, from, to, .. }| {
                    to - from > WAITED_MIN + margin
                        && !is_obstructed(&history.injections, *op, *from, *to)
                });
            let mut suspects = suspects.collect::<Paged<_>>().sorted_by_key(|it| (it.from, it.op));

            // Across hosts, count only the acquisitions that certainly preceded the end of a wait.
            if margin > 0 {
                for suspect in &mut *suspects {
                    suspect.grants = holds
                        .partition_point(|hold| hold.start.saturating_add(margin) < suspect.to);
                }
            }

            count_bypasses(holds, &mut suspects, margin);
            for suspect in suspects.iter().filter(|it| it.bypasses > limit) {
                tally.violation_at(suspect.from, || describe(holds, suspect));
            }
        }

        tally.conclude_if_tried(
            history,
            &message!("unknown-too-few-acquisitions", count = GRANTS_PER_WORKER * workers),
        )
    }
}

/// The waits that span more than `limit` acquisitions. No other wait can have been overtaken that
/// often.
fn suspects(holds: &[Hold], waits: &[Wait], limit: u64) -> impl Iterator<Item = Suspect> {
    let limit = usize::try_from(limit).unwrap_or(usize::MAX);

    let granted = holds.iter().enumerate().skip(limit.saturating_add(1));
    let granted = granted.filter_map(move |(grants, hold)| {
        let from = hold.wait_start();
        (holds[grants - limit - 1].start > from).then_some(Suspect {
            op: hold.op,
            from,
            to: hold.start,
            grants,
            bypasses: 0,
        })
    });

    granted.chain(waits.iter().filter_map(move |&Wait { op, from, to, .. }| {
        let before = holds.partition_point(|hold| hold.start <= from);
        let grants = holds.partition_point(|hold| hold.start < to);
        (grants.saturating_sub(before) > limit).then_some(Suspect {
            op,
            from,
            to,
            grants,
            bypasses: 0,
        })
    }))
}

/// Counts, for each suspect, the later arrivals that acquired the key before its wait ended, in
/// O((n + s) log n). The suspects must be sorted by the start of their wait.
fn count_bypasses(holds: &[Hold], suspects: &mut [Suspect], margin: Nanos) {
    if suspects.is_empty() {
        return;
    }

    let arrivals: Paged<_> = holds.iter().map(Hold::wait_start).enumerate().collect();
    let arrivals = arrivals.sorted_by_key(|(_, called)| *called);
    let mut latest_first = arrivals.iter().rev().peekable();

    // Going backwards in time, the tree marks the holds that called acquire after the suspect did.
    let mut counts = FenwickTree(std::iter::repeat_n(0, holds.len() + 1).collect());
    for suspect in suspects.iter_mut().rev() {
        while let Some((index, _)) =
            latest_first.next_if(|(_, called)| *called > suspect.from.saturating_add(margin))
        {
            counts.add(*index);
        }
        suspect.bypasses = counts.before(suspect.grants);
    }
}

/// A Fenwick tree that counts the marked indices below a given index.
struct FenwickTree(Paged<u64>);

impl FenwickTree {
    fn add(&mut self, index: usize) {
        let mut node = index + 1;
        while node < self.0.len() {
            self.0[node] += 1;
            node += node.isolate_lowest_one();
        }
    }

    fn before(&self, index: usize) -> u64 {
        let mut node = index;
        let mut sum = 0;
        while node > 0 {
            sum += self.0[node];
            node -= node.isolate_lowest_one();
        }
        sum
    }
}

fn describe(holds: &[Hold], suspect: &Suspect) -> (Message, Vec<Event>) {
    let what = message!(
        "starvation-overtaken",
        what = named(suspect.op),
        time = Millis(suspect.to - suspect.from),
        count_key = holds[0].key,
        count = suspect.bypasses
    );
    let mut evidence = vec![called(suspect.op, holds[0].key, suspect.from)];
    evidence.push(granted(&holds[suspect.grants - 1]));
    evidence.extend(holds.get(suspect.grants).filter(|hold| hold.op == suspect.op).map(granted));
    (what, evidence)
}
