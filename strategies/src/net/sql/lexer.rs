//! Splits SQL into tokens. Each server is assumed to have its default rule for backslashes in
//! strings.

/// The lexical rules of a server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lexer {
    /// MySQL and MariaDB.
    MySql,
    /// PostgreSQL.
    Postgres,
}

/// A name, a number, a string, a comment or one other byte.
#[derive(Debug, Clone, Copy)]
pub struct Token<'a> {
    /// Never empty. A string or a comment that is left open runs to the end.
    pub text: &'a [u8],
    /// Whether it is neither a comment nor white space.
    pub is_code: bool,
}

impl Lexer {
    /// The tokens that make up `sql`.
    pub fn tokens(self, mut sql: &[u8]) -> impl Iterator<Item = Token<'_>> {
        std::iter::from_fn(move || {
            sql.first()?;
            let Span { length, is_code } = match self {
                Self::MySql => mysql_token(sql),
                Self::Postgres => postgres_token(sql),
            };
            Some(Token { text: sql.split_off(..length.min(sql.len()))?, is_code })
        })
    }
}

/// The extent and kind of the first token of a text.
struct Span {
    /// The number of bytes, which may exceed the text if a string is left open.
    length: usize,
    is_code: bool,
}

impl Span {
    const fn code(length: usize) -> Self {
        Self { length, is_code: true }
    }

    const fn comment(length: usize) -> Self {
        Self { length, is_code: false }
    }
}

fn mysql_token(text: &[u8]) -> Span {
    match text {
        [b'\'' | b'"', ..] => Span::code(quoted(text, true)),
        [b'`', ..] => Span::code(quoted(text, false)),
        [b'#', ..] | [b'-', b'-', 0..=b' ', ..] | [b'-', b'-'] => {
            Span::comment(through(text, 1, b"\n"))
        }
        // The server executes these comments.
        [b'/', b'*', b'!', ..] | [b'/', b'*', b'M', b'!', ..] => {
            Span::code(through(text, 2, b"*/"))
        }
        [b'/', b'*', ..] => Span::comment(through(text, 2, b"*/")),
        _ => word(text),
    }
}

fn postgres_token(text: &[u8]) -> Span {
    match text {
        [b'\'' | b'"', ..] => Span::code(quoted(text, false)),
        [b'E' | b'e', b'\'', ..] => Span::code(1 + quoted(&text[1..], true)),
        [b'-', b'-', ..] => Span::comment(through(text, 2, b"\n")),
        [b'/', b'*', ..] => Span::comment(nested_comment(text)),
        // A string between two `$tag$`, or else a lone `$`, as in the parameter `$1`.
        [b'$', rest @ ..] => {
            let tag = rest.iter().take_while(|byte| **byte != b'$' && is_in_word(**byte)).count();
            let delimiter = text.get(..tag + 2).filter(|start| start.ends_with(b"$"));
            Span::code(delimiter.map_or(1, |delimiter| through(text, tag + 2, delimiter)))
        }
        _ => word(text),
    }
}

const fn is_in_word(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'$' | 0x80..)
}

/// A name, a number or one other byte. Control characters count as white space, which covers the
/// bytes that the protocols put around the text.
fn word(text: &[u8]) -> Span {
    let length = text.iter().take_while(|byte| is_in_word(**byte)).count().max(1);
    Span { length, is_code: text[0] > b' ' }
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
            // A doubled quote stands for the quote itself.
            Some([one, two, ..]) if [*one, *two] == [text[0]; 2] => 2,
            Some([byte, ..]) if *byte != text[0] => 1,
            _ => return at + 1,
        };
    }
}

/// The length of the block comment that starts `text`, including the comments nested in it.
fn nested_comment(text: &[u8]) -> usize {
    let mut at = 2;
    let mut depth = 1_usize;
    while depth > 0 && at < text.len() {
        match text[at..] {
            [b'/', b'*', ..] => {
                at += 2;
                depth += 1;
            }
            [b'*', b'/', ..] => {
                at += 2;
                depth -= 1;
            }
            _ => at += 1,
        }
    }
    at
}
