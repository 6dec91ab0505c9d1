//! The fields of a line of text, which spaces separate. Quotes and brackets keep words together.

use std::ops::Range;

use itertools::Itertools as _;
use memchr::{memchr, memchr_iter};

/// The columns that lines have whatever their fields are called.
pub(super) const TIME: &str = "time";
pub(super) const LINE: &str = "line";
pub(super) const REQUEST: &str = "request";
pub(super) const PATH: &str = "path";

/// Only this many fields of a line are columns by their position.
const POSITIONS_MAX: usize = 60;

/// Where the fields of `line` are, with their labels and quotes.
pub(super) fn spans(line: &[u8]) -> impl Iterator<Item = Range<usize>> {
    let mut at = 0;
    std::iter::from_fn(move || {
        let rest = line[at..].trim_ascii_start();
        let mut end = rest.iter().position(|it| b" \t\"".contains(it)).unwrap_or(rest.len());
        if let Some(bracket) = rest.strip_prefix(b"[").and_then(|inner| memchr(b']', inner)) {
            end = end.max(bracket + 2);
        } else if rest.get(end) == Some(&b'"') {
            end = closing_quote(&rest[end + 1..]).map_or(rest.len(), |it| end + it + 2);
        }

        let start = line.len() - rest.len();
        at = start + end;
        (end > 0).then_some(start..at)
    })
}

pub(super) fn all(line: &[u8]) -> impl Iterator<Item = &[u8]> {
    spans(line).map(|span| &line[span])
}

pub(super) fn closing_quote(text: &[u8]) -> Option<usize> {
    let is_escaped =
        |at: usize| text[..at].iter().rev().take_while(|it| **it == b'\\').count() % 2 == 1;
    memchr_iter(b'"', text).find(|at| !is_escaped(*at))
}

/// The name in a field `name=value`.
pub(super) fn label(field: &[u8]) -> Option<&str> {
    let length = field.iter().position(|it| !it.is_ascii_alphanumeric() && !b"_.-".contains(it))?;
    let is_label = field[length] == b'=' && field[0].is_ascii_alphabetic();
    str::from_utf8(&field[..length]).ok().filter(|_| is_label)
}

/// `field` without its label, its quotes and the punctuation of a list.
pub(super) fn value(field: &[u8]) -> &[u8] {
    match &field[label(field).map_or(0, |name| name.len() + 1)..] {
        [b'"', text @ .., b'"'] | [b'[', text @ .., b']'] | [text @ .., b',' | b';'] | text => text,
    }
}

/// The columns of a log with these `lines`: those of its `format`, then all labels and positions.
pub(super) fn columns(format: &[&str], lines: &[Vec<u8>]) -> Vec<String> {
    let labels = lines.iter().flat_map(|line| all(line).filter_map(label));
    let names = format.iter().copied().chain([LINE]).chain(labels).unique().map(str::to_owned);

    let count = lines.iter().map(|line| spans(line).count()).max().unwrap_or(0);
    names.chain((1..=count.min(POSITIONS_MAX)).map(|position| position.to_string())).collect()
}

/// The value of the field with this label.
pub(super) fn labelled<'a>(line: &'a [u8], name: &str) -> Option<&'a [u8]> {
    all(line).find(|field| label(field) == Some(name)).map(value)
}

/// The value of the column with this `name` that `columns` has added.
pub(super) fn read<'a>(line: &'a [u8], name: &str) -> Option<&'a [u8]> {
    match name.parse::<usize>() {
        _ if name == LINE => Some(line),
        Ok(position) => all(line).nth(position.checked_sub(1)?).map(value),
        Err(_) => labelled(line, name),
    }
}
