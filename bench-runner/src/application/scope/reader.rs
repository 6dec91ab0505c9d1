//! Reads SQL token by token, and knows the line that it has reached.

use std::io::BufRead as _;

use strategies::internal::sql::Lexer;

use super::reach::{Reach, Target};

pub(super) struct Reader<'a> {
    lexer: Lexer,
    sql: &'a [u8],
    /// What has not been read yet.
    pub(super) rest: &'a [u8],
    /// The offset up to which lines were counted. They are counted only when something is found.
    counted: usize,
    /// The line at that offset.
    line: usize,
    pub(super) found: Vec<Reach>,
}

impl<'a> Reader<'a> {
    pub(super) const fn new(lexer: Lexer, sql: &'a [u8]) -> Self {
        Self { lexer, sql, rest: sql, counted: 0, line: 1, found: Vec::new() }
    }

    /// Skips comments and white space, and returns the next token without consuming it.
    pub(super) fn peek(&mut self) -> Option<&'a [u8]> {
        loop {
            let token = self.lexer.tokens(self.rest).next()?;
            if token.is_code {
                return Some(token.text);
            }
            self.skip(token.text.len());
        }
    }

    pub(super) fn skip(&mut self, bytes: usize) {
        self.rest = &self.rest[bytes..];
    }

    /// Consumes the rest of the line, and returns it without the white space around it.
    pub(super) fn take_line(&mut self) -> &'a [u8] {
        let start = self.rest;
        let length = self.rest.skip_until(b'\n').unwrap_or_default();
        start[..length].trim_ascii()
    }

    /// The number of the current line.
    pub(super) fn line(&mut self) -> usize {
        let offset = self.sql.len() - self.rest.len();
        self.line += self.sql[self.counted..offset].split(|byte| *byte == b'\n').count() - 1;
        self.counted = offset;
        self.line
    }

    /// Notes that the current line reaches `target`.
    pub(super) fn note(&mut self, target: Target) {
        // A dump may name the same database for each of its rows.
        if self.found.iter().all(|earlier| earlier.target != target) {
            let line = self.line();
            self.found.push(Reach { line, target });
        }
    }
}

/// Whether `token` is one of the `keywords`, which are separated by spaces.
pub(super) fn is_any(token: &[u8], keywords: &str) -> bool {
    keywords.split(' ').any(|keyword| token.eq_ignore_ascii_case(keyword.as_bytes()))
}

/// The text of `token` without its quotes, if it has any.
pub(super) fn unquoted(token: &[u8]) -> String {
    match token {
        [mark @ (b'`' | b'"' | b'\''), inner @ .., _] => {
            let mark = char::from(*mark).to_string();
            String::from_utf8_lossy(inner).replace(&mark.repeat(2), &mark)
        }
        _ => String::from_utf8_lossy(token).into_owned(),
    }
}
