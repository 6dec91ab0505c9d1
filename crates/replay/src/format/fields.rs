//! The fields of a line of text. Spaces separate its positions, and quotes and brackets keep words
//! together. A value with a label, as in `sku=7`, also ends at the punctuation of a list.

use memchr::{memchr, memchr_iter, memchr2, memmem, memrchr};

/// The columns that lines have whatever their fields are called.
pub(super) const TIME: &str = "time";
pub(crate) const LINE: &str = "line";
pub(super) const REQUEST: &str = "request";
pub(super) const PATH: &str = "path";
pub(crate) const REQUEST_TIME: &str = "request_time";

/// The most bytes of a label, and of a value after a colon.
const REACH: usize = 256;

/// The signs outside ASCII that end a value.
const WIDE_SEPARATORS: [&str; 9] = ["，", "；", "、", "｜", "。", "）", "】", "\u{a0}", "\u{3000}"];

/// The fields of `line`, with their labels and quotes, and for each the line from its start on.
pub(super) fn all(line: &[u8]) -> impl Iterator<Item = (&[u8], &[u8])> {
    let mut at = 0;
    let last_bracket = memrchr(b']', line).unwrap_or(0);
    std::iter::from_fn(move || {
        let rest = line[at..].trim_ascii_start();
        let start = line.len() - rest.len();
        let mut end = rest.iter().position(|it| b" \t\"".contains(it)).unwrap_or(rest.len());
        if rest.starts_with(b"[") && start < last_bracket {
            end = end.max(memchr(b']', rest)? + 1);
        } else if rest.get(end) == Some(&b'"') {
            end = closing_quote(&rest[end + 1..]).map_or(rest.len(), |it| end + it + 2);
        }

        at = start + end;
        (end > 0).then_some((&rest[..end], rest))
    })
}

pub(super) fn closing_quote(text: &[u8]) -> Option<usize> {
    let is_escaped =
        |at: usize| text[..at].iter().rev().take_while(|it| **it == b'\\').count() % 2 == 1;
    memchr_iter(b'"', text).find(|at| !is_escaped(*at))
}

const fn is_in_label(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'.' | b'-')
}

/// What follows the label of a `text` such as `sku=7`.
pub(super) fn after_label(text: &[u8]) -> Option<&[u8]> {
    let rest = text[text.iter().position(|it| !is_in_label(*it))?..].strip_prefix(b"=");
    rest.filter(|_| text[0].is_ascii_alphabetic())
}

/// The value at the start of `text`, which follows a label, and the rest.
fn split_value(text: &[u8]) -> (&[u8], &[u8]) {
    if let [b'"', quoted @ ..] = text {
        let (value, rest) = quoted.split_at(closing_quote(quoted).unwrap_or(quoted.len()));
        return (value, rest.get(1..).unwrap_or_default());
    }

    let is_url = text.starts_with(b"/") || text.starts_with(b"http");
    let mut opened = None;
    let end = (0..text.len()).find_map(|at| match &text[at..] {
        [b'(' | b'[' | b'{', ..] => opened.replace(at).and(None),
        [b')' | b']' | b'}', ..] => opened.take().is_none().then_some(at),
        // The value is an object with labels of its own, as in `order=Order(sku=7)`.
        [b'=', ..] => opened,
        [b',', b'0'..=b'9', ..] => None,
        [b'&', rest @ ..] => (!is_url && after_label(rest).is_some()).then_some(at),
        [..=b' ' | b',' | b';' | b'|' | b'"', ..] => Some(at),
        rest => WIDE_SEPARATORS.iter().any(|it| rest.starts_with(it.as_bytes())).then_some(at),
    });
    match text.split_at(end.unwrap_or(text.len())) {
        ([b'[', value @ .., b']'] | [b'\'', value @ .., b'\''] | value, rest) => (value, rest),
    }
}

/// The labels at the end of `text`. Chinese has no spaces, so `商品ID` may be one, or end with `ID`.
fn labels_of(text: &[u8]) -> impl Iterator<Item = &str> {
    let end = text[text.len().saturating_sub(REACH)..].rsplit(|it| *it == b' ').next();
    let end = end.and_then(|end| end.utf8_chunks().last()).map_or("", |it| it.valid());
    let is_ascii = |sign: char| u8::try_from(sign).is_ok_and(is_in_label);
    let ascii = end.rsplit(|it| !is_ascii(it)).next();
    let whole = end.rsplit(|it: char| !is_ascii(it) && !it.is_alphabetic()).next();
    let labels = ascii.into_iter().chain(whole.filter(|it| !it.is_ascii()));
    labels.filter(|label| label.starts_with(char::is_alphabetic))
}

/// The labels in `line` with their values. Those before `=` come first, because a colon has other uses.
pub(super) fn labelled(line: &[u8]) -> impl Iterator<Item = (&str, &[u8])> {
    let wide = memmem::find_iter(line, "：").map(|at| (at, at + "：".len()));
    let colons = memchr_iter(b':', line).map(|at| (at, at + 1)).chain(wide);
    let pairs = colons.filter_map(|(start, end)| {
        let after = line[end..line.len().min(end + REACH)].trim_ascii_start();
        let value = split_value(after).0;
        let is_value =
            !value.is_empty() && !value.starts_with(b"//") && after_label(value).is_none();
        is_value.then_some((&line[..start], value))
    });
    let all = assigned(line).chain(pairs);
    all.flat_map(|(before, value)| labels_of(before).map(move |label| (label, value)))
}

/// The text before each `=` with its value, except within quotes.
fn assigned(mut line: &[u8]) -> impl Iterator<Item = (&[u8], &[u8])> {
    std::iter::from_fn(move || {
        let (before, rest) = line.split_at(memchr2(b'=', b'"', line)?);
        let label = if rest[0] == b'=' { before } else { &[] };
        let value;
        (value, line) = split_value(rest.strip_prefix(b"=").unwrap_or(rest));
        Some((label, value))
    })
}

/// `field` without its label, its quotes and the punctuation of a list.
pub(super) fn value(field: &[u8]) -> &[u8] {
    match after_label(field).map_or(field, |text| split_value(text).0) {
        [b'"', text @ .., b'"'] | [b'[', text @ .., b']'] | [text @ .., b',' | b';'] | text => text,
    }
}
