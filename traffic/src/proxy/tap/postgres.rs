//! The statements and replies of PostgreSQL as text.

use std::collections::HashMap;

use super::reader::Reader;
use super::sql::{NULL, Request, literal, printable, remember, row, text};

/// The OIDs of `bigint`, `smallint` and `integer`.
const INTEGERS: [i64; 3] = [20, 21, 23];
const REAL: i64 = 700;
const DOUBLE: i64 = 701;
const NUMERIC: i64 = 1_700;

#[derive(Debug)]
struct Statement {
    text: String,
    /// The OID of each parameter, as far as the client or the server has said it.
    types: Vec<i64>,
}

/// The state of one connection.
#[derive(Debug, Default)]
pub(super) struct Postgres {
    /// Its prepared statements by name.
    statements: HashMap<Vec<u8>, Statement>,
    /// The name of the one that was prepared last.
    latest: Vec<u8>,
    has_replied: bool,
    pub(super) in_transaction: bool,
}

impl Postgres {
    /// The statements that `bytes` prepare or execute.
    pub(super) fn request(&mut self, bytes: &[u8]) -> Option<Request> {
        let mut request = Request::default();
        for (kind, mut body) in messages(bytes)? {
            match kind {
                b'Q' => request.execute(text(body.terminated()?), Vec::new()),
                b'P' => {
                    self.latest = body.terminated()?.to_vec();
                    let text = text(body.terminated()?);
                    let types = numbers(&mut body, 4)?;
                    request.others.push(format!("PREPARE {text}"));
                    remember(&mut self.statements, self.latest.clone(), Statement { text, types });
                }
                b'B' => {
                    let _portal = body.terminated()?;
                    let name = body.terminated()?;
                    let Statement { text, types } = self.statements.get(name)?;
                    let formats = numbers(&mut body, 2)?;
                    let binary_type = |index: usize| {
                        types
                            .get(index)
                            .copied()
                            .filter(|_| formats.get(index).or(formats.first()) == Some(&1))
                    };
                    request.execute(text.clone(), values(body, binary_type)?);
                }
                // Describe, execute, sync, flush, close and terminate.
                b'D' | b'E' | b'S' | b'H' | b'C' | b'X' => {}
                _ => return None,
            }
        }
        Some(request)
    }

    /// Whether `reply` is the single byte that accepts or declines TLS.
    pub(super) fn negotiates_tls(&self, reply: &[u8]) -> bool {
        !self.has_replied && matches!(reply, b"S" | b"N")
    }

    /// The rows, command tags and errors in `bytes`.
    pub(super) fn reply(&mut self, bytes: &[u8]) -> Option<Vec<String>> {
        if bytes.is_empty() {
            return Some(Vec::new());
        }
        self.has_replied = true;
        let mut parts = Vec::new();
        for (kind, mut body) in messages(bytes)? {
            match kind {
                b'D' => parts.push(row(&values(body, |_| None)?)),
                b'C' => parts.push(text(body.terminated()?)),
                b't' => {
                    if let Some(statement) = self.statements.get_mut(&self.latest) {
                        statement.types = numbers(&mut body, 4)?;
                    }
                }
                b'E' => {
                    let mut fields = std::iter::from_fn(|| body.terminated());
                    parts.push(format!(
                        "(error) {}",
                        text(fields.find_map(|field| field.strip_prefix(b"M"))?)
                    ));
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

/// The length of the first message. Those that start a connection have no kind.
pub(super) fn length(bytes: &[u8]) -> Option<usize> {
    let kind = usize::from(*bytes.first()? != 0);
    Some(kind + u32::from_be_bytes(*bytes[kind..].first_chunk()?) as usize)
}

/// Numbers of `size` bytes, after their count.
fn numbers(body: &mut Reader<'_>, size: usize) -> Option<Vec<i64>> {
    (0..body.big(2)?).map(|_| body.big(size)).collect()
}

/// The kind and the body of each message, if `bytes` are whole messages.
fn messages(bytes: &[u8]) -> Option<Vec<(u8, Reader<'_>)>> {
    let mut rest = Reader(bytes);
    let mut messages = Vec::new();
    while let Some(kind) = rest.byte() {
        let length = usize::try_from(rest.big(4)?).ok()?.checked_sub(4)?;
        messages.push((kind, Reader(rest.take(length)?)));
    }
    Some(messages)
}

/// The parameters of a statement, or the columns of a row. A value of an integer's size is shown as one if
/// it is no text, unless its index has a `binary_type` that is known.
fn values(mut body: Reader<'_>, binary_type: impl Fn(usize) -> Option<i64>) -> Option<Vec<String>> {
    let count = usize::try_from(body.big(2)?).ok()?;
    let value = |index| {
        let Ok(length) = usize::try_from(body.big(4)?) else { return Some(NULL.to_owned()) };
        let bytes = body.take(length)?;
        if let Some(number) = binary_type(index).and_then(|oid| number(oid, bytes)) {
            return Some(number);
        }
        Some(match (printable(bytes), length) {
            (None, 1 | 2 | 4 | 8) => Reader(bytes).big(length)?.to_string(),
            _ => literal(bytes),
        })
    };
    (0..count).map(value).collect()
}

/// The binary value `bytes`, if the type `oid` is a number.
fn number(oid: i64, bytes: &[u8]) -> Option<String> {
    let mut body = Reader(bytes);
    match oid {
        REAL => Some(f32::from_be_bytes(bytes.try_into().ok()?).to_string()),
        DOUBLE => Some(f64::from_be_bytes(bytes.try_into().ok()?).to_string()),
        NUMERIC => {
            // Groups of four digits follow. The first has this weight, and zeros at the end are left out.
            let _count = body.big(2)?;
            let weight = body.big(2)?;
            let sign = body.big(2)?;
            let scale = body.big(2)?;
            let sign = match sign {
                0 => "",
                0x4000 => "-",
                _ => return None,
            };
            let mut group =
                |place| format!("{:04}", if place > weight { 0 } else { body.big(2).unwrap_or(0) });
            let whole: String = (0..=weight).rev().map(&mut group).collect();
            let fraction: String = (-(scale + 3) / 4..0).rev().map(group).collect();
            let text = format!(
                "{sign}{:0>1}.{}",
                whole.trim_start_matches('0'),
                fraction.get(..scale.try_into().ok()?)?
            );
            Some(text.trim_end_matches('.').to_owned())
        }
        _ => {
            body.big(bytes.len()).filter(|_| INTEGERS.contains(&oid)).map(|value| value.to_string())
        }
    }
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
        let mut shown =
            |messages: &[_]| connection.request(&bytes(messages)).map(|request| request.shown());
        assert_eq!(shown(&[bind]), None);
        assert_eq!(shown(&[parse, (b'S', b"")]).unwrap(), ["PREPARE SELECT f($1, $2, $3)"]);
        for messages in [&[bind, (b'E', b"\0\0\0\0\0")], &[parse, bind]] {
            assert_eq!(shown(messages).unwrap(), ["SELECT f($1, $2, $3) ['k', NULL, -2]"]);
        }
        let typed = [
            (b'P', &b"\0DO $1\0\0\x01\0\0\0\x17"[..]),
            (b'B', b"\0\0\0\x01\0\x01\0\x01\0\0\0\x040000\0\0"),
        ];
        assert_eq!(shown(&typed).unwrap(), ["DO $1 [808464432]"]);
        assert_eq!(shown(&[(b'Q', b"DO 0\0")]).unwrap(), ["DO 0"]);
        assert_eq!(shown(&[(b'p', b"hush\0")]), None);
    }

    #[test]
    fn binary_numbers_are_decoded_by_their_type() {
        let numeric = |words: &[i16]| {
            number(NUMERIC, &words.iter().flat_map(|word| word.to_be_bytes()).collect::<Vec<_>>())
        };
        assert_eq!(numeric(&[2, 2, 0, 0, 5, 854]).unwrap(), "508540000");
        assert_eq!(numeric(&[1, -2, 0x4000, 6, 1_200]).unwrap(), "-0.000012");
        assert_eq!(numeric(&[0, 0, 0, 0]).unwrap(), "0");
        assert_eq!(number(DOUBLE, &700_123_f64.to_be_bytes()).unwrap(), "700123");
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
