//! `prometheus`: the samples of `openmetrics`, with the metadata that promtool and Pushgateway
//! accept.

use std::io;

use results::run::RunResult;

use crate::reporter::{Entry, Reporter};
use crate::reporters::openmetrics;

pub(super) const ENTRY: Entry = Entry {
    name: "prometheus",
    summary: "the same samples in the Prometheus text format, for Pushgateway and the textfile \
        collector",
    extension: "prom",
    reporter: &Prometheus,
};

struct Prometheus;

impl Reporter for Prometheus {
    fn render(&self, run: &RunResult, out: &mut dyn io::Write) -> io::Result<()> {
        let mut page = Vec::new();
        openmetrics::ENTRY.reporter.render(run, &mut page)?;
        let page = String::from_utf8_lossy(&page);

        // The metadata of a family is rewritten at its first sample, which gives its name and its
        // type. A family without samples is dropped.
        let mut help = None;
        for line in page.lines() {
            if line.starts_with("# HELP ") {
                help = line.splitn(4, ' ').last();
            } else if !line.starts_with('#') {
                if let Some(help) = help.take() {
                    let name = line.split(['{', ' ']).next().unwrap_or_default();
                    // The `quantile` label is reserved for summaries, which also need a sum and a
                    // count, so these samples are untyped.
                    let kind = if line.contains(",quantile=\"") { "untyped" } else { "gauge" };
                    writeln!(out, "# HELP {name} {help}\n# TYPE {name} {kind}")?;
                }
                writeln!(out, "{line}")?;
            }
        }
        // Prometheus treats `# EOF` as a comment, but it shows that the file is complete.
        writeln!(out, "# EOF")
    }
}
