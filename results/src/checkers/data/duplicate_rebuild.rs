//! Violation A9 (see `docs/correctness.md`): a cached value was rebuilt more than once.

use history::books::{CacheEntry, Rebuild};
use history::event::{Event, OpId};
use history::verdict::{Finding, ViolationKind};
use text::message::{Message, message};

use crate::analysis::checker::{Checker, History};
use crate::analysis::tally::{Tally, ended, granted, named};
use crate::checkers::application::findings;
use crate::workload::rebuilds::{Kind, duplicates};

/// Counts duplicate rebuilds of a cached value: those after the first for the same epoch (version
/// of the value). Rebuilds are ordered by the sequence numbers of the resource store, the Redis
/// server that holds the cache.
///
/// A duplicate is *concurrent* if it began while another rebuild was in progress, and *serial* if
/// it began after another had been written.
///
/// A rebuild is legitimate if every earlier one ended without a value or has no known end. Either
/// can happen when a client gives up, dies or is disconnected. A rebuild by a client that died, was
/// cancelled or got no reply is never evidence of a violation.
///
/// The checker also counts opportunities for a violation: rebuilds of epochs for which more than
/// one reader had a cache miss. Without any, the check cannot pass.
pub(crate) struct DuplicateRebuild;

impl Checker for DuplicateRebuild {
    fn kind(&self) -> ViolationKind {
        ViolationKind::DuplicateRebuild
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        if let Some(trial) = history.http_trial.as_deref()
            && let Some(cache) = trial.record.cache()
        {
            return findings::duplicate_rebuild(tally, history, trial, cache);
        }
        let Some(entries) = &history.aftermath.cache else {
            return tally.undecided(history, &message!("unknown-resource-unreadable"));
        };

        for entry in entries {
            let wanted = entry.rebuilds.iter().filter(|rebuild| rebuild.missed > 1);
            tally.add_opportunities(wanted.count() as u64);
            for duplicate in duplicates(entry, history) {
                if duplicate.kind != Kind::Excused {
                    tally.violation(1, || {
                        let what =
                            describe(entry, (duplicate.first, duplicate.again), duplicate.kind);
                        (what, evidence(history, [duplicate.first.op, duplicate.again.op]))
                    });
                }
            }
        }
        tally.conclude(history, &message!("unknown-no-shared-miss"))
    }
}

fn describe(entry: &CacheEntry, (first, again): (&Rebuild, &Rebuild), kind: Kind) -> Message {
    let name = &entry.name;
    let count = again.epoch;
    let what = named(again.op);
    let what2 = named(first.op);
    match kind {
        Kind::Concurrent => message!("rebuilt-concurrently", what_name = name, what, count, what2),
        _ => message!("rebuilt-again", what_name = name, what, count, what2),
    }
}

fn evidence(history: &History, ops: [OpId; 2]) -> Vec<Event> {
    let holds = history.holds().iter().filter(|hold| ops.contains(&hold.op));
    holds.flat_map(|hold| [granted(hold), ended(hold)]).collect()
}
