//! Counts the statements in the text of a SQL request.
//!
//! Each server is assumed to have its default rule for backslashes in strings. The statements in the
//! body of a stored program of MySQL count too, which errs on the safe side.

/// The number of statements in a request to MySQL.
pub(crate) fn of_mysql(text: &[u8]) -> usize {
    count(text, mysql_token)
}

/// The number of statements in a request to PostgreSQL.
pub(super) fn of_postgres(text: &[u8]) -> usize {
    count(text, postgres_token)
}

/// An empty request counts as one statement.
fn count(mut text: &[u8], token: fn(&[u8]) -> (usize, bool)) -> usize {
    let (mut statements, mut begun) = (0, false);
    while let Some(first) = text.first() {
        let (length, is_code) = token(text);
        if *first == b';' {
            begun = false;
        } else if is_code && !begun {
            (statements, begun) = (statements + 1, true);
        }
        text = text.get(length..).unwrap_or_default();
    }
    statements.max(1)
}

/// The length of the first token of `text`, and whether it is neither a comment nor white space.
fn mysql_token(text: &[u8]) -> (usize, bool) {
    match text {
        [b'\'' | b'"', ..] => (quoted(text, true), true),
        [b'`', ..] => (quoted(text, false), true),
        [b'#', ..] | [b'-', b'-', 0..=b' ', ..] | [b'-', b'-'] => (through(text, 1, b"\n"), false),
        // The server executes these comments.
        [b'/', b'*', b'!', ..] | [b'/', b'*', b'M', b'!', ..] => (through(text, 2, b"*/"), true),
        [b'/', b'*', ..] => (through(text, 2, b"*/"), false),
        _ => word(text),
    }
}

fn postgres_token(text: &[u8]) -> (usize, bool) {
    match text {
        [b'\'' | b'"', ..] => (quoted(text, false), true),
        [b'E' | b'e', b'\'', ..] => (1 + quoted(&text[1..], true), true),
        [b'-', b'-', ..] => (through(text, 2, b"\n"), false),
        [b'/', b'*', ..] => (nested_comment(text), false),
        [b'$', rest @ ..] => {
            let tag = rest.iter().take_while(|byte| **byte != b'$' && is_in_word(**byte)).count();
            let delimiter = text.get(..tag + 2).filter(|start| start.ends_with(b"$"));
            (delimiter.map_or(1, |delimiter| through(text, tag + 2, delimiter)), true)
        }
        _ => word(text),
    }
}

const fn is_in_word(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'$' | 0x80..)
}

/// A name, a number or one other byte. Control characters count as white space, which covers the
/// bytes that the protocols put around the text.
fn word(text: &[u8]) -> (usize, bool) {
    (text.iter().take_while(|byte| is_in_word(**byte)).count().max(1), text[0] > b' ')
}

/// The length of `text` up to and including the first `end` from position `from`.
fn through(text: &[u8], from: usize, end: &[u8]) -> usize {
    let found = text[from..].windows(end.len()).position(|window| window == end);
    found.map_or(text.len(), |position| from + position + end.len())
}

/// The length of the string or name that the first byte of `text` quotes.
fn quoted(text: &[u8], backslash_escapes: bool) -> usize {
    let mut at = 1;
    loop {
        at += match text.get(at..) {
            Some([b'\\', ..]) if backslash_escapes => 2,
            Some([one, two, ..]) if [*one, *two] == [text[0]; 2] => 2,
            Some([byte, ..]) if *byte != text[0] => 1,
            _ => return at + 1,
        };
    }
}

fn nested_comment(text: &[u8]) -> usize {
    let (mut at, mut depth) = (2, 1_usize);
    while depth > 0 && at < text.len() {
        (at, depth) = match text[at..] {
            [b'/', b'*', ..] => (at + 2, depth + 1),
            [b'*', b'/', ..] => (at + 2, depth - 1),
            _ => (at + 1, depth),
        };
    }
    at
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
