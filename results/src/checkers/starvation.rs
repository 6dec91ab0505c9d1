//! A14: passed over too often.

use crate::analysis::by_key::by_key;
use crate::analysis::checker::{Checker, History, Wait};
use crate::analysis::hindrance::hindered;
use crate::analysis::tally::{Millis, Named, Tally, called, granted};
use crate::history::event::{Event, Nanos, OpId};
use crate::history::hold::Hold;
use crate::history::verdict::{Finding, ViolationKind};

/// No waiter counts as passed over too often before so many later arrivals were served first.
const BYPASSES_MIN: u64 = 100;
/// Nor before so many per worker.
const BYPASSES_PER_WORKER: u64 = 10;
/// Nor before it has waited so long: a thread of a busy machine may be that late to send its request, and the lock cannot know.
const WAITED_MIN: Nanos = 250_000_000;
/// A key is judged only with so many grants per worker.
const GRANTS_PER_WORKER: u64 = 20;

/// Counts, for each operation that waited, the grants of the key that went to operations which had called acquire
/// later. More than `max(100, 10 x workers)` in more than a quarter of a second is starvation. *Exposures* are the waits of keys with at least
/// `20 x workers` grants; other keys are not judged. Who was kept from its business by a fault was not passed over.
pub(crate) struct Starvation;

/// A wait during which many grants went to others.
struct Suspect {
    op: OpId,
    from: Nanos,
    to: Nanos,
    /// How many grants of the key came before its wait was over.
    grants: usize,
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
        for (holds, waits) in by_key(&history.holds, &history.waits) {
            if (holds.len() as u64) < GRANTS_PER_WORKER * workers {
                continue;
            }
            tally.expose((holds.len() + waits.len()) as u64);
            let mut suspects = suspects(holds, waits, limit);
            let margin = history.clocks.widest;
            for suspect in suspects.iter_mut().filter(|_| margin > 0) {
                suspect.grants =
                    holds.partition_point(|hold| hold.start.saturating_add(margin) < suspect.to);
            }
            count_bypasses(holds, &mut suspects, margin);
            suspects.retain(|Suspect { op, from, to, bypasses, .. }| {
                *bypasses > limit
                    && to - from > WAITED_MIN + margin
                    && !hindered(&history.injections, *op, *from, *to)
            });
            suspects.sort_by_key(|suspect| (suspect.from, suspect.op));
            for suspect in &suspects {
                tally.breach_at(suspect.from, || tell(holds, suspect));
            }
        }
        tally.conclude_if_tried(
            history,
            &format!("no key was acquired {} times: measure longer", GRANTS_PER_WORKER * workers),
        )
    }
}

/// The waits during which more than `limit` grants came: only they can have been passed over so often.
fn suspects(holds: &[Hold], waits: &[Wait], limit: u64) -> Vec<Suspect> {
    let limit = usize::try_from(limit).unwrap_or(usize::MAX);
    let mut suspects = Vec::new();
    for (grants, hold) in holds.iter().enumerate().skip(limit.saturating_add(1)) {
        let from = hold.wait_start();
        if holds[grants - limit - 1].start > from {
            suspects.push(Suspect { op: hold.op, from, to: hold.start, grants, bypasses: 0 });
        }
    }
    for wait in waits {
        let before = holds.partition_point(|hold| hold.start <= wait.from);
        let grants = holds.partition_point(|hold| hold.start < wait.to);
        if grants.saturating_sub(before) > limit {
            let (op, from, to) = (wait.op, wait.from, wait.to);
            suspects.push(Suspect { op, from, to, grants, bypasses: 0 });
        }
    }
    suspects
}

/// Counts for each suspect the grants before its own that went to later arrivals, in O((n + s) log n).
fn count_bypasses(holds: &[Hold], suspects: &mut [Suspect], margin: Nanos) {
    if suspects.is_empty() {
        return;
    }
    let mut latest_first: Vec<usize> = (0..holds.len()).collect();
    latest_first.sort_by_key(|&place| std::cmp::Reverse(holds[place].wait_start()));
    suspects.sort_by_key(|suspect| std::cmp::Reverse(suspect.from));
    let mut counts = Counts(vec![0; holds.len() + 1]);
    let mut arrivals = latest_first.into_iter().peekable();
    for suspect in suspects {
        while let Some(place) = arrivals
            .next_if(|&place| holds[place].wait_start() > suspect.from.saturating_add(margin))
        {
            counts.add(place);
        }
        suspect.bypasses = counts.before(suspect.grants);
    }
}

/// How many of the places before a place are marked, after P. Fenwick (1994).
struct Counts(Vec<u64>);

impl Counts {
    fn add(&mut self, place: usize) {
        let mut node = place + 1;
        while node < self.0.len() {
            self.0[node] += 1;
            node += node & node.wrapping_neg();
        }
    }

    fn before(&self, place: usize) -> u64 {
        let (mut node, mut sum) = (place, 0);
        while node > 0 {
            sum += self.0[node];
            node -= node & node.wrapping_neg();
        }
        sum
    }
}

fn tell(holds: &[Hold], suspect: &Suspect) -> (String, Vec<Event>) {
    let what = format!(
        "{} waited {} for key {} while {} later operations were served",
        Named(suspect.op),
        Millis(suspect.to - suspect.from),
        holds[0].key,
        suspect.bypasses
    );
    let mut evidence = vec![called(suspect.op, holds[0].key, suspect.from)];
    evidence.push(granted(&holds[suspect.grants - 1]));
    evidence.extend(holds.get(suspect.grants).filter(|hold| hold.op == suspect.op).map(granted));
    (what, evidence)
}
