//! Spring's view of a file: values under dotted names, from YAML or from the `.properties` format.

use std::path::Path;

use itertools::Itertools;

use super::document::line_at;
use crate::scenario::syntax::yaml::{Node, Shape};

/// One value of a file.
#[derive(Clone)]
pub(super) struct Property {
    pub(super) name: String,
    /// The line of its name.
    pub(super) line: usize,
    /// The items of a list are separated by commas.
    pub(super) value: String,
    /// The line on which its value starts.
    pub(super) value_line: usize,
}

/// The last of `properties` whose name is `wanted`.
pub(super) fn find(properties: &[Property], wanted: impl Fn(&str) -> bool) -> Option<&Property> {
    properties.iter().rfind(|property| wanted(&property.name))
}

/// The values in and below `node`, which was parsed from `text`.
pub(super) fn flatten(node: &Node, text: &str) -> Vec<Property> {
    let Shape::Map(pairs) = &node.shape else { return Vec::new() };
    let scalar = |node: &Node| match &node.shape {
        Shape::Scalar(scalar) => scalar.text.clone(),
        Shape::List(_) | Shape::Map(_) => String::new(),
    };

    let mut found = Vec::new();
    for pair in pairs {
        let inner = flatten(&pair.value, text);
        if inner.is_empty() {
            let value = match &pair.value.shape {
                Shape::List(items) => items.iter().map(scalar).join(","),
                _ => scalar(&pair.value),
            };

            // The text of a block scalar starts on the line after its key.
            let after_key = text.get(pair.place.end..).unwrap_or_default();
            let is_block = after_key.trim_start_matches([':', ' ']).starts_with(['|', '>']);
            let line = line_at(text, pair.place.start);
            let value_line = if is_block { line + 1 } else { line };
            found.push(Property { name: pair.key.clone(), line, value, value_line });
        }
        found.extend(inner.into_iter().map(|property| Property {
            name: format!("{}.{}", pair.key, property.name),
            ..property
        }));
    }
    found
}

/// Whether the file at `path` has the `.properties` format, by its name or its first entry.
pub(crate) fn is_properties(path: &str, text: &str) -> bool {
    let mut entries =
        text.lines().map(str::trim).filter(|line| !line.is_empty() && !is_comment(line));
    let first = entries.next().and_then(|line| line.split_once('='));
    Path::new(path).extension().is_some_and(|extension| extension == "properties")
        || first.is_some_and(|(name, _)| !name.trim_end().contains([':', ' ']))
}

fn is_comment(line: &str) -> bool {
    line.starts_with(['#', '!'])
}

/// The documents of a `.properties` file, which Spring separates with `#---`.
pub(super) fn documents(text: &str) -> Vec<Vec<Property>> {
    let mut documents = Vec::new();
    let mut current = Vec::new();
    let mut lines = text.lines().map(str::trim_start).zip(1..);
    while let Some((first, line)) = lines.next() {
        if ["#---", "!---"].contains(&first.trim_end()) {
            documents.push(std::mem::take(&mut current));
        }
        if first.is_empty() || is_comment(first) {
            continue;
        }

        // An odd number of backslashes at the end of a line continues the entry on the next one.
        let mut entry = first.to_owned();
        let mut value_line = line;
        let mut last = first;
        while (last.len() - last.trim_end_matches('\\').len()) % 2 == 1 {
            entry.pop();
            let (_, value_so_far) = split(&entry);
            if value_line == line && value_so_far.is_empty() {
                value_line += 1;
            }
            last = lines.next().map_or("", |(next, _)| next);
            entry.push_str(last);
        }

        let (name, value) = split(&entry);
        current.push(Property { name: name.to_owned(), line, value: unescape(value), value_line });
    }
    documents.push(current);
    documents
}

/// Splits `name=value`, `name: value` or `name value`.
fn split(entry: &str) -> (&str, &str) {
    let (name, rest) = entry.split_at(entry.find(['=', ':', ' ', '\t']).unwrap_or(entry.len()));
    let rest = rest.trim_start();
    (name, rest.strip_prefix(['=', ':']).unwrap_or(rest).trim_start())
}

fn unescape(value: &str) -> String {
    // A `\u` escape is a UTF-16 code unit, so one character may take two of them.
    let mut units = Vec::new();
    let mut signs = value.chars();
    while let Some(sign) = signs.next() {
        let escaped = if sign == '\\' { signs.next() } else { None };
        let plain = match escaped {
            Some('u') => {
                let digits: String = signs.by_ref().take(4).collect();
                units.push(u16::from_str_radix(&digits, 16).unwrap_or(0xfffd));
                continue;
            }
            Some('n') => '\n',
            Some('r') => '\r',
            Some('t') => '\t',
            _ => escaped.unwrap_or(sign),
        };
        units.extend_from_slice(plain.encode_utf16(&mut [0; 2]));
    }
    String::from_utf16_lossy(&units)
}
