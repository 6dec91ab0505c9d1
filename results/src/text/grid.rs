//! A table for a terminal: columns under their heads, names to the left, figures to the right.

use comfy_table::{CellAlignment, ContentArrangement, Table, presets};

use crate::text::escape::plain;

/// The table of `rows`, places of which may have several lines; the first `names` columns hold names.
pub(crate) fn grid<'a>(
    columns: &[&str],
    rows: impl Iterator<Item = &'a Vec<Vec<String>>>,
    names: usize,
) -> String {
    let mut table = Table::new();
    table
        .load_style(presets::NOTHING)
        .set_content_arrangement(ContentArrangement::Disabled)
        .set_header(columns.iter().map(|head| head.replace('\u{ad}', "-")));
    for row in rows {
        table.add_row(row.iter().map(|lines| {
            let lines: Vec<String> = lines.iter().map(|line| plain(line)).collect();
            lines.join("\n")
        }));
    }
    for (place, column) in table.column_iter_mut().enumerate() {
        column.set_padding((0, 1));
        if place >= names {
            column.set_cell_alignment(CellAlignment::Right);
        }
    }
    table.trim_fmt()
}
