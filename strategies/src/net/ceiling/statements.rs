//! Counts the statements in the text of a SQL request.
//!
//! Statements in the body of a MySQL stored program count too, which errs on the safe side.

use crate::net::sql::lexer::{Lexer, Token};

/// The number of statements in a request to MySQL.
pub(crate) fn of_mysql(text: &[u8]) -> usize {
    count(text, Lexer::MySql)
}

/// The number of statements in a request to PostgreSQL.
pub(super) fn of_postgres(text: &[u8]) -> usize {
    count(text, Lexer::Postgres)
}

/// An empty request counts as one statement.
fn count(sql: &[u8], lexer: Lexer) -> usize {
    let mut statements = 0;
    let mut begun = false;
    for Token { text, is_code } in lexer.tokens(sql) {
        if text == b";" {
            begun = false;
        } else if is_code && !begun {
            statements += 1;
            begun = true;
        }
    }
    statements.max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_semicolon_outside_strings_and_comments_ends_a_statement() {
        for (text, mysql, postgres) in [
            ("", 1, 1),
            ("SELECT 1;", 1, 1),
            ("; BEGIN;;COMMIT; \0", 2, 2),
            ("SELECT 'a;b', 'it''s;', \"c;d\"; END", 2, 2),
            ("SELECT 1; -- a; b\n /* c; d */", 1, 1),
            ("SELECT 1 -- it's\n; END", 2, 2),
            ("SELECT `a;b`", 1, 2),
            ("SELECT 1 # a; b", 1, 2),
            ("SELECT 1--1; END", 2, 1),
            (r"SELECT 'a\'; END; --'", 1, 2),
            (r"SELECT E'a''\'; b'; END", 2, 2),
            (r"SELECT date'a\'; END", 1, 2),
            ("SELECT /* a /* b */ ; c */ 1", 2, 1),
            ("DO $$ a; b $$; DO $x$ $$; $x$", 4, 2),
            ("SELECT $1, a$b$; SELECT $2", 2, 2),
            ("/*!40101 SET a = 1 */; /*M! SET b = 2 */; END", 3, 1),
        ] {
            let bytes = text.as_bytes();
            let counts = |end| (of_mysql(&bytes[..end]), of_postgres(&bytes[..end]));
            assert_eq!(counts(text.len()), (mysql, postgres), "{text}");
            // A string or a comment may be left open.
            assert!((0..text.len()).all(|end| counts(end) >= (1, 1)), "{text}");
        }
    }
}
