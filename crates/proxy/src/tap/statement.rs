//! Reads from the tokens of a SQL statement what it does, and to which tables.

use itertools::Itertools as _;
use strategies::net::sql::lexer::{Lexer, Token};
use text::words::is_among;

/// The statements that change rows.
const CHANGES: &str = "delete insert merge replace truncate update";

/// The statements that access no rows.
const HARMLESS: &str = "begin close deallocate declare desc describe discard explain fetch listen notify \
    prepare release reset rollback savepoint set show start unlisten unlock use xa";

/// The functions that drivers and pools call. Any other may write.
const PURE: &str = "cast coalesce connection_id convert_tz current_database current_schema current_setting \
    currval database found_rows last_insert_id lastval nextval now pg_backend_pid pg_sleep row_count select \
    set_config sleep unix_timestamp user uuid version";

/// The words that may precede the name of a table.
const MODIFIERS: &str = "delayed high_priority ignore into lateral low_priority only table";

/// The words that end a list of tables.
const CLAUSES: &str =
    "for group having limit order returning select set union value values where window";

/// Stands for a string or a number.
const LITERAL: &str = "?";

/// Precedes a quoted name, which is no keyword.
const QUOTED: char = '`';

/// What a statement does. Of several in one request, the greatest counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Action {
    /// It accesses no rows.
    Nothing,
    /// It reads rows.
    Read,
    /// It takes or releases a lock.
    Lock,
    /// It rolls the transaction back.
    Rollback,
    /// It commits the transaction.
    Commit,
    /// It changes rows.
    Write,
    /// A routine or an unknown statement, which may write to any table.
    Opaque,
}

/// The tokens of one statement in lower case, without its comments and its values.
#[derive(Debug)]
pub struct Sql(Vec<String>);

impl Sql {
    /// The statements in `text`.
    pub fn split(lexer: Lexer, text: &str) -> Vec<Self> {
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

    /// The statements in `text` as MySQL reads it, followed by those that PostgreSQL would read.
    pub fn in_any_dialect(text: &str) -> Vec<Self> {
        [Lexer::MySql, Lexer::Postgres]
            .into_iter()
            .flat_map(|lexer| Self::split(lexer, text))
            .collect()
    }

    /// Whether `name` is one of its words.
    pub fn mentions(&self, name: &str) -> bool {
        self.words().map(|word| word.trim_start_matches(QUOTED)).contains(&*name.to_lowercase())
    }

    fn words(&self) -> impl Iterator<Item = &str> + Clone {
        self.0.iter().map(String::as_str)
    }

    fn has(&self, phrase: &[&str]) -> bool {
        self.0.windows(phrase.len()).any(|words| words == phrase)
    }

    /// What the statement has in common with its executions with other values, or on other shards.
    pub fn outline(&self) -> String {
        self.words()
            .filter(|word| is_name(word) && *word != "null")
            .join(" ")
            .replace(char::is_numeric, "")
    }

    /// The word that begins the statement.
    pub(super) fn keyword(&self) -> &str {
        self.words().find(|word| *word != "(").unwrap_or_default()
    }

    /// What the statement does.
    pub fn action(&self) -> Action {
        match self.keyword() {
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

        // A change within a query is next to a parenthesis, as in `WITH a AS (UPDATE ..)`. A word
        // such as `REPLACE` is a function if a parenthesis follows it.
        let is_nested_change = |(before, word, after)| {
            is_among(word, CHANGES) && is_among(before, "( )") && after != "("
        };
        // MariaDB's `SET STATEMENT .. FOR` may precede any statement.
        let wraps_change = self.words().next() == Some("set") && !self.has(&["for", "select"]);
        let locks_rows =
            |(before, word)| is_among(before, "for key in") && is_among(word, "update share");
        let is_lock_function = |name: &str| name.ends_with("_lock") || name.contains("advisory");

        if self.words().tuple_windows().any(is_nested_change) || wraps_change {
            Action::Write
        } else if pairs.clone().any(locks_rows) || calls.clone().any(is_lock_function) {
            Action::Lock
        } else if self.has(&["from"]) {
            Action::Read
        } else if calls.all(|name| is_among(name, PURE)) {
            Action::Nothing
        } else {
            Action::Opaque
        }
    }

    /// Whether MySQL commits an open transaction before it runs this statement.
    pub fn commits_implicitly(&self) -> bool {
        self.has(&["set", "autocommit"])
            || self.has(&["start", "transaction"])
            || self.0[0] == "begin"
    }

    /// Whether the statement is an `UPDATE` that requires a lower bound, as in `WHERE stock > 0`.
    pub fn is_conditional(&self) -> bool {
        self.0[0] == "update"
            && self
                .words()
                .skip_while(|word| *word != "where")
                .tuple_windows()
                .any(|(before, sign)| sign == ">" && before != "<")
    }

    /// The tables that the statement names. For an `INSERT`, that is only its target.
    pub fn tables(&self) -> Vec<&str> {
        let mut tables = Vec::new();
        // Whether the next name is a table.
        let mut expects_table = false;
        // Whether a comma is followed by another table, here and outside each open parenthesis.
        let mut is_in_list = false;
        let mut outer = Vec::new();

        for (before, word, after) in
            [""].into_iter().chain(self.words()).chain([""]).tuple_windows()
        {
            match word {
                "(" => {
                    outer.push(is_in_list);
                    is_in_list = expects_table;
                }
                ")" => {
                    expects_table = false;
                    is_in_list = outer.pop().unwrap_or_default();
                }
                "," => expects_table = is_in_list,
                // No table follows `FOR UPDATE`, `ON DUPLICATE KEY UPDATE` or `DO UPDATE`.
                "update" if is_among(before, "for key do") && self.0[0] != "set" => {}
                "from" | "join" | "straight_join" | "update" => {
                    expects_table = true;
                    is_in_list = true;
                }
                "insert" | "replace" | "merge" | "truncate" if after != "(" => expects_table = true,
                // Skip the schema of a qualified name, and words such as `INTO`.
                _ if expects_table
                    && (word == "." || after == "." || is_among(word, MODIFIERS)) => {}
                _ if before != "." && is_among(word, CLAUSES) => {
                    expects_table = false;
                    is_in_list = false;
                }
                _ => {
                    if expects_table && is_name(word) {
                        tables.push(word.trim_start_matches(QUOTED));
                    }
                    expects_table = false;
                }
            }
        }

        if is_among(&self.0[0], "insert replace") {
            tables.truncate(1);
        }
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
