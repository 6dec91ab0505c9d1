//! A table for a terminal: columns under their heads, names to the left, figures to the right.

use comfy_table::{CellAlignment, ContentArrangement, Table, presets};
use itertools::Itertools;

use crate::text::escape::{markdown, plain};

/// The table of `rows`; the first `names` columns hold names.
pub(crate) fn grid(columns: &[impl AsRef<str>], rows: &[Vec<String>], names: usize) -> String {
    let mut table = Table::new();
    table
        .load_style(presets::NOTHING)
        .set_content_arrangement(ContentArrangement::Disabled)
        .set_header(columns.iter().map(|head| plain(head.as_ref())));
    for row in rows {
        table.add_row(row.iter().map(|text| plain(text)));
    }
    for (place, column) in table.column_iter_mut().enumerate() {
        column.set_padding((0, 2));
        if place >= names {
            column.set_cell_alignment(CellAlignment::Right);
        }
    }
    table.trim_fmt()
}

/// The same table in Markdown.
pub(crate) fn markdown_grid(columns: &[impl AsRef<str>], rows: &[Vec<String>]) -> String {
    let head = columns.iter().map(|text| markdown(text.as_ref())).join(" | ");
    let rule = vec!["---"; columns.len()].join(" | ");
    let rows = rows.iter().map(|row| row.iter().map(|text| markdown(text)).join(" | "));
    [head, rule].into_iter().chain(rows).map(|line| format!("| {line} |")).join("\n")
}
