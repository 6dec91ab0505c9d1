//! Results of the read-mostly document workload: rates, wait times, torn reads and lost updates.

use history::books::{Document, Revision};
use history::event::{Nanos, flags};
use history::paging::array::Paged;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::analysis::checker::History;
use crate::analysis::window::Window;
use crate::stats::percentiles::Percentiles;
use crate::workload::late_write::ReadableValues;

/// Document reader and writer results. Rates are means of the trials; counts are sums.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Reading {
    /// Read lock acquisitions per second.
    pub reads_per_second: f64,
    /// Write lock acquisitions per second.
    pub writes_per_second: f64,
    /// Reads during which the document changed.
    pub torn: u64,
    /// Lost updates: writes that were based on a stale revision, and so overwrote a newer one.
    pub overwritten: u64,
    /// Reader wait time, from the acquire call to acquisition or timeout.
    pub reader_wait_us: Option<Percentiles>,
    /// Writer wait time, measured in the same way.
    pub writer_wait_us: Option<Percentiles>,
}

impl Reading {
    /// Merges `parts`, one per trial; `None` if there are none. The caller fills in the wait times.
    pub(crate) fn sum(parts: impl Iterator<Item = Self> + Clone) -> Option<Self> {
        let trials = parts.clone().count() as f64;
        let sum = parts.reduce(|sum, part| Self {
            reads_per_second: sum.reads_per_second + part.reads_per_second,
            writes_per_second: sum.writes_per_second + part.writes_per_second,
            torn: sum.torn.saturating_add(part.torn),
            overwritten: sum.overwritten.saturating_add(part.overwritten),
            ..sum
        })?;
        Some(Self {
            reads_per_second: sum.reads_per_second / trials,
            writes_per_second: sum.writes_per_second / trials,
            ..sum
        })
    }
}

/// Wait times of readers and writers, whether or not they acquired the lock.
#[derive(Debug, Default)]
pub(crate) struct Waits {
    pub(crate) readers: Paged<Nanos>,
    pub(crate) writers: Paged<Nanos>,
}

impl Waits {
    fn note(&mut self, operation_flags: u16, wait: Nanos) {
        if operation_flags & flags::READER != 0 {
            self.readers.push(wait);
        } else {
            self.writers.push(wait);
        }
    }
}

/// Reader and writer results within `window`; `None` if the workload has no documents, or if they
/// could not be read.
pub(crate) fn reading(history: &History, window: Window<'_>) -> Option<(Reading, Waits)> {
    let documents = history.aftermath.documents.as_ref()?;
    let granted = || history.holds().iter().filter(|hold| window.holds(hold.start));
    let rate = |reads: bool| {
        let count = granted().filter(|hold| hold.has(flags::READER) == reads).count();
        count as f64 / window.seconds()
    };

    let mut waits = Waits::default();
    for hold in history.holds().iter().filter(|hold| window.holds(hold.wait_start())) {
        waits.note(hold.flags, hold.start - hold.wait_start());
    }
    for wait in history
        .waits()
        .iter()
        .filter(|wait| window.holds(wait.from) && !history.was_cancelled(wait))
    {
        waits.note(wait.flags, wait.to.saturating_sub(wait.from));
    }

    let overwritten =
        documents.iter().map(|document| lost_revisions(document, history).len() as u64);
    let reading = Reading {
        reads_per_second: rate(true),
        writes_per_second: rate(false),
        torn: documents.iter().map(|document| document.torn.len() as u64).sum(),
        overwritten: overwritten.sum(),
        ..Reading::default()
    };
    Some((reading, waits))
}

/// A lost update: a revision based on a stale one, and the revision that it overwrote.
#[derive(Clone, Copy)]
pub(crate) struct LostRevision {
    /// The revision based on a stale read.
    pub(crate) revision: Revision,
    /// The overwritten revision; `None` if `revision` is the first logged write, yet its writer
    /// read something other than the initial revision 0.
    pub(crate) before: Option<Revision>,
}

/// The lost updates of `document`, excluding writes of clients that died, were cancelled or got no
/// reply.
pub(crate) fn lost_revisions(document: &Document, history: &History) -> Paged<LostRevision> {
    let mut current = ReadableValues::new(0);
    let mut before = None;
    let mut lost = Paged::default();
    for revision in &document.revisions {
        let step = (revision.seen, revision.seen + 1);
        if !current.record_write(step, history.interrupted(revision.op)) {
            lost.push(LostRevision { revision: *revision, before });
        }
        before = Some(*revision);
    }
    lost
}
