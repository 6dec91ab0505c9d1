//! The statements and queries that the controller runs for a workload.

use strategies::internal::application::{Several, redis_words, variables};
use strategies::net::protocol::{MYSQL, POSTGRES, REDIS};
use strategies::strategy::{BackendKind, OptionError};

use super::settings::{Written, WrittenStatements};
use crate::range::invalid;

/// The backends that take statements.
const STORES: [(&str, BackendKind); 3] = [
    (REDIS.product, BackendKind::Redis),
    (MYSQL.product, BackendKind::MYSQL),
    (POSTGRES.product, BackendKind::Postgres),
];

/// A statement of the scenario.
#[derive(Debug, Clone)]
pub struct Statement {
    /// The option that it is in.
    pub option: &'static str,
    /// Its backend; `None` for the one SQL backend of the application.
    pub backend: Option<BackendKind>,
    /// Its text, with variables.
    pub text: String,
    /// The words of a Redis command; empty for SQL.
    pub words: Vec<String>,
}

impl Statement {
    /// The statements that are `written` for `option`.
    pub(crate) fn list(
        option: &'static str,
        written: &WrittenStatements,
        allowed: Option<&[&str]>,
    ) -> Result<Vec<Self>, OptionError> {
        Several::of(written.as_ref()).iter().map(|it| Self::new(option, it, allowed)).collect()
    }

    /// A required query for the rows of all items.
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
        let query = Self::new(option, written, Some(&["item"]))?;
        match (query.words.is_empty(), query.uses("item")) {
            (true, true) => invalid(option, format!("select all items at once: SELECT {example}")),
            (false, false) => {
                invalid(option, "a Redis command runs for each item, and needs {{item}}")
            }
            _ => Ok(query),
        }
    }

    /// `allowed` are the variables that it may use; `None` for those of a user.
    pub(super) fn new(
        option: &'static str,
        written: &Written,
        allowed: Option<&[&str]>,
    ) -> Result<Self, OptionError> {
        let (backend, text) = match written {
            Written::Sql(text) => (None, text),
            Written::On(map) => {
                let named = STORES.iter().find_map(|(name, kind)| Some((*kind, map.get(*name)?)));
                let Some((kind, text)) = named.filter(|_| map.len() == 1) else {
                    let known = STORES.map(|it| it.0).join(", ");
                    let remedy = "and put SQL that contains `: ` in quotes";
                    return invalid(option, format!("name one backend of {known}, {remedy}"));
                };
                (Some(kind), text)
            }
        };
        let is_allowed = |name: &&str| match allowed {
            Some(names) => names.contains(name),
            None => !["item", "stock"].contains(name),
        };
        if let Some(name) = variables(text).find(|it| !is_allowed(it)) {
            return invalid(option, format!("`{name}` is not a variable of `{option}`"));
        }
        let text = text.trim().trim_end_matches(';').to_owned();
        let words = match backend {
            Some(BackendKind::Redis) => redis_words(&text),
            _ => (!text.is_empty()).then(Vec::new),
        };
        match words {
            Some(words) => Ok(Self { option, backend, text, words }),
            None => invalid(option, "a statement is empty, or has an unclosed quote"),
        }
    }

    /// Whether it has the variable `name`.
    pub fn uses(&self, name: &str) -> bool {
        variables(&self.text).any(|it| it == name)
    }
}
