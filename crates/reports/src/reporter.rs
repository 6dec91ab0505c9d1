//! The interface of report formats.

use std::io;

use results::run::RunResult;

use crate::model::{Report, View};

/// Renders the result of a run in one format. Implementations must escape names and messages, which
/// may contain anything.
pub trait Reporter {
    /// Writes `run` to `out`.
    fn render(&self, run: &RunResult, out: &mut dyn io::Write) -> io::Result<()>;

    /// Writes `report` to `out`. Machine-readable formats ignore the language and level of detail,
    /// and write only the run.
    fn render_report(&self, report: &Report<'_>, out: &mut dyn io::Write) -> io::Result<()> {
        self.render(report.run, out)
    }
}

/// A human-readable format.
pub(crate) struct Readable(pub(crate) fn(&Report<'_>, &mut dyn io::Write) -> io::Result<()>);

impl Reporter for Readable {
    fn render(&self, run: &RunResult, out: &mut dyn io::Write) -> io::Result<()> {
        self.0(&Report::new(run, View::default()), out)
    }

    fn render_report(&self, report: &Report<'_>, out: &mut dyn io::Write) -> io::Result<()> {
        self.0(report, out)
    }
}

/// A report format, as listed in `REPORTERS`.
pub struct Entry {
    /// Its name for `--format`.
    pub name: &'static str,
    /// One line, for `lockbench list reports`.
    pub summary: &'static str,
    /// The extension of its file in the run directory, without the dot.
    pub extension: &'static str,
    /// The implementation.
    pub reporter: &'static (dyn Reporter + Sync),
}
