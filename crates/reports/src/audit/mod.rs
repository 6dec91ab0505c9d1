//! The findings of an audit, ordered and explained for every format.
//!
//! `locks` turns each finding into an `Entry`, which has its explanation as labelled `Fact`s.
//! `causes` groups the defects of a `Lock` that have the same cause, so that one mistake is
//! reported once. `conclusion` sums up each lock, and `text` writes all of it for a terminal or as
//! Markdown. `changes` compares two audits, and `gated` speaks of those within a run.

mod causes;
pub mod changes;
pub mod conclusion;
mod entry;
pub(super) mod gated;
pub mod prose;
#[cfg(test)]
mod tests;

use itertools::Itertools;
use results::audit::catalogue::find;
use results::audit::{Finding, Outcome};
use results::run::RunResult;
use results::run::cell::workload::audit_label;
use text::lang::Lang;
use text::message::Message;
use text::order::Ordered;

use crate::audit::causes::{Cause, causes};
use crate::audit::entry::{Entry, label};

/// The results, in the order in which they matter to the reader.
const OUTCOMES: [Outcome; 5] = [
    Outcome::Defect,
    Outcome::Inconclusive,
    Outcome::Inherent,
    Outcome::Pass,
    Outcome::NotApplicable,
];

/// The findings of one lock, in the order of the properties.
pub(crate) struct Lock {
    /// Its strategy, as its cell names it.
    pub(crate) label: String,
    pub(crate) name: String,
    pub(crate) entries: Vec<Entry>,
    pub(crate) causes: Vec<Cause>,
}

/// The locks of `run` in the order of its cells; none if it is not an audit.
pub(crate) fn locks(run: &RunResult, lang: Lang) -> Vec<Lock> {
    if !run.is_audit() {
        return Vec::new();
    }

    let findings = run.assessed_audit();
    let planned = run.cells.iter().map(|cell| audit_label(&cell.head)).collect_vec();
    let labels = planned
        .iter()
        .map(String::as_str)
        .chain(findings.iter().map(|it| &*it.strategy))
        .unique()
        .collect_vec();
    let libraries = labels.iter().map(|label| library(run, &findings, label)).collect_vec();

    let lock = |(label, library): (&&str, &Option<String>)| {
        // A lock is named after its library, with its label if another lock has the same library.
        let name = match library {
            Some(name) if libraries.iter().filter(|it| *it == library).count() == 1 => name.clone(),
            Some(name) => format!("{name}, {label}"),
            None => (*label).to_owned(),
        };
        let of_lock = findings.iter().enumerate().filter(|(_, it)| it.strategy == *label);
        let entries = of_lock
            .ordered_by_key(|(_, it)| {
                find(&it.property).map_or(usize::MAX, |(position, _)| position)
            })
            .map(|(number, it)| Entry::new(run, &name, it, number, lang))
            .collect_vec();
        Lock { label: (*label).to_owned(), name, causes: causes(&entries, lang), entries }
    };
    labels.iter().zip(&libraries).map(lock).collect()
}

/// The library name that the driver of a user's own lock reports; `None` if the lock with this
/// `label` is built in, or reports none.
fn library(run: &RunResult, findings: &[Finding], label: &str) -> Option<String> {
    let cell = run.cells.iter().find(|it| it.head.strategy_label() == label)?;
    let of_load = || cell.driver.as_ref().map(|it| format!("{} {}", it.library, it.version));
    let of_checks =
        findings.iter().filter(|it| it.strategy == label).find_map(|it| it.library.clone());
    of_checks
        .or_else(of_load)
        .filter(|it| cell.head.strategy == "external" && !it.trim().is_empty())
}

/// The entries of `locks` that need an explanation and belong to no cause: inconclusive and
/// inherent ones, and then the passes that have a timeline as their proof, or a gap.
pub(crate) fn others(locks: &[Lock]) -> impl Iterator<Item = &Entry> {
    let all = OUTCOMES[1..4].iter().flat_map(move |result| {
        locks.iter().flat_map(|lock| lock.with(*result).filter(|entry| !lock.has_cause(entry)))
    });
    all.filter(|entry| {
        entry.finding.result != Outcome::Pass || !entry.timeline.is_empty() || entry.has_gap()
    })
}

/// The warnings of an audit without those about the machine and the speed of its load.
pub(super) fn warnings(run: &RunResult) -> impl Iterator<Item = &Message> {
    let machine = run.environment.facts["warnings"].as_array();
    run.warnings
        .iter()
        .filter(move |it| !machine.into_iter().flatten().any(|known| known == it.as_str()))
}

impl Lock {
    /// The entries with this `result`.
    pub(crate) fn with(&self, result: Outcome) -> impl Iterator<Item = &Entry> {
        self.entries.iter().filter(move |it| it.finding.result == result)
    }

    /// The entries at these `positions`.
    pub(crate) fn at<'a>(&'a self, positions: &'a [usize]) -> impl Iterator<Item = &'a Entry> {
        positions.iter().map(|index| &self.entries[*index])
    }

    /// The entry that shows `cause` at its worst.
    pub(crate) fn worst(&self, cause: &Cause) -> &Entry {
        &self.entries[cause.failed[0]]
    }

    fn has_cause(&self, entry: &Entry) -> bool {
        let mut all = self
            .causes
            .iter()
            .flat_map(|cause| self.at(&cause.failed).chain(self.at(&cause.skipped)));
        all.any(|other| other.number == entry.number)
    }

    /// Each area with its entries.
    pub(crate) fn areas(&self) -> impl Iterator<Item = (&str, &[Entry])> {
        self.entries.chunk_by(|a, b| a.area() == b.area()).map(|it| (it[0].area(), it))
    }

    /// Each area with one line that lists its properties by result, for these `results` only. For
    /// example: `DEFECT: late, delayed; pass: frees`.
    fn overview(&self, results: &[Outcome], lang: Lang) -> Vec<(&str, String)> {
        let lines = self.areas().map(|(area, entries)| {
            let mut parts = results.iter().filter_map(|result| {
                let found = entries.iter().filter(|entry| entry.finding.result == *result);
                let names = found.map(Entry::name).unique().join(", ");
                (!names.is_empty()).then(|| [label(*result, lang), &names].join(lang.colon()))
            });
            (area, parts.join(lang.pick("; ", "；")))
        });
        lines.filter(|(_, line)| !line.is_empty()).collect()
    }
}
