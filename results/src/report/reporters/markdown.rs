//! `markdown`: the matrix for an issue, a wiki or a pull request.

use std::io;

use crate::report::column::on_one_line;
use crate::report::legend::legend;
use crate::report::matrix::sections;
use crate::report::reporter::{Entry, Reporter};
use crate::report::summary_lines;
use crate::run::RunResult;
use crate::text::escape::{code, markdown};

/// The entry in the catalogue.
pub(super) const ENTRY: Entry = Entry {
    name: "markdown",
    summary: "the matrix as tables for a pull request or a wiki",
    extension: "md",
    reporter: &Markdown,
};

/// What stands before a command.
const COMMANDS: [&str; 2] = ["evidence: ", "see: "];

struct Markdown;

impl Reporter for Markdown {
    fn render(&self, run: &RunResult, out: &mut dyn io::Write) -> io::Result<()> {
        let mut standing = summary_lines::standing(run).into_iter();
        if let Some(title) = standing.next() {
            writeln!(out, "# {}\n", markdown(&title))?;
        }
        for line in standing {
            writeln!(out, "**{}**\n", markdown(&line))?;
        }
        writeln!(out, "{}", markdown(&summary_lines::environment(run)))?;
        if let Some(line) = summary_lines::preparation(run) {
            writeln!(out, "\n{}", markdown(&line))?;
        }
        let sections = sections(run);
        for section in &sections {
            writeln!(out, "\n## {}\n", markdown(&section.title))?;
            let heads: Vec<String> = section.columns.iter().map(|head| on_one_line(head)).collect();
            writeln!(out, "| {} |", heads.join(" | "))?;
            writeln!(out, "|{}", "---|".repeat(section.columns.len()))?;
            for row in &section.rows {
                let cells: Vec<String> = row.iter().map(|lines| cell(lines)).collect();
                writeln!(out, "| {} |", cells.join(" | "))?;
            }
            writeln!(out)?;
            for remark in &section.remarks {
                writeln!(out, "- {}", markdown(remark))?;
            }
            for (place, note) in section.footnotes.iter().enumerate() {
                for (line, words) in note.iter().enumerate() {
                    let mark = if line == 0 { format!("- [{}]", place + 1) } else { "  -".into() };
                    writeln!(out, "{mark} {}", sentence(words))?;
                }
            }
        }
        writeln!(out, "\n## How to read it\n")?;
        for line in legend(run, &sections) {
            writeln!(out, "- {}", markdown(&line))?;
        }
        for line in summary_lines::calibrations(run) {
            writeln!(out, "- {}", markdown(&line))?;
        }
        writeln!(out, "\n## Controls and gates\n")?;
        for line in summary_lines::controls(run) {
            writeln!(out, "- {}", markdown(&line))?;
        }
        for gate in &run.gates {
            for (place, line) in summary_lines::gate(run, gate).iter().enumerate() {
                let indent = if place == 0 { "" } else { "  " };
                writeln!(out, "{indent}- {}", sentence(line))?;
            }
        }
        if let Some(line) = summary_lines::ungated(run) {
            writeln!(out, "- {}", markdown(&line))?;
        }
        if let Some(left_out) = &run.left_out {
            writeln!(out, "- {}", markdown(&left_out.words()))?;
        }
        for warning in &summary_lines::warnings(run) {
            writeln!(out, "- warning: {}", markdown(warning))?;
        }
        Ok(())
    }
}

/// The lines of a place in a table as one: figures apart from each other, and what belongs to one beside it.
fn cell(lines: &[String]) -> String {
    let mut text = String::new();
    for line in lines {
        if !text.is_empty() {
            text.push_str(if line.starts_with(['(', '[']) { " " } else { ", " });
        }
        text.push_str(line);
    }
    markdown(&text)
}

/// A line that may end with a command.
fn sentence(line: &str) -> String {
    let command = COMMANDS.iter().find_map(|what| Some((what, line.strip_prefix(what)?)));
    command.map_or_else(|| markdown(line), |(what, command)| format!("{what}{}", code(command)))
}
