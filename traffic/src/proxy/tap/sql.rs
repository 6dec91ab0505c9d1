//! What the decoders of MySQL and PostgreSQL share. Neither decodes a login, so none is ever shown.

use std::collections::HashMap;
use std::hash::Hash;

use itertools::Itertools as _;

/// The most prepared statements that are remembered for a connection.
const STATEMENTS_MAX: usize = 1_000;

pub(super) const NULL: &str = "NULL";

pub(super) fn remember<K: Hash + Eq, V>(statements: &mut HashMap<K, V>, name: K, statement: V) {
    if statements.len() >= STATEMENTS_MAX {
        statements.clear();
    }
    statements.insert(name, statement);
}

/// A value as quoted text if it is printable, or else in hexadecimal.
pub(super) fn literal(bytes: &[u8]) -> String {
    match printable(bytes) {
        Some(text) => format!("'{text}'"),
        None => format!("0x{:02x}", bytes.iter().format("")),
    }
}

pub(super) fn printable(bytes: &[u8]) -> Option<&str> {
    let is_binary = |it: char| it.is_control() && !it.is_whitespace();
    str::from_utf8(bytes).ok().filter(|text| !text.contains(is_binary))
}

/// A prepared statement with the values of its parameters.
pub(super) fn execution(statement: &str, values: &[String]) -> String {
    if values.is_empty() { statement.to_owned() } else { format!("{statement} {}", row(values)) }
}

pub(super) fn row(values: &[String]) -> String {
    format!("[{}]", values.join(", "))
}
