//! JSON lines. A column is the dotted path of a value, such as `order.items.0.sku`.

use std::fmt;
use std::io::Write as _;

use itertools::Itertools as _;
use serde::de::{self, DeserializeSeed, Deserializer, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde_json::{Map, Value};

use crate::format::record::Record;

/// Only this many items of an array are columns.
const ITEMS_MAX: usize = 3;

/// `line` without the punctuation of an array that has one object in each line.
fn bare(line: &[u8]) -> &[u8] {
    let line = line.strip_prefix(b"[").unwrap_or(line);
    line.strip_suffix(b",").or_else(|| line.strip_suffix(b"]")).unwrap_or(line)
}

fn object(line: &[u8]) -> Option<Map<String, Value>> {
    serde_json::from_str(&String::from_utf8_lossy(bare(line))).ok()
}

pub(super) fn is_object(line: &[u8]) -> bool {
    object(line).is_some()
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
    for (name, value) in lines.iter().filter_map(|line| object(line)).flatten() {
        add_paths(name, &value, &mut paths);
    }
    paths.into_iter().unique().collect()
}

fn add_paths(path: String, value: &Value, paths: &mut Vec<String>) {
    match value {
        Value::Object(fields) => {
            for (name, field) in fields {
                add_paths(format!("{path}.{name}"), field, paths);
            }
        }
        Value::Array(items) => {
            for (index, item) in items.iter().enumerate().take(ITEMS_MAX) {
                add_paths(format!("{path}.{index}"), item, paths);
            }
        }
        _ => paths.push(path),
    }
}

/// Reads the values with these `names` from `line`. `path` is a buffer.
pub(super) fn read(line: &[u8], names: &[&str], path: &mut Vec<u8>, record: &mut Record) {
    path.clear();
    let line = bare(line).trim_ascii();
    let mut json = serde_json::Deserializer::from_slice(line);

    let result = Walk { names, path, record: &mut *record }.deserialize(&mut json);
    record.is_malformed = !line.starts_with(b"{") || result.and_then(|()| json.end()).is_err();
}

/// Copies the wanted values below `path` into a record, and builds no other value.
struct Walk<'a> {
    names: &'a [&'a str],
    path: &'a mut Vec<u8>,
    record: &'a mut Record,
}

impl Walk<'_> {
    /// Whether the current path is a wanted column, or leads to one.
    fn is_wanted(&self) -> bool {
        let rests = self.names.iter().filter_map(|it| it.as_bytes().strip_prefix(&**self.path));
        rests.into_iter().any(|rest| matches!(rest, [] | [b'.', ..]))
    }

    fn inner(&mut self) -> Walk<'_> {
        Walk { names: self.names, path: self.path, record: self.record }
    }

    fn store(self, value: &[u8]) {
        for cell in self.names.iter().positions(|name| name.as_bytes() == self.path.as_slice()) {
            self.record.set(cell, value);
        }
    }

    /// Stores `value` as its text, which is written after the path so that nothing is allocated.
    fn store_shown(self, value: impl fmt::Display) {
        let length = self.path.len();
        write!(self.path, "{value}").expect("a vector takes every write");

        let (path, text) = self.path.split_at(length);
        for cell in self.names.iter().positions(|name| name.as_bytes() == path) {
            self.record.set(cell, text);
        }
        self.path.truncate(length);
    }
}

impl<'de> DeserializeSeed<'de> for Walk<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, json: D) -> Result<(), D::Error> {
        if self.path.is_empty() || self.is_wanted() {
            return json.deserialize_any(self);
        }
        json.deserialize_ignored_any(IgnoredAny).map(drop)
    }
}

impl<'de> Visitor<'de> for Walk<'_> {
    type Value = ();

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("any value")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut fields: A) -> Result<(), A::Error> {
        let length = self.path.len();
        while fields.next_key_seed(Name(self.path))?.is_some() {
            fields.next_value_seed(self.inner())?;
            self.path.truncate(length);
        }
        Ok(())
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut items: A) -> Result<(), A::Error> {
        let length = self.path.len();
        for index in 0_usize.. {
            write!(self.path, ".{index}").expect("a vector takes every write");
            let item = items.next_element_seed(self.inner())?;
            self.path.truncate(length);
            if item.is_none() {
                break;
            }
        }
        Ok(())
    }

    fn visit_str<E: de::Error>(self, value: &str) -> Result<(), E> {
        self.store(value.as_bytes());
        Ok(())
    }

    fn visit_u64<E: de::Error>(self, value: u64) -> Result<(), E> {
        self.store_shown(value);
        Ok(())
    }

    fn visit_i64<E: de::Error>(self, value: i64) -> Result<(), E> {
        self.store_shown(value);
        Ok(())
    }

    fn visit_f64<E: de::Error>(self, value: f64) -> Result<(), E> {
        self.store_shown(value);
        Ok(())
    }

    fn visit_bool<E: de::Error>(self, value: bool) -> Result<(), E> {
        self.store_shown(value);
        Ok(())
    }

    fn visit_unit<E: de::Error>(self) -> Result<(), E> {
        Ok(())
    }
}

/// Appends the name of a field to a path.
struct Name<'a>(&'a mut Vec<u8>);

impl<'de> DeserializeSeed<'de> for Name<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, json: D) -> Result<(), D::Error> {
        json.deserialize_bytes(self)
    }
}

impl Visitor<'_> for Name<'_> {
    type Value = ();

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("the name of a field")
    }

    fn visit_bytes<E: de::Error>(self, name: &[u8]) -> Result<(), E> {
        if !self.0.is_empty() {
            self.0.push(b'.');
        }
        self.0.extend_from_slice(name);
        Ok(())
    }
}
