//! The trace of a violation of any kind. `Trace` alone can name only a released kind.

use std::path::Path;

use crate::history::HistoryError;
use crate::history::trial::TrialFacts;
use crate::trace::reading::Reading;
use crate::trace::{Subject, Trace, swim_lanes, text};

/// A trace with the title of its kind.
#[derive(Debug)]
pub struct TitledTrace<'a> {
    /// Everything but the title.
    pub trace: Trace<'a>,
    pub(crate) title: String,
}

impl<'a> TitledTrace<'a> {
    /// Like [`Trace::read`], for a violation of `kind`.
    pub fn read(
        subject: Subject<'a>,
        directory: &Path,
        facts: &TrialFacts,
        reading: Reading<'_>,
    ) -> Result<Self, HistoryError> {
        let trace = Trace::read_as(subject, directory, facts, reading)?;
        Ok(Self { title: trace.title_of(reading.kind), trace })
    }

    /// The trace for a terminal.
    pub fn text(&self) -> String {
        text::titled(&self.trace, self.title.clone())
    }

    /// The trace as a diagram.
    pub fn svg(&self) -> String {
        swim_lanes::titled(&self.trace, &self.title)
    }
}
