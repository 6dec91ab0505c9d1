//! What the decoders of MySQL and PostgreSQL share. Neither decodes a login, so none is ever shown.

use std::borrow::Cow;
use std::collections::HashMap;
use std::hash::Hash;

use encoding_rs::GBK;
use history::timeline::meaning::{Access, Meaning};
use itertools::Itertools as _;
use strategies::net::sql::lexer::Lexer;

use super::observer::Execution;
use super::statement::{Action, Sql};
use super::view::View;

/// The most prepared statements that are remembered for a connection.
const STATEMENTS_MAX: usize = 1_000;

pub(super) const NULL: &str = "NULL";

/// Stores a prepared statement. At the limit, all others are forgotten first.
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

/// The text of `bytes`, unless it cannot be decoded or has control characters other than
/// whitespace.
pub(super) fn printable(bytes: &[u8]) -> Option<Cow<'_, str>> {
    let is_binary = |it: char| it.is_control() && !it.is_whitespace();
    decoded(bytes).filter(|text| !text.contains(is_binary))
}

/// What a client sends at once.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Request {
    pub(super) executed: Vec<Execution>,
    /// Preparations and pings, which are shown if nothing is executed.
    pub(super) others: Vec<String>,
}

impl Request {
    pub(super) fn execute(&mut self, text: String, values: Vec<String>) {
        self.executed.push(Execution { text, values });
    }

    /// The name of its first statement, and the effect of them all.
    pub(super) fn meaning(&self, lexer: Lexer) -> Meaning {
        let statements =
            self.executed.iter().flat_map(|it| Sql::split(lexer, &it.text)).collect_vec();
        let Some(first) = statements.first() else {
            let name = self.others.first().and_then(|other| other.split(' ').next());
            return Meaning::of_request(name.unwrap_or_default(), Access::Neutral);
        };

        let effect = match statements.iter().map(Sql::action).fold(Action::Nothing, Action::max) {
            Action::Nothing => Access::Neutral,
            Action::Read => Access::Read,
            Action::Lock | Action::Opaque => Access::Opaque,
            Action::Rollback | Action::Commit => Access::EndsTransaction,
            Action::Write => Access::Write,
        };
        Meaning::of_request(&first.keyword().to_ascii_uppercase(), effect)
    }

    /// The text of each statement, followed by its parameters if it has any.
    pub(super) fn shown(&self, lexer: Lexer, view: &View) -> Vec<String> {
        let show = |Execution { text, values }: &Execution| {
            let text = view.statement(lexer, text);
            if values.is_empty() { text } else { format!("{text} {}", view.row(values)) }
        };
        if self.executed.is_empty() {
            self.others.iter().map(|other| view.statement(lexer, other)).collect()
        } else {
            self.executed.iter().map(show).collect()
        }
    }
}

/// Text in UTF-8 or GBK.
fn decoded(bytes: &[u8]) -> Option<Cow<'_, str>> {
    str::from_utf8(bytes)
        .ok()
        .map(Cow::from)
        .or_else(|| GBK.decode_without_bom_handling_and_without_replacement(bytes))
}

/// A statement or a message, which may hold binary strings.
pub(super) fn text(bytes: &[u8]) -> String {
    decoded(bytes).unwrap_or_else(|| String::from_utf8_lossy(bytes)).into()
}
