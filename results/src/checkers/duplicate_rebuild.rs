//! A9: rebuilt more than once.

use crate::analysis::checker::{Checker, History};
use crate::analysis::tally::{Named, Tally, ended, granted};
use crate::history::books::{CacheEntry, Rebuild};
use crate::history::event::{Event, OpId};
use crate::history::verdict::{Finding, ViolationKind};
use crate::workload::rebuilds::{Kind, duplicates};

/// Counts the rebuilds of each cached value and epoch beyond the first: *concurrent* ones, which began while another one
/// was still being made, and *serial* ones, which began after another one had been written. One that began after all
/// before it had ended without a value, or were never heard of again (their caller gave up, died or was cut off), is
/// what a cache has to do, and no breach. What callers did that were cut short is held against nobody. All of it by the order of the witness's sequence numbers.
///
/// *Exposures* are the rebuilds of epochs that more than one reader missed.
pub(crate) struct DuplicateRebuild;

impl Checker for DuplicateRebuild {
    fn kind(&self) -> ViolationKind {
        ViolationKind::DuplicateRebuild
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        let Some(entries) = &history.aftermath.cache else {
            return tally.undecided(history, "the protected resource could not be read");
        };
        for entry in entries {
            let wanted = entry.rebuilds.iter().filter(|rebuild| rebuild.missed > 1);
            tally.expose(wanted.count() as u64);
            for duplicate in duplicates(entry, history) {
                if duplicate.kind != Kind::Excused {
                    tally.breach(1, || {
                        let what = tell(entry, (duplicate.first, duplicate.again), duplicate.kind);
                        (what, evidence(history, [duplicate.first.op, duplicate.again.op]))
                    });
                }
            }
        }
        tally.conclude(history, "no value had cache misses from two readers")
    }
}

fn tell(entry: &CacheEntry, (first, again): (&Rebuild, &Rebuild), kind: Kind) -> String {
    let how = match kind {
        Kind::Concurrent => "while it was still being rebuilt by",
        _ => "although it had been rebuilt by",
    };
    let (name, epoch) = (&entry.name, again.epoch);
    format!("{name}: {} rebuilt epoch {epoch} {how} {}", Named(again.op), Named(first.op))
}

fn evidence(history: &History, ops: [OpId; 2]) -> Vec<Event> {
    let holds = history.holds.iter().filter(|hold| ops.contains(&hold.op));
    holds.flat_map(|hold| [granted(hold), ended(hold)]).collect()
}
