//! The statements and replies of PostgreSQL as text.

use std::collections::HashMap;

use history::timeline::meaning::Answered;

use super::reader::Reader;
use super::sql::{NULL, Request, literal, printable, remember, text};
use super::view::View;

/// The OIDs of `bigint`, `smallint` and `integer`.
const INTEGERS: [i64; 3] = [20, 21, 23];
/// The OIDs of `real`, `double precision` and `numeric`.
const REAL: i64 = 700;
const DOUBLE: i64 = 701;
const NUMERIC: i64 = 1_700;

#[derive(Debug)]
struct Statement {
    text: String,
    /// The type OID of each parameter, if the client or the server has sent them.
    types: Vec<i64>,
}

/// The state of one connection.
#[derive(Debug, Default)]
pub(super) struct Postgres {
    /// Its prepared statements by name.
    statements: HashMap<Vec<u8>, Statement>,
    /// The name of the statement that was prepared last.
    latest: Vec<u8>,
    has_replied: bool,
    pub(super) in_transaction: bool,
    /// What the latest reply says.
    pub(super) outcome: Answered,
    /// How the latest request and its reply are shown.
    pub(super) view: View,
}

impl Postgres {
    pub(super) fn new(view: View) -> Self {
        Self { view, ..Self::default() }
    }

    /// The statements that `bytes` prepare or execute.
    pub(super) fn request(&mut self, bytes: &[u8]) -> Option<Request> {
        let mut request = Request::default();
        for (kind, mut body) in messages(bytes)? {
            match kind {
                // A simple query.
                b'Q' => request.execute(text(body.terminated()?), Vec::new()),
                // Parse, which prepares a statement.
                b'P' => {
                    self.latest = body.terminated()?.to_vec();
                    let text = text(body.terminated()?);
                    let types = numbers(&mut body, 4)?;
                    request.others.push(format!("PREPARE {text}"));
                    remember(&mut self.statements, self.latest.clone(), Statement { text, types });
                }
                // Bind, which has the parameters of an execution.
                b'B' => self.bind(body, &mut request)?,
                // Describe, execute, sync, flush, close and terminate.
                b'D' | b'E' | b'S' | b'H' | b'C' | b'X' => {}
                _ => return None,
            }
        }
        Some(request)
    }

    /// Adds the execution that the `body` of a Bind message describes to `request`.
    fn bind(&self, mut body: Reader<'_>, request: &mut Request) -> Option<()> {
        let _portal = body.terminated()?;
        let name = body.terminated()?;
        let Statement { text, types } = self.statements.get(name)?;

        // A single format applies to all parameters. The format 1 is binary.
        let formats = numbers(&mut body, 2)?;
        let binary_type = |index: usize| {
            let is_binary = formats.get(index).or(formats.first()) == Some(&1);
            if is_binary { types.get(index).copied() } else { None }
        };
        request.execute(text.clone(), values(body, binary_type)?);
        Some(())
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

        self.outcome = Answered::Value;

        let mut parts = Vec::new();
        for (kind, mut body) in messages(bytes)? {
            match kind {
                // A row, and the tag of a completed command.
                b'D' => parts.push(self.view.row(&values(body, |_| None)?)),
                b'C' => {
                    let tag = text(body.terminated()?);
                    let has_no_rows = matches!(&*tag, "UPDATE 0" | "DELETE 0" | "INSERT 0 0");
                    let is_alone = parts.is_empty();
                    self.outcome =
                        if has_no_rows && is_alone { Answered::NoEffect } else { Answered::Value };
                    parts.push(tag);
                }
                // The parameter types of a statement.
                b't' => {
                    if let Some(statement) = self.statements.get_mut(&self.latest) {
                        statement.types = numbers(&mut body, 4)?;
                    }
                }
                // An error, whose field `M` is the message.
                b'E' => {
                    let mut fields = std::iter::from_fn(|| body.terminated());
                    let message = fields.find_map(|field| field.strip_prefix(b"M"))?;
                    parts.push(format!("(error) {}", self.view.error(&text(message))));
                    self.outcome = Answered::Error;
                }
                // Ready for a query. The status `I` means that no transaction is open.
                b'Z' => self.in_transaction = body.byte()? != b'I',
                // Authentication.
                b'R' => return None,
                _ => {}
            }
        }

        Some(vec![if parts.is_empty() { "OK".to_owned() } else { parts.join(" ") }])
    }
}

/// The length of the first message. The messages that start a connection have no kind byte.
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

/// The parameters of a statement, or the columns of a row. `binary_type` gives the type OID at an
/// index, if that value is known to be binary. A value whose type is not a known number is shown as
/// an integer if it has the size of one and is not printable text.
fn values(mut body: Reader<'_>, binary_type: impl Fn(usize) -> Option<i64>) -> Option<Vec<String>> {
    let count = usize::try_from(body.big(2)?).ok()?;
    let value = |index| {
        // A null has the length -1.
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
    match oid {
        REAL => Some(f32::from_be_bytes(bytes.try_into().ok()?).to_string()),
        DOUBLE => Some(f64::from_be_bytes(bytes.try_into().ok()?).to_string()),
        NUMERIC => decimal(Reader(bytes)),
        _ if INTEGERS.contains(&oid) => Some(Reader(bytes).big(bytes.len())?.to_string()),
        _ => None,
    }
}

/// A binary value of the type `numeric`; `None` for NaN and the infinities.
///
/// Groups of four decimal digits follow the header. The first group is multiplied by 10,000 to the
/// power of `weight`, and groups of zeros at the end are left out.
fn decimal(mut body: Reader<'_>) -> Option<String> {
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

    let whole = whole.trim_start_matches('0');
    let fraction = fraction.get(..scale.try_into().ok()?)?;
    let text = format!("{sign}{whole:0>1}.{fraction}");
    Some(text.trim_end_matches('.').to_owned())
}

#[cfg(test)]
mod tests {
    use strategies::net::sql::lexer::Lexer;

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
        let mut shown = |messages: &[_]| {
            connection
                .request(&bytes(messages))
                .map(|request| request.shown(Lexer::Postgres, &View::default()))
        };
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
