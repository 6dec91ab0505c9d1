//! A8 in a document: a revision undid another, because it was made from an older one.

use std::collections::HashSet;

use crate::analysis::checker::{Checker, History};
use crate::analysis::evidence;
use crate::analysis::tally::{Named, Tally};
use crate::history::books::Document;
use crate::history::event::OpId;
use crate::history::verdict::{Finding, ViolationKind};
use crate::workload::reading::{Undone, undone};

/// Follows each document from revision to revision: each must be made from the one before.
///
/// What operations did that died, were cancelled or never got an answer is held against nobody. *Exposures* are revisions.
pub(crate) struct Revisions;

impl Checker for Revisions {
    fn kind(&self) -> ViolationKind {
        ViolationKind::LostUpdate
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        let Some(documents) = &history.aftermath.documents else {
            return tally.undecided(history, "the protected resource could not be read");
        };
        for document in documents {
            tally.expose(document.revisions.len() as u64);
            for undone in undone(document, history) {
                tally.breach(1, || {
                    let ops = undone.before.map(|before| before.op).into_iter();
                    let ops: Vec<OpId> = ops.chain([undone.revision.op]).collect();
                    (tell(document, &undone), evidence::of(history, &ops))
                });
            }
            let booked: HashSet<OpId> = document.revisions.iter().map(|one| one.op).collect();
            evidence::forgotten(history, document.key, &booked, &mut tally);
        }
        tally.conclude(history, "nothing was written")
    }
}

fn tell(document: &Document, Undone { revision, before }: &Undone) -> String {
    let current = before.map_or(0, |before| before.seen + 1);
    let by = before.map(|before| format!(" by {}", Named(before.op))).unwrap_or_default();
    format!(
        "{} was overwritten by {} based on revision {}, although it was already at revision {current}{by}",
        document.name,
        Named(revision.op),
        revision.seen
    )
}
