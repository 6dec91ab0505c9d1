//! Recognises the tables, keys and statements that a workload tests, from the scenario's own
//! queries.

use itertools::Itertools as _;
use proxy::tap::observer::Execution;
use proxy::tap::statement::Sql;
use workloads::http::statements::Statement;

/// What a command accesses.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub struct Topics {
    /// The state of an item: its stock, or what invariants read and `each-item` creates.
    pub stock: bool,
    pub orders: bool,
    pub rebuild: bool,
}

/// The tables and keys that some queries read.
#[derive(Debug, Clone, Default)]
pub(super) struct Source {
    tables: Vec<String>,
    /// Redis keys, each as the texts around its `{{item}}`.
    keys: Vec<Vec<String>>,
}

impl Source {
    pub(super) fn of<'a>(statements: impl IntoIterator<Item = &'a Statement>) -> Self {
        let mut source = Self::default();
        for Statement { text, words, .. } in statements {
            if words.is_empty() {
                let readings = Sql::in_any_dialect(text);
                source.tables.extend(readings.iter().flat_map(Sql::tables).map(str::to_owned));
            }

            // The first argument of a Redis command is a key, and so is any other that is built
            // around the item.
            for (index, word) in words.iter().enumerate() {
                if index == 1 || word.contains("{{item}}") && word != "{{item}}" {
                    source.keys.push(word.split("{{item}}").map(str::to_owned).collect());
                }
            }
        }
        source
    }

    /// Whether `word` is one of the keys, for any item.
    fn has_key(&self, word: &[u8]) -> bool {
        self.keys.iter().any(|key| match &key[..] {
            [whole] => word == whole.as_bytes(),
            [before, after] => {
                let item = word.strip_prefix(before.as_bytes());
                let item = item.and_then(|rest| rest.strip_suffix(after.as_bytes()));
                item.is_some_and(|rest| rest.iter().all(u8::is_ascii_digit))
            }
            _ => false,
        })
    }
}

/// The pattern for a part of a statement, in which `*` is any text. It begins and ends with whole
/// words.
#[derive(Debug, Clone)]
pub(super) struct Pattern {
    parts: Vec<String>,
    /// Whether a statement must also name the current item.
    needs_item: bool,
}

/// `sql` in lower case, without quotes around names and with single spaces.
fn normalised(sql: &str) -> String {
    sql.to_lowercase().replace(['`', '"'], "").split_whitespace().join(" ")
}

impl Pattern {
    pub(super) fn new(written: &str, needs_item: bool) -> Self {
        Self {
            parts: normalised(&written.replace("{{item}}", "*"))
                .split('*')
                .map(str::to_owned)
                .collect(),
            needs_item,
        }
    }

    fn matches(&self, statement: &str) -> bool {
        let text = normalised(statement);
        let is_in_name = |sign: char| sign.is_alphanumeric() || sign == '_';
        let splits_word =
            |at: usize| text[..at].ends_with(is_in_name) && text[at..].starts_with(is_in_name);

        // Find the parts from left to right. Only the two ends of the pattern must be word
        // boundaries.
        let mut from = 0;
        for (index, part) in self.parts.iter().enumerate() {
            let is_first = index == 0;
            let is_last = index + 1 == self.parts.len();
            let end = text[from..]
                .match_indices(part)
                .map(|(offset, _)| from + offset)
                .filter(|start| !(is_first && splits_word(*start)))
                .map(|start| start + part.len())
                .find(|end| !(is_last && splits_word(*end)));

            let Some(end) = end else { return false };
            from = end;
        }
        true
    }
}

/// Where the state of items and their orders are, or what rebuilds a cache.
#[derive(Debug, Clone, Default)]
pub struct Data {
    pub(super) stock: Source,
    pub(super) orders: Source,
    pub(super) rebuild: Option<Pattern>,
    /// The item that was created last.
    pub(super) item: u64,
}

impl Data {
    fn topics(&self, accesses: impl Fn(&Source) -> bool) -> Topics {
        Topics { stock: accesses(&self.stock), orders: accesses(&self.orders), rebuild: false }
    }

    /// The topics of a Redis command with these `words`. `None` stands for a command that may use
    /// any key.
    pub(super) fn of_keys(&self, words: Option<&[&[u8]]>) -> Topics {
        self.topics(|source| {
            !source.keys.is_empty()
                && words.is_none_or(|words| words.iter().any(|word| source.has_key(word)))
        })
    }

    /// The topics of the `executed` statements on these `tables`. `None` stands for statements that
    /// may use any table.
    pub(super) fn of_statements(&self, executed: &[Execution], tables: Option<&[&str]>) -> Topics {
        let item = self.item.to_string();
        let rebuilds = |pattern: &Pattern, Execution { text, values }: &Execution| {
            pattern.matches(text)
                && (!pattern.needs_item
                    || values.iter().chain([text]).any(|part| part.contains(&item)))
        };
        let rebuild = self
            .rebuild
            .as_ref()
            .is_some_and(|pattern| executed.iter().any(|execution| rebuilds(pattern, execution)));

        let is_named = |table: &String| tables.is_none_or(|tables| tables.contains(&&**table));
        Topics { rebuild, ..self.topics(|source| source.tables.iter().any(is_named)) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pattern_matches_whole_names_unless_it_has_a_wildcard() {
        let matches = |pattern| {
            ["select a from `goods` g", "SELECT * FROM goods_image"]
                .map(|text| Pattern::new(pattern, false).matches(text))
        };
        assert_eq!(matches("SELECT * FROM goods"), [true, false]);
        assert_eq!(matches("FROM goods*"), [true, true]);
        assert_eq!(matches("image"), [false, false]);
    }
}
