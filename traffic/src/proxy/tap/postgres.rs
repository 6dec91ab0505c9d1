//! The statements and replies of PostgreSQL as text.

use std::collections::HashMap;

use super::reader::Reader;
use super::sql::{NULL, execution, literal, printable, remember, row};

/// The state of one connection.
#[derive(Debug, Default)]
pub(super) struct Postgres {
    /// Its prepared statements by name.
    statements: HashMap<String, String>,
    pub(super) in_transaction: bool,
}

impl Postgres {
    /// The statements that `bytes` prepare or execute.
    pub(super) fn request(&mut self, bytes: &[u8]) -> Option<Vec<String>> {
        let (mut executed, mut prepared) = (Vec::new(), Vec::new());
        for (kind, mut body) in messages(bytes)? {
            match kind {
                b'Q' => executed.push(body.terminated()?.to_owned()),
                b'P' => {
                    let (name, text) = (body.terminated()?, body.terminated()?);
                    remember(&mut self.statements, name.to_owned(), text.to_owned());
                    prepared.push(format!("PREPARE {text}"));
                }
                b'B' => {
                    let (_portal, name) = (body.terminated()?, body.terminated()?);
                    let formats = usize::try_from(body.big(2)?).ok()?;
                    body.take(2 * formats)?;
                    executed.push(execution(self.statements.get(name)?, &values(body)?));
                }
                // Describe, execute, sync, flush, close and terminate.
                b'D' | b'E' | b'S' | b'H' | b'C' | b'X' => {}
                _ => return None,
            }
        }
        Some(if executed.is_empty() { prepared } else { executed })
    }

    /// The rows, command tags and errors in `bytes`.
    pub(super) fn reply(&mut self, bytes: &[u8]) -> Option<Vec<String>> {
        let mut parts = Vec::new();
        for (kind, mut body) in messages(bytes)? {
            match kind {
                b'D' => parts.push(row(&values(body)?)),
                b'C' => parts.push(body.terminated()?.to_owned()),
                b'E' => {
                    let mut fields = std::iter::from_fn(|| body.terminated());
                    parts.push(format!("(error) {}", fields.find_map(|it| it.strip_prefix('M'))?));
                }
                b'Z' => self.in_transaction = body.byte()? != b'I',
                // Authentication.
                b'R' => return None,
                _ => {}
            }
        }
        Some(vec![if parts.is_empty() { "OK".to_owned() } else { parts.join(" ") }])
    }
}

/// The kind and the body of each message, if `bytes` are whole messages.
fn messages(bytes: &[u8]) -> Option<Vec<(u8, Reader<'_>)>> {
    let (mut rest, mut messages) = (Reader(bytes), Vec::new());
    while let Some(kind) = rest.byte() {
        let length = usize::try_from(rest.big(4)?).ok()?.checked_sub(4)?;
        messages.push((kind, Reader(rest.take(length)?)));
    }
    Some(messages)
}

/// The parameters of a statement, or the columns of a row. Their types are not known, so binary data
/// of an integer's size is shown as one.
fn values(mut body: Reader<'_>) -> Option<Vec<String>> {
    let count = body.big(2)?;
    let value = |_| {
        let Ok(length) = usize::try_from(body.big(4)?) else { return Some(NULL.to_owned()) };
        let bytes = body.take(length)?;
        Some(match (printable(bytes), length) {
            (None, 1 | 2 | 4 | 8) => Reader(bytes).big(length)?.to_string(),
            _ => literal(bytes),
        })
    };
    (0..count).map(value).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bytes(messages: &[(u8, &[u8])]) -> Vec<u8> {
        let framed = |(kind, body): &(u8, &[u8])| {
            [&[*kind][..], &u32::try_from(body.len() + 4).unwrap().to_be_bytes(), body].concat()
        };
        messages.iter().flat_map(framed).collect()
    }

    #[test]
    fn a_prepared_statement_is_shown_with_its_parameters_at_each_execution() {
        let mut connection = Postgres::default();
        let parse = (b'P', &b"s\0SELECT f($1, $2, $3)\0\0\0"[..]);
        let bind = (b'B', &b"\0s\0\0\0\0\x03\0\0\0\x01k\xff\xff\xff\xff\0\0\0\x02\xff\xfe\0\0"[..]);
        let mut shown = |messages: &[_]| connection.request(&bytes(messages));
        assert_eq!(shown(&[bind]), None);
        assert_eq!(shown(&[parse, (b'S', b"")]).unwrap(), ["PREPARE SELECT f($1, $2, $3)"]);
        for messages in [&[bind, (b'E', b"\0\0\0\0\0")], &[parse, bind]] {
            assert_eq!(shown(messages).unwrap(), ["SELECT f($1, $2, $3) ['k', NULL, -2]"]);
        }
        assert_eq!(shown(&[(b'Q', b"DO 0\0")]).unwrap(), ["DO 0"]);
        assert_eq!(shown(&[(b'p', b"hush\0")]), None);
    }

    #[test]
    fn replies_show_rows_tags_and_errors() {
        let shown = |messages: &[(u8, &[u8])]| Postgres::default().reply(&bytes(messages));
        let rows = [(b'2', &b""[..]), (b'D', b"\0\x01\0\0\0\x01t"), (b'C', b"SELECT 1\0")];
        assert_eq!(shown(&rows).unwrap(), ["['t'] SELECT 1"]);
        assert_eq!(shown(&[(b'E', b"Sx\0Mno\0\0"), (b'Z', b"I")]).unwrap(), ["(error) no"]);
        assert_eq!(shown(&[(b'R', b"\0\0\0\x0bhush")]), None);
    }
}
