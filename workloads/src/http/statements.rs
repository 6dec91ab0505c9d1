//! The SQL and the Redis commands in a scenario, with which the controller creates and reads the
//! application's data. This module validates them, and the controller runs them.

use strategies::application::redis_command::redis_words;
use strategies::application::setup::Several;
use strategies::application::template::variables;
use strategies::net::protocol::{MYSQL, POSTGRES, REDIS};
use strategies::strategy::{BackendKind, OptionError};

use super::request::ITEM;
use super::settings::{Written, WrittenStatements};
use crate::range::invalid;

/// The backends that run statements, by their names in a scenario.
const BACKENDS: [(&str, BackendKind); 3] = [
    (REDIS.product, BackendKind::Redis),
    (MYSQL.product, BackendKind::MySql),
    (POSTGRES.product, BackendKind::Postgres),
];

/// SQL or a Redis command from the scenario.
#[derive(Debug, Clone)]
pub struct Statement {
    /// The option that the statement is written under, such as `reset`.
    pub option: &'static str,
    /// The backend to run it on; `None` for the application's only SQL backend.
    pub backend: Option<BackendKind>,
    /// The text, with its variables not yet filled in.
    pub text: String,
    /// The words of a Redis command; empty for SQL.
    pub words: Vec<String>,
}

impl Statement {
    /// Validates the statements that are `written` under `option`. See [`Self::new`] for `allowed`.
    pub(crate) fn list(
        option: &'static str,
        written: &WrittenStatements,
        allowed: Option<&[&str]>,
    ) -> Result<Vec<Self>, OptionError> {
        let statements = Several::of(written.as_ref());
        statements.iter().map(|statement| Self::new(option, statement, allowed)).collect()
    }

    /// Validates a required query for the data of all items. SQL must select all items at once,
    /// while a Redis command runs for each. Errors suggest `SELECT {example}`.
    pub(crate) fn query(
        option: &'static str,
        written: Option<&Written>,
        example: &str,
    ) -> Result<Self, OptionError> {
        let Some(written) = written else {
            return invalid(
                option,
                format!("a query is required, as in {option}: SELECT {example}"),
            );
        };
        let query = Self::new(option, written, Some(&[ITEM]))?;

        if query.is_sql() && query.uses(ITEM) {
            return invalid(option, format!("select all items at once: SELECT {example}"));
        }
        if !query.is_sql() && !query.uses(ITEM) {
            return invalid(option, "a Redis command runs for each item, and needs {{item}}");
        }
        Ok(query)
    }

    /// Validates one statement, which may use the `allowed` variables. `None` allows the variables
    /// of a user: any name but `item` and `stock`, because the users file is not known yet.
    pub(super) fn new(
        option: &'static str,
        written: &Written,
        allowed: Option<&[&str]>,
    ) -> Result<Self, OptionError> {
        let (backend, text) = backend_and_text(option, written)?;

        let is_allowed = |name: &str| match allowed {
            Some(names) => names.contains(&name),
            None => ![ITEM, "stock"].contains(&name),
        };
        if let Some(name) = variables(text).find(|name| !is_allowed(name)) {
            return invalid(option, format!("`{name}` is not a variable of `{option}`"));
        }

        let text = text.trim().trim_end_matches(';').to_owned();
        let words = match backend {
            Some(BackendKind::Redis) => redis_words(&text),
            _ if text.is_empty() => None,
            _ => Some(Vec::new()),
        };
        let Some(words) = words else {
            return invalid(option, "a statement is empty, or has an unclosed quote");
        };
        Ok(Self { option, backend, text, words })
    }

    /// Whether the statement is SQL, rather than a Redis command.
    pub(super) const fn is_sql(&self) -> bool {
        self.words.is_empty()
    }

    /// Whether the statement uses the variable `name`.
    pub fn uses(&self, name: &str) -> bool {
        variables(&self.text).any(|variable| variable == name)
    }
}

/// The backend that `written` names, if any, and the text of its statement.
fn backend_and_text<'a>(
    option: &str,
    written: &'a Written,
) -> Result<(Option<BackendKind>, &'a str), OptionError> {
    let by_backend = match written {
        Written::Sql(text) => return Ok((None, text)),
        Written::On(by_backend) => by_backend,
    };

    let named = BACKENDS.iter().find_map(|(name, kind)| Some((*kind, by_backend.get(*name)?)));
    match named {
        Some((kind, text)) if by_backend.len() == 1 => Ok((Some(kind), text)),
        _ => {
            let known = BACKENDS.map(|(name, _)| name).join(", ");
            // YAML reads unquoted text with a colon and a space as a map.
            let remedy = "and put SQL that contains `: ` in quotes";
            invalid(option, format!("name one backend of {known}, {remedy}"))
        }
    }
}
