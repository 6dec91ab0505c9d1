//! Tables for the terminal and for Markdown.

use comfy_table::{CellAlignment, ContentArrangement, Table, presets};
use itertools::Itertools;
use textwrap::core::display_width;
use textwrap::{Options, WordSeparator, WordSplitter};

use crate::escape::{markdown, plain};

/// The width of text for a terminal.
pub const WIDTH: usize = 100;

/// The number of spaces between two columns of a [`wrapped_row`].
const GAP: usize = 2;

/// A horizontal line with a title.
pub fn rule(title: &str, width: usize) -> String {
    let title = format!("── {} ", plain(title));
    format!("{title}{}", "─".repeat(width.saturating_sub(display_width(&title))))
}

/// `line`, cut to the width of a terminal.
pub fn fitted(line: &str) -> String {
    let mut kept = line.to_owned();
    if display_width(line) > WIDTH {
        while display_width(&kept) >= WIDTH {
            kept.pop();
        }
        kept.push('…');
    }
    kept
}

/// `head`, then `text` wrapped at `width` in a column of its own, then a line break. Both must be
/// escaped already.
pub fn hanging(head: &str, text: &str, width: usize) -> String {
    // Chinese has no spaces to break at. Other text breaks only there, which keeps names whole.
    let chinese = text.contains(|it| ('\u{4e00}'..='\u{9fff}').contains(&it));
    let separator =
        if chinese { WordSeparator::UnicodeBreakProperties } else { WordSeparator::AsciiSpace };

    let indent = " ".repeat(display_width(head));
    let options = Options::new(width)
        .initial_indent(head)
        .subsequent_indent(&indent)
        .break_words(false)
        .wrap_algorithm(textwrap::WrapAlgorithm::FirstFit)
        .word_separator(separator)
        .word_splitter(WordSplitter::NoHyphenation);
    textwrap::fill(text, options) + "\n"
}

/// Renders a terminal table. The first `names` columns are left-aligned, and the others
/// right-aligned.
pub fn grid(columns: &[impl AsRef<str>], rows: &[Vec<String>], names: usize) -> String {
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

/// Renders a Markdown table.
pub fn markdown_grid(columns: &[impl AsRef<str>], rows: &[Vec<String>]) -> String {
    let head = columns.iter().map(|text| markdown(text.as_ref())).join(" | ");
    let rule = vec!["---"; columns.len()].join(" | ");
    let rows = rows.iter().map(|row| row.iter().map(|text| markdown(text)).join(" | "));
    [head, rule].into_iter().chain(rows).map(|line| format!("| {line} |")).join("\n")
}

/// One row of equally wide columns within `width`. A text that does not fit is wrapped, at its
/// colons and semicolons first.
pub fn wrapped_row(texts: &[&str], width: usize) -> String {
    // The last column needs no gap after it.
    let column = (width + GAP) / texts.len().max(1);
    let wrap = |text: &&str| {
        let mut text = plain(text);
        if display_width(&text) > column - GAP {
            text = text.replace(": ", ":\n").replace("; ", ";\n");
        }
        textwrap::wrap(&text, column - GAP).into_iter().map(String::from).collect_vec()
    };
    let cells = texts.iter().map(wrap).collect_vec();

    let line = |index| {
        let parts = cells.iter().map(|lines| lines.get(index).map_or("", String::as_str));
        parts
            .map(|part| part.to_owned() + &" ".repeat(column.saturating_sub(display_width(part))))
            .join("")
            .trim_end()
            .to_owned()
    };

    (0..cells.iter().map(Vec::len).max().unwrap_or(0)).map(line).join("\n")
}
