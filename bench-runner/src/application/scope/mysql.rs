//! Finds the databases that SQL for MySQL selects or changes.
//!
//! A name such as `shop.wallets` counts where a statement names what it changes, and not in what it
//! reads. Keywords are recognised anywhere, so the bodies of routines and triggers are covered too.

use std::sync::LazyLock;

use regex::bytes::Regex;
use strategies::internal::sql::Lexer;

use super::reach::{Reach, Target};
use super::reader::{Reader, is_any, unquoted};

/// The reserved words after which a statement names the objects that it changes.
const CHANGES: &str = "ALTER CALL CREATE DROP INSERT LOAD OPTIMIZE RENAME REPLACE";

/// The words that end the list of changed objects.
const ENDS: &str =
    "BEGIN DO FOR LIKE ORDER REFERENCES RETURNING RETURNS SELECT SET VALUE VALUES WHERE";

/// The words after which `UPDATE` and `DELETE` are no statements.
const BEFORE_EVENTS: &str = "AFTER BEFORE FOR KEY ON";

/// The tokens after which a statement may begin. A word that is not reserved is a keyword only
/// there.
const BEFORE_STATEMENTS: &str = "; : ) BEGIN DO ELSE LOOP REPEAT ROW THEN";

/// The deepest SQL within strings that is read.
const NESTING_MAX: usize = 3;

/// The mode in which a string may end in a backslash.
static PLAIN_BACKSLASHES: LazyLock<Regex> =
    LazyLock::new(|| Regex::new("(?i-u)NO_BACKSLASH_ESCAPES").expect("the pattern is a constant"));

/// What a qualified name means at some point of a statement.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Clause {
    /// A column, or a table that is only read.
    Other,
    /// An object that is changed.
    Changed,
    /// A table of `UPDATE` or `DELETE`.
    Joined,
    /// A column in the condition of such a join.
    Condition,
}

struct Scanner<'a> {
    reader: Reader<'a>,
    /// What `DELIMITER` has set; empty for the semicolon.
    delimiter: &'a [u8],
    previous: &'a [u8],
    clause: Clause,
    /// The clauses around the open parentheses.
    outer: Vec<Clause>,
    /// Whether the strings of this statement may be prepared and run.
    has_dynamic_sql: bool,
    /// Whether this statement only names privileges or shows something.
    is_harmless: bool,
    /// How many strings this SQL is nested in.
    nesting: usize,
    /// What the SQL in strings reaches. It counts only if a statement is prepared somewhere.
    in_strings: Vec<Reach>,
    /// Whether any statement so far prepares or runs a string.
    prepares: bool,
}

/// The databases that `sql` selects or changes.
pub(super) fn reaches(sql: &[u8]) -> Vec<Reach> {
    let mut found = scan(sql, 0);
    if PLAIN_BACKSLASHES.is_match(sql) {
        let plain: Vec<_> =
            sql.iter().map(|byte| if *byte == b'\\' { b' ' } else { *byte }).collect();
        found.extend(scan(&plain, 0));
    }
    found
}

fn scan(sql: &[u8], nesting: usize) -> Vec<Reach> {
    let mut scanner = Scanner {
        reader: Reader::new(Lexer::MySql, sql),
        delimiter: b"",
        previous: b";",
        clause: Clause::Other,
        outer: Vec::new(),
        has_dynamic_sql: false,
        is_harmless: false,
        nesting,
        in_strings: Vec::new(),
        prepares: false,
    };
    while let Some(token) = scanner.next() {
        if scanner.previous == b";" && is_any(token, "DELIMITER") {
            scanner.read_delimiter();
        } else {
            scanner.read(token);
            scanner.previous = token;
        }
    }

    let mut found = scanner.reader.found;
    if scanner.prepares {
        found.extend(scanner.in_strings);
    }
    found
}

fn is_name(token: &[u8]) -> bool {
    let is_in_word =
        |byte: &u8| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'$' | 0x80..);
    matches!(token, [b'`' | b'"', ..])
        || token.iter().all(is_in_word) && !token.iter().all(u8::is_ascii_digit)
}

impl<'a> Scanner<'a> {
    /// The next token, and the number of bytes that it takes. A delimiter is returned as a
    /// semicolon.
    fn peek(&mut self) -> Option<(&'a [u8], usize)> {
        loop {
            let token = self.reader.peek()?;
            if !self.delimiter.is_empty() && self.reader.rest.starts_with(self.delimiter) {
                return Some((b";", self.delimiter.len()));
            }

            // The server runs what is in a comment such as `/*!40000 DROP DATABASE shop */`.
            if let [b'/', b'*', b'!', code @ ..] | [b'/', b'*', b'M', b'!', code @ ..] = token {
                let version = code.iter().take_while(|byte| byte.is_ascii_digit()).count();
                self.reader.skip(token.len() - code.len() + version);
            } else if self.reader.rest.starts_with(b"*/") && !self.reader.rest.starts_with(b"*/*") {
                self.reader.skip(2);
            } else if self.delimiter.is_empty() || matches!(token[0], b'`' | b'"' | b'\'') {
                return Some((token, token.len()));
            } else {
                // A delimiter such as `$$` may be attached to a word.
                let end =
                    token.windows(self.delimiter.len()).position(|bytes| bytes == self.delimiter);
                let word = &token[..end.unwrap_or(token.len())];
                return Some((word, word.len()));
            }
        }
    }

    fn next(&mut self) -> Option<&'a [u8]> {
        let (token, length) = self.peek()?;
        self.reader.skip(length);
        Some(token)
    }

    fn is_followed_by(&mut self, keywords: &str) -> bool {
        self.peek().is_some_and(|(token, _)| is_any(token, keywords))
    }

    fn read(&mut self, token: &'a [u8]) {
        match token {
            b";" => {
                self.clause = Clause::Other;
                self.outer.clear();
                self.has_dynamic_sql = false;
                self.is_harmless = false;
            }
            _ if self.is_harmless => {}
            b"(" => {
                self.outer.push(self.clause);
                if self.clause != Clause::Joined {
                    self.clause = Clause::Other;
                }
            }
            b")" => self.clause = self.outer.pop().unwrap_or(Clause::Other),
            b"," if self.clause == Clause::Condition => self.clause = Clause::Joined,
            [b'\'' | b'"', ..] if self.has_dynamic_sql => self.read_string(token),
            // The second part of a name, a variable, or the host of a user.
            _ if matches!(self.previous, b"." | b"@") => {}
            _ if is_name(token) && self.is_followed_by(".") => self.read_qualifier(token),
            [b'A'..=b'Z' | b'a'..=b'z', ..] => self.read_word(token),
            _ => {}
        }
    }

    fn read_delimiter(&mut self) {
        let line = self.reader.take_line();
        let delimiter = line.split(u8::is_ascii_whitespace).next().unwrap_or_default();
        self.delimiter = if delimiter == b";" { b"" } else { delimiter };
    }

    /// Scans the string `token` as SQL.
    fn read_string(&mut self, token: &[u8]) {
        if self.nesting < NESTING_MAX {
            let sql = unquoted(token).replace("\\'", "'").replace("\\n", " ");
            let line = self.reader.line();
            let inner = scan(sql.as_bytes(), self.nesting + 1);
            self.in_strings.extend(inner.into_iter().map(|reach| Reach { line, ..reach }));
        }
    }

    /// Reads a `name` that is followed by a dot, and so may be a database.
    fn read_qualifier(&mut self, name: &[u8]) {
        // `DELETE a.* FROM ..` names a table, not its database.
        let is_database = !self.reader.rest[1..].trim_ascii_start().starts_with(b"*");
        if is_database && matches!(self.clause, Clause::Changed | Clause::Joined) {
            self.reader.note(Target::Database(unquoted(name)));
        }
    }

    fn read_word(&mut self, word: &[u8]) {
        let starts_statement = is_any(self.previous, BEFORE_STATEMENTS);

        if is_any(word, "GRANT REVOKE SHOW") && starts_statement {
            self.is_harmless = true;
        } else if is_any(word, "USE") && !self.is_followed_by("INDEX KEY") {
            self.read_database();
        } else if is_any(word, "DATABASE SCHEMA")
            && is_any(self.previous, "ALTER CREATE DROP REPLACE")
        {
            while self.is_followed_by("IF NOT EXISTS") {
                self.next();
            }
            // `ALTER DATABASE` without a name is for the current one.
            if !self
                .is_followed_by("CHAR CHARACTER CHARSET COLLATE COMMENT DEFAULT ENCRYPTION READ")
            {
                self.read_database();
            }
        } else {
            let prepares = is_any(word, "PREPARE IMMEDIATE");
            self.prepares |= prepares;
            self.has_dynamic_sql |=
                prepares || starts_statement && is_any(word, "DECLARE SELECT SET");

            // Rows are most of a dump, and name nothing.
            let has_rows = is_any(word, "VALUES") && self.clause == Clause::Changed;
            if has_rows && self.delimiter.is_empty() && self.is_followed_by("(") {
                self.reader.skip(Lexer::MySql.statement_length(self.reader.rest));
            }
            self.clause = self.clause_after(word, starts_statement);
        }
    }

    /// Notes the next token as a database, if it is a name.
    fn read_database(&mut self) {
        if let Some((name, _)) =
            self.peek().filter(|(name, _)| is_name(name) || name[0].is_ascii_digit())
        {
            self.reader.note(Target::Database(unquoted(name)));
        }
    }

    fn clause_after(&mut self, word: &[u8], starts_statement: bool) -> Clause {
        if is_any(word, "UPDATE DELETE") && !is_any(self.previous, BEFORE_EVENTS) {
            return Clause::Joined;
        }
        let changes = is_any(word, CHANGES) || starts_statement && is_any(word, "TRUNCATE REPAIR");
        // Some of these words are functions too.
        if changes && !self.is_followed_by("(") {
            return Clause::Changed;
        }

        match self.clause {
            _ if is_any(word, ENDS) => Clause::Other,
            Clause::Joined if is_any(word, "ON") => Clause::Condition,
            Clause::Condition if is_any(word, "JOIN STRAIGHT_JOIN") => Clause::Joined,
            unchanged => unchanged,
        }
    }
}
