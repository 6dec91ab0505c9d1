//! Violation A8 (see `docs/correctness.md`) for documents: a write based on a stale revision
//! overwrote a newer one.

use history::books::Document;
use history::event::OpId;
use history::verdict::{Finding, ViolationKind};
use text::message::{Message, message};

use crate::analysis::checker::{Checker, History};
use crate::analysis::evidence;
use crate::analysis::tally::{Tally, named};
use crate::workload::reading::{LostRevision, lost_revisions};

/// Checks that each revision of a document was based on the previous one.
///
/// Operations that died, were cancelled or got no reply are excused. The opportunities for a
/// violation are revisions.
pub(crate) struct Revisions;

impl Checker for Revisions {
    fn kind(&self) -> ViolationKind {
        ViolationKind::LostUpdate
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        let Some(documents) = &history.aftermath.documents else {
            return tally.undecided(history, &message!("unknown-resource-unreadable"));
        };

        for document in documents {
            tally.add_opportunities(document.revisions.len() as u64);
            for lost in &*lost_revisions(document, history) {
                tally.violation(1, || {
                    let ops = lost.before.map(|before| before.op).into_iter();
                    let ops: Vec<OpId> = ops.chain([lost.revision.op]).collect();
                    (describe(document, lost), evidence::of(history, &ops))
                });
            }

            let logged = document.revisions.iter().map(|revision| revision.op).collect();
            evidence::count_lost_writes(history, document.key, &logged, &mut tally);
        }
        tally.conclude(history, &message!("unknown-no-write"))
    }
}

fn describe(document: &Document, LostRevision { revision, before }: &LostRevision) -> Message {
    let current = before.map_or(0, |before| before.seen + 1);
    let name = &document.name;
    let what = named(revision.op);
    let count_read = revision.seen;
    match before {
        Some(before) => message!(
            "revision-of-other-overwritten",
            what_name = name,
            what,
            count_read,
            count = current,
            what2 = named(before.op)
        ),
        None => {
            message!("revision-overwritten", what_name = name, what, count_read, count = current)
        }
    }
}
