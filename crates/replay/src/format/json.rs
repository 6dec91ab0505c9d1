//! JSON lines. A column is the dotted path of a value, such as `order.items.0.sku`.

use std::borrow::Cow;
use std::fmt;

use itertools::Itertools as _;
use serde::de::{MapAccess, Visitor};
use serde::{Deserialize, Deserializer as _};
use serde_json::value::RawValue;

use crate::format::record::{Names, Record};

/// Only this many items of an array are columns.
const ITEMS_MAX: usize = 3;
/// A longer path is no column. Each path repeats the names above it, which would multiply a line.
const PATH_MAX: usize = 256;

/// A string, which is copied only if it has escapes.
#[derive(Deserialize)]
struct Text<'a>(#[serde(borrow)] Cow<'a, str>);

/// Passes each member of an object to a function, without a map in between.
struct Members<F>(F);

impl<'j, F: FnMut(&str, &RawValue)> Visitor<'j> for Members<F> {
    type Value = ();

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("an object")
    }

    fn visit_map<M: MapAccess<'j>>(mut self, mut members: M) -> Result<(), M::Error> {
        while let Some((Text(name), value)) = members.next_entry()? {
            self.0(&name, value);
        }
        Ok(())
    }
}

/// `line` without the punctuation of an array that has one object in each line.
fn bare(line: &[u8]) -> &[u8] {
    let line = line.strip_prefix(b"[").unwrap_or(line);
    line.strip_suffix(b",").or_else(|| line.strip_suffix(b"]")).unwrap_or(line).trim_ascii()
}

pub(super) fn is_object(line: &[u8]) -> bool {
    walk_line(line, &mut |_, _| false).is_some()
}

/// Whether `line` only opens or closes an array.
pub(super) fn is_bracket(line: &[u8]) -> bool {
    bare(line).is_empty()
}

/// Whether a file with this `first` line is JSON in another layout.
pub(super) fn starts_document(first: &[u8]) -> bool {
    first == b"[" || first == b"{" || first.starts_with(b"[{") || first.starts_with(b"{\"")
}

/// The paths of the values in these `lines`.
pub(super) fn columns(lines: &[Vec<u8>]) -> Vec<String> {
    let mut paths = Vec::new();
    for line in lines {
        walk_line(line, &mut |path, json| {
            paths.extend((!json.starts_with(['{', '['])).then(|| path.to_owned()));
            true
        });
    }
    paths.into_iter().unique().collect()
}

/// Reads the values with these `names` from `line`; `None` if it is no object. A number keeps its digits.
pub(super) fn read(line: &[u8], names: &Names<'_>, record: &mut Record) -> Option<()> {
    walk_line(line, &mut |path, json| {
        let next = names.range(path..).next();
        let is_wanted = next.is_some_and(|(name, _)| name.starts_with(path));
        if is_wanted && !json.starts_with(['{', '[']) {
            let string = json.starts_with('"').then(|| serde_json::from_str(json).ok()).flatten();
            let Text(value) = string.unwrap_or(Text(json.into()));
            record.store(names, path, value.as_bytes());
        }
        is_wanted
    })
}

fn walk_line(line: &[u8], visit: &mut impl FnMut(&str, &str) -> bool) -> Option<()> {
    let line = Some(bare(line)).filter(|line| line.starts_with(b"{"))?;
    let text = str::from_utf8(line).map_or_else(|_| String::from_utf8_lossy(line), Cow::from);
    walk(&text, &mut String::with_capacity(PATH_MAX), visit)
}

/// Passes the path and the text of each value in `json` to `visit`, which returns whether to enter it.
fn walk(json: &str, path: &mut String, visit: &mut impl FnMut(&str, &str) -> bool) -> Option<()> {
    let length = path.len();
    let mut enter = |name: &str, value: &RawValue| {
        path.truncate(length);
        path.extend([".", name]);
        if path.len() <= PATH_MAX && visit(&path[1..], value.get()) {
            walk(value.get(), path, visit);
        }
    };

    if json.starts_with('{') {
        let mut parser = serde_json::Deserializer::from_str(json);
        parser.deserialize_map(Members(enter)).and_then(|()| parser.end()).ok()?;
    } else if json.starts_with('[') {
        let items: Vec<&RawValue> = serde_json::from_str(json).ok()?;
        for (index, item) in items.into_iter().enumerate().take(ITEMS_MAX) {
            enter(&index.to_string(), item);
        }
    }
    Some(())
}
