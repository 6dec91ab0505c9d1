//! Reads from the tokens of a SQL statement what it does, and to which tables.

use itertools::Itertools as _;
use strategies::internal::sql::{Lexer, Token};

const CHANGES: &str = "delete insert merge replace truncate update";

/// The statements that access no rows.
const HARMLESS: &str = "begin close deallocate declare desc describe discard explain fetch listen notify \
    prepare release reset rollback savepoint set show start unlisten unlock use xa";

/// The functions that drivers and pools call. Any other may write.
const PURE: &str = "cast coalesce connection_id convert_tz current_database current_schema current_setting \
    currval database found_rows last_insert_id lastval nextval now pg_backend_pid pg_sleep row_count select \
    set_config sleep unix_timestamp user uuid version";

/// The words that may precede the name of a table, and those that end a list of tables.
const MODIFIERS: &str = "delayed high_priority ignore into lateral low_priority only table";
const CLAUSES: &str =
    "for group having limit order returning select set union value values where window";

/// Stands for a string or a number.
const LITERAL: &str = "?";

/// Precedes a quoted name, which is no keyword.
const QUOTED: char = '`';

pub(super) fn is_among(word: &str, words: &str) -> bool {
    words.split(' ').any(|listed| listed == word)
}

/// What a statement does. Of several in one request, the greatest counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Action {
    Nothing,
    Read,
    Lock,
    Rollback,
    Commit,
    Write,
    /// A routine or an unknown statement, which may write to any table.
    Opaque,
}

/// The tokens of one statement in lower case, without its comments and its values.
pub(super) struct Sql(Vec<String>);

impl Sql {
    pub(super) fn split(lexer: Lexer, text: &str) -> Vec<Self> {
        let lower = |bytes| String::from_utf8_lossy(bytes).to_lowercase();
        let word = |Token { text, .. }| match text {
            [b'"', ..] if lexer == Lexer::MySql => LITERAL.to_owned(),
            [b'`' | b'"', name @ .., _] => format!("{QUOTED}{}", lower(name)),
            [b'\'' | b'$' | b'0'..=b'9', ..] | [_, b'\'', ..] => LITERAL.to_owned(),
            _ => lower(text),
        };
        let code = lexer
            .tokens(text.as_bytes())
            .filter(|token| token.is_code && !token.text.starts_with(b"/*"));
        let words = code.map(word).collect_vec();
        words
            .split(|word| word == ";")
            .filter(|words| !words.is_empty())
            .map(|words| Self(words.to_vec()))
            .collect()
    }

    pub(super) fn in_any_dialect(text: &str) -> Vec<Self> {
        [Lexer::MySql, Lexer::Postgres]
            .into_iter()
            .flat_map(|lexer| Self::split(lexer, text))
            .collect()
    }

    pub(super) fn mentions(&self, name: &str) -> bool {
        self.words().map(|word| word.trim_start_matches(QUOTED)).contains(&*name.to_lowercase())
    }

    fn words(&self) -> impl Iterator<Item = &str> + Clone {
        self.0.iter().map(String::as_str)
    }

    fn has(&self, phrase: &[&str]) -> bool {
        self.0.windows(phrase.len()).any(|words| words == phrase)
    }

    /// What its executions with other values, or on other shards, have in common.
    pub(super) fn outline(&self) -> String {
        self.words()
            .filter(|word| is_name(word) && *word != "null")
            .join(" ")
            .replace(char::is_numeric, "")
    }

    pub(super) fn action(&self) -> Action {
        match self.words().find(|word| *word != "(").unwrap_or_default() {
            "commit" | "end" => Action::Commit,
            "xa" if self.has(&["commit"]) => Action::Commit,
            "rollback" | "abort" if !self.has(&["to"]) => Action::Rollback,
            "lock" => Action::Lock,
            "select" | "with" | "do" => self.action_of_query(),
            "set" if self.has(&["set", "statement"]) => self.action_of_query(),
            first if is_among(first, CHANGES) => Action::Write,
            first if is_among(first, HARMLESS) => Action::Nothing,
            _ => Action::Opaque,
        }
    }

    fn action_of_query(&self) -> Action {
        let pairs = self.words().tuple_windows();
        let mut calls = pairs
            .clone()
            .filter(|(name, next)| *next == "(" && is_name(name))
            .map(|(name, _)| name);
        let changes = |(before, word, after)| {
            is_among(word, CHANGES) && is_among(before, "( )") && after != "("
        };
        let locks_rows =
            |(before, word)| is_among(before, "for key in") && is_among(word, "update share");
        if self.words().tuple_windows().any(changes)
            || self.words().next() == Some("set") && !self.has(&["for", "select"])
        {
            Action::Write
        } else if pairs.clone().any(locks_rows)
            || calls.clone().any(|name| name.ends_with("_lock") || name.contains("advisory"))
        {
            Action::Lock
        } else if self.has(&["from"]) {
            Action::Read
        } else if calls.all(|name| is_among(name, PURE)) {
            Action::Nothing
        } else {
            Action::Opaque
        }
    }

    /// Whether it commits an open transaction by the way, as MySQL does for these.
    pub(super) fn commits_implicitly(&self) -> bool {
        self.has(&["set", "autocommit"])
            || self.has(&["start", "transaction"])
            || self.0[0] == "begin"
    }

    /// Whether it is an `UPDATE` that requires a lower bound, as in `WHERE stock > 0`.
    pub(super) fn is_conditional(&self) -> bool {
        self.0[0] == "update"
            && self
                .words()
                .skip_while(|word| *word != "where")
                .tuple_windows()
                .any(|(before, sign)| sign == ">" && before != "<")
    }

    /// The tables that it names. Of an `INSERT`, that is only its target.
    pub(super) fn tables(&self) -> Vec<&str> {
        let inserts = is_among(&self.0[0], "insert replace");
        let mut tables = Vec::new();
        let mut outer = Vec::new();
        let mut is_due = false;
        let mut is_in_list = false;
        for (before, word, after) in
            [""].into_iter().chain(self.words()).chain([""]).tuple_windows()
        {
            match word {
                "(" => outer.push(std::mem::replace(&mut is_in_list, is_due)),
                ")" => (is_due, is_in_list) = (false, outer.pop().unwrap_or_default()),
                "," => is_due = is_in_list,
                "update" if is_among(before, "for key do") && self.0[0] != "set" => {}
                "from" | "join" | "straight_join" | "update" => (is_due, is_in_list) = (true, true),
                "insert" | "replace" | "merge" | "truncate" if after != "(" => is_due = true,
                _ if is_due && (word == "." || after == "." || is_among(word, MODIFIERS)) => {}
                _ if before != "." && is_among(word, CLAUSES) => {
                    (is_due, is_in_list) = (false, false);
                }
                _ => tables.extend(
                    (std::mem::take(&mut is_due) && is_name(word))
                        .then(|| word.trim_start_matches(QUOTED)),
                ),
            }
        }
        tables.truncate(if inserts { 1 } else { usize::MAX });
        tables
    }
}

fn is_name(word: &str) -> bool {
    word.trim_start_matches(QUOTED).starts_with(|sign: char| sign.is_alphanumeric() || sign == '_')
}

#[cfg(test)]
mod tests {
    use super::Action::{Commit, Lock, Nothing, Opaque, Read, Rollback, Write};
    use super::*;

    #[test]
    fn statements_have_their_action_and_their_tables() {
        for (text, action, tables) in [
            ("ROLLBACK TO SAVEPOINT a", Nothing, ""),
            ("rollback", Rollback, ""),
            ("XA COMMIT 'a'", Commit, ""),
            ("-- a\n/* b */ /* select */UPDATE goods SET a = 1, b = 'from orders'", Write, "goods"),
            ("BEGIN;UPDATE shop.`Goods` g JOIN stock ON 1 SET a = 1", Write, "goods stock"),
            (
                "SELECT a, b FROM goods g, (SELECT c, d FROM x) y, stock s ORDER BY a, b",
                Read,
                "goods x stock",
            ),
            ("SELECT `from` a FROM `order` JOIN shop.order", Read, "order order"),
            ("SELECT * FROM goods FOR UPDATE NOWAIT", Lock, "goods"),
            ("SELECT GET_LOCK('a', 1)", Lock, ""),
            (
                "INSERT IGNORE INTO log SELECT 1 FROM goods ON DUPLICATE KEY UPDATE stock = 1",
                Write,
                "log",
            ),
            (
                "WITH a AS (UPDATE goods SET b = 1) INSERT INTO orders VALUES (1)",
                Write,
                "goods orders",
            ),
            ("SET STATEMENT max_statement_time=1 FOR UPDATE goods SET a = 1", Write, "goods"),
            ("SELECT @@session.transaction_read_only, LAST_INSERT_ID()", Nothing, ""),
            ("SELECT sell(1, 2)", Opaque, ""),
            ("EXECUTE sell USING @a", Opaque, ""),
        ] {
            let sql = Sql::split(Lexer::MySql, text).pop().unwrap();
            assert_eq!((sql.action(), &*sql.tables().join(" ")), (action, tables), "{text}");
        }
    }
}
