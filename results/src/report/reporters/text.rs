//! `text`: the matrix for a terminal.

use std::io;

use crate::report::columns::VERDICT;
use crate::report::legend::legend;
use crate::report::matrix::{Section, sections};
use crate::report::reporter::{Entry, Reporter};
use crate::report::summary_lines;
use crate::run::RunResult;
use crate::text::escape::plain;
use crate::text::grid::grid;

/// The entry in the catalogue.
pub(super) const ENTRY: Entry = Entry {
    name: "text",
    summary: "the matrix for a terminal, with footnotes",
    extension: "txt",
    reporter: &Text,
};

/// Width of the number of a footnote.
const MARK: usize = 4;

struct Text;

impl Reporter for Text {
    fn render(&self, run: &RunResult, out: &mut dyn io::Write) -> io::Result<()> {
        for line in summary_lines::standing(run) {
            writeln!(out, "{}", plain(&line))?;
        }
        writeln!(out, "{}", plain(&summary_lines::environment(run)))?;
        if let Some(line) = summary_lines::preparation(run) {
            writeln!(out, "{}", plain(&line))?;
        }
        let sections = sections(run);
        for section in &sections {
            writeln!(out, "\n{}\n", plain(&section.title))?;
            writeln!(out, "{}", grid(&section.columns, section.rows.iter(), names(section)))?;
            for remark in &section.remarks {
                writeln!(out, "{}", plain(remark))?;
            }
            for (place, note) in section.footnotes.iter().enumerate() {
                for (line, words) in note.iter().enumerate() {
                    let mark = format!("[{}]", place + 1);
                    let mark = if line == 0 { mark.as_str() } else { "" };
                    writeln!(out, "{mark:MARK$} {}", plain(words))?;
                }
            }
        }
        writeln!(out)?;
        for line in legend(run, &sections) {
            writeln!(out, "{line}")?;
        }
        for line in summary_lines::calibrations(run) {
            writeln!(out, "{}", plain(&line))?;
        }
        writeln!(out)?;
        for line in summary_lines::controls(run) {
            writeln!(out, "{}", plain(&line))?;
        }
        if run.gates.is_empty() {
            writeln!(out, "gates: none")?;
        }
        for gate in &run.gates {
            for (place, line) in summary_lines::gate(run, gate).iter().enumerate() {
                let indent = if place == 0 { "gate " } else { "       " };
                writeln!(out, "{indent}{}", plain(line))?;
            }
        }
        if let Some(line) = summary_lines::ungated(run) {
            writeln!(out, "{}", plain(&line))?;
        }
        if let Some(left_out) = &run.left_out {
            writeln!(out, "{}", plain(&left_out.words()))?;
        }
        for warning in &summary_lines::warnings(run) {
            writeln!(out, "warning: {}", plain(warning))?;
        }
        Ok(())
    }
}

/// How many columns hold names and not figures: the verdict is the last.
fn names(section: &Section) -> usize {
    section.columns.iter().position(|column| *column == VERDICT).unwrap_or(0) + 1
}
