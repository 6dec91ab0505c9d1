//! Writes a profile in the formats of reports.

use std::io;

use askama::Template;
use history::arrivals::profile::Profile;
use itertools::Itertools as _;
use serde_json::Value;
use text::escape;
use text::grid::{WIDTH, hanging, markdown_grid};
use text::lang::Lang;

use crate::html::page;
use crate::profile::{sentences, table};
use crate::summary::sheet::Sheet;

/// The columns of CSV, as paths in the JSON of a family.
const COLUMNS: [&str; 24] = [
    "key",
    "client",
    "nodes",
    "keys",
    "requests",
    "rate",
    "acquisitions",
    "waited",
    "gave_up",
    "hold/mean_ms",
    "hold/p50_ms",
    "hold/p99_ms",
    "wait/mean_ms",
    "wait/p50_ms",
    "wait/p99_ms",
    "hottest_key_busy",
    "lease_ms",
    "is_renewed",
    "neared_lease",
    "outlasted_lease",
    "expired_unreleased",
    "began_earlier",
    "unfinished",
    "doubt",
];

/// A format that a profile has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Format {
    /// For the terminal.
    Text,
    /// For a ticket or a wiki.
    Markdown,
    /// A row for each family.
    Csv,
    /// Everything.
    Json,
    /// One offline page.
    Html,
}

#[derive(Template)]
#[template(path = "profile.html", whitespace = "minimize")]
struct Page {
    lang: Lang,
    title: String,
    answer: Vec<String>,
    table: Sheet,
    notes: Vec<String>,
}

impl Page {
    fn rows(&self) -> &[Vec<String>] {
        self.table.groups.first().map_or(&[], |(_, rows)| rows)
    }

    /// Its paragraphs: the answer, the `tables` unless they are empty, and the notes.
    fn lay_out(&self, tables: Vec<String>, line: impl Fn(&str, &str) -> String) -> String {
        let answer = self.answer.iter().map(|it| line("", it)).join("\n");
        let tables = if self.rows().is_empty() { Vec::new() } else { tables };
        let notes = self.notes.iter().map(|it| line("- ", it)).join("\n");
        [answer].into_iter().chain(tables).chain([notes]).join("\n\n")
    }
}

/// Writes `profile` to `out`. The formats for programs ignore `lang`.
pub fn write(
    profile: &Profile,
    format: Format,
    lang: Lang,
    out: &mut dyn io::Write,
) -> io::Result<()> {
    let page = Page {
        lang,
        title: profile.files.join(" + "),
        answer: sentences::answer(profile, lang),
        table: table::of(profile, lang),
        notes: sentences::notes(profile, lang),
    };

    let text = match format {
        Format::Text => page.lay_out(page.table.parts(), |mark, it| {
            hanging(mark, &escape::plain(it), WIDTH).trim_end().to_owned()
        }),
        Format::Markdown => {
            let table = markdown_grid(&page.table.head, page.rows());
            page.lay_out(vec![table], |mark, it| format!("{mark}{}", escape::markdown(it)))
        }
        Format::Json => escape::json(&serde_json::to_string_pretty(profile)?),
        Format::Csv => return csv(profile, out),
        Format::Html => return page::write(&page, out),
    };
    writeln!(out, "{text}")
}

fn csv(profile: &Profile, out: &mut dyn io::Write) -> io::Result<()> {
    let mut writer = csv::Writer::from_writer(out);
    writer.write_record(COLUMNS.map(|path| path.replace('/', "_")))?;
    for family in &profile.families {
        let family = serde_json::to_value(family)?;
        writer.write_record(COLUMNS.map(|path| match family.pointer(&format!("/{path}")) {
            None | Some(Value::Null) => String::new(),
            Some(Value::String(text)) => escape::field(text),
            Some(other) => other.to_string(),
        }))?;
    }
    writer.flush()
}
