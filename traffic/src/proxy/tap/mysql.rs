//! The statements and replies of MySQL as text.

use std::collections::HashMap;

use super::reader::Reader;
use super::sql::{NULL, execution, literal, remember, row};

const QUERY: u8 = 0x03;
const PING: u8 = 0x0e;
const PREPARE: u8 = 0x16;
const EXECUTE: u8 = 0x17;
const CLOSE: u8 = 0x19;

/// The state of one connection.
#[derive(Debug, Default)]
pub(super) struct MySql {
    statements: HashMap<u64, Statement>,
    /// The text of a statement whose preparation is not answered yet.
    preparing: Option<String>,
    /// Whether the latest request was an execution, whose rows are binary.
    executed: bool,
    pub(super) in_transaction: bool,
}

#[derive(Debug)]
struct Statement {
    text: String,
    /// The type of each parameter, which a client need only send once.
    types: Vec<u8>,
}

impl MySql {
    /// The statements that `bytes` prepare or execute.
    pub(super) fn request(&mut self, bytes: &[u8]) -> Option<Vec<String>> {
        let mut shown = Vec::new();
        // Only a command has the sequence number 0.
        for mut packet in packets(bytes, std::iter::repeat(0))? {
            let command = packet.byte()?;
            self.executed = command == EXECUTE;
            match command {
                // A MySQL 8 client may put an empty list of attributes before the text.
                QUERY => shown.push(text(packet.0.strip_prefix(&[0, 1]).unwrap_or(packet.0))?),
                PING => shown.push("PING".to_owned()),
                PREPARE => {
                    shown.push(format!("PREPARE {}", self.preparing.insert(text(packet.0)?)));
                }
                EXECUTE => {
                    let statement = self.statements.get_mut(&packet.little(4)?)?;
                    // The flags and the number of iterations.
                    packet.take(5)?;
                    let values = [false, true].iter().find_map(|it| statement.bind(packet, *it))?;
                    shown.push(execution(&statement.text, &values));
                }
                CLOSE => drop(self.statements.remove(&packet.little(4)?)),
                _ => return None,
            }
        }
        Some(shown)
    }

    /// The rows, the number of affected rows, or the error in `bytes`.
    pub(super) fn reply(&mut self, bytes: &[u8]) -> Option<Vec<String>> {
        let packets = packets(bytes, 1..=u8::MAX)?;
        let (first, rest) = packets.split_first()?;
        let mut body = Reader(first.0.get(1..)?);
        if let Some(status) = packets.last().filter(|_| self.preparing.is_none()).and_then(status) {
            self.in_transaction = status & 1 == 1;
        }
        Some(vec![match (first.0[0], self.preparing.take()) {
            (0, Some(text)) => {
                let (id, _columns, count) = (body.little(4)?, body.take(2)?, body.little(2)?);
                let types = vec![0; count.try_into().ok()?];
                remember(&mut self.statements, id, Statement { text, types });
                "OK".to_owned()
            }
            (0, None) => format!("OK, affected rows: {}", number(&mut body)?),
            // The error number and the SQLSTATE come first.
            (0xff, _) => format!("(error) {}", text(body.0.get(8..)?)?),
            (columns, _) => self.rows(rest.split_at_checked(columns.into())?)?,
        }])
    }

    fn rows(&self, (columns, rest): (&[Reader<'_>], &[Reader<'_>])) -> Option<String> {
        // The type is the sixth byte from the end of a column's definition.
        let types = columns.iter().map(|it| it.0.iter().nth_back(5).copied());
        let types: Vec<u8> = types.collect::<Option<_>>()?;
        let mut shown = Vec::new();
        for mut packet in rest.iter().copied() {
            let values = match packet.0.first()? {
                // The end of the columns or of the rows.
                0xfe => continue,
                0xff => return Some(format!("(error) {}", text(packet.0.get(9..)?)?)),
                _ if self.executed => {
                    let nulls = packet.take(1).and(packet.take((types.len() + 9) / 8))?;
                    binary(&mut packet, &types, |index| is_set(nulls, index + 2))
                }
                _ => types.iter().map(|_| string(&mut packet)).collect(),
            };
            shown.push(row(&values?));
        }
        Some(if shown.is_empty() { row(&[]) } else { shown.join(" ") })
    }
}

impl Statement {
    /// The parameters of an execution, if `packet` has exactly these. `named` is the form of clients
    /// that support query attributes.
    fn bind(&mut self, mut packet: Reader<'_>, named: bool) -> Option<Vec<String>> {
        if self.types.is_empty() {
            return Some(Vec::new());
        }
        if named && number(&mut packet)? != self.types.len() as u64 {
            return None;
        }
        let (nulls, mut types) = (packet.take(self.types.len().div_ceil(8))?, self.types.clone());
        if packet.byte()? == 1 {
            for kind in &mut types {
                *kind = packet.take(2)?[0];
                if named {
                    string(&mut packet)?;
                }
            }
        }
        let values = binary(&mut packet, &types, |index| is_set(nulls, index))?;
        packet.0.is_empty().then(|| self.types = types).and(Some(values))
    }
}

/// The payloads in `bytes`, if they are whole packets with these sequence `numbers`.
fn packets(bytes: &[u8], mut numbers: impl Iterator<Item = u8>) -> Option<Vec<Reader<'_>>> {
    let (mut rest, mut packets) = (Reader(bytes), Vec::new());
    while !rest.0.is_empty() {
        let length = rest.little(3)?.try_into().ok()?;
        rest.byte().filter(|it| Some(*it) == numbers.next())?;
        packets.push(Reader(rest.take(length)?));
    }
    Some(packets)
}

/// The low byte of the status flags, if `packet` is an OK or ends a result.
fn status(packet: &Reader<'_>) -> Option<u8> {
    let mut body = Reader(packet.0.get(1..)?);
    match packet.0[0] {
        0 => number(&mut body).and_then(|_| number(&mut body)).and_then(|_| body.byte()),
        0xfe => packet.0.get(3).copied(),
        _ => None,
    }
}

fn text(bytes: &[u8]) -> Option<String> {
    str::from_utf8(bytes).ok().map(str::to_owned)
}

fn is_set(bits: &[u8], index: usize) -> bool {
    bits[index / 8] >> (index % 8) & 1 == 1
}

/// A length-encoded integer.
fn number(packet: &mut Reader<'_>) -> Option<u64> {
    match packet.byte()? {
        0xfc => packet.little(2),
        0xfd => packet.little(3),
        0xfe => packet.little(8),
        small => Some(small.into()),
    }
}

/// A length-encoded string.
fn string(packet: &mut Reader<'_>) -> Option<String> {
    if packet.0.first() == Some(&0xfb) {
        return packet.byte().map(|_| NULL.to_owned());
    }
    let length = number(packet)?.try_into().ok()?;
    packet.take(length).map(literal)
}

/// Values of these `types` in the binary protocol. Dates and times stay hexadecimal.
fn binary(
    packet: &mut Reader<'_>,
    types: &[u8],
    is_null: impl Fn(usize) -> bool,
) -> Option<Vec<String>> {
    let value = |(index, kind)| {
        let size = match kind {
            _ if is_null(index) => return Some(NULL.to_owned()),
            0x01 => 1,
            0x02 | 0x0d => 2,
            0x03 | 0x09 => 4,
            0x08 => 8,
            0x04 => return Some(f32::from_bits(packet.little(4)?.try_into().ok()?).to_string()),
            0x05 => return Some(f64::from_bits(packet.little(8)?).to_string()),
            _ => return string(packet),
        };
        let unused = 64 - 8 * size;
        Some(((packet.little(size)? << unused).cast_signed() >> unused).to_string())
    };
    types.iter().copied().enumerate().map(value).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bytes(first: u8, payloads: &[&[u8]]) -> Vec<u8> {
        let framed = |(number, payload): (u8, &&[u8])| {
            [&[payload.len().try_into().unwrap(), 0, 0, number][..], payload].concat()
        };
        (first..).zip(payloads).flat_map(framed).collect()
    }

    const BIGINT: &[u8] = b"\x03def\0\0\0\x01n\0\x0c\x3f\0\x01\0\0\0\x08\x80\0\0\0\0";
    const END: &[u8] = b"\xfe\0\0\x02\0";

    #[test]
    fn a_prepared_statement_is_shown_with_its_parameters_and_its_rows() {
        let mut connection = MySql::default();
        let prepared = connection.request(&bytes(0, &[b"\x16DO f(?, ?, ?)"]));
        assert_eq!(prepared.unwrap(), ["PREPARE DO f(?, ?, ?)"]);
        assert_eq!(connection.reply(&bytes(1, &[b"\0\x07\0\0\0\0\0\x03\0\0"])).unwrap(), ["OK"]);
        for parameters in
            [&b"\x02\x01\xfd\0\x06\0\x02\0"[..], b"\x02\0", b"\x03\x02\x01\xfd\0\0\x06\0\0\x02\0\0"]
        {
            let execute = [b"\x17\x07\0\0\0\0\x01\0\0\0", parameters, b"\x01k\xfe\xff"].concat();
            let shown = connection.request(&bytes(0, &[&execute]));
            assert_eq!(shown.unwrap(), ["DO f(?, ?, ?) ['k', NULL, -2]"], "{parameters:?}");
        }
        let rows = bytes(1, &[b"\x01", BIGINT, END, b"\0\0\x01\0\0\0\0\0\0\0", b"\0\x04", END]);
        assert_eq!(connection.reply(&rows).unwrap(), ["[1] [NULL]"]);
    }

    #[test]
    fn queries_and_their_replies_are_shown_and_logins_are_not() {
        let mut connection = MySql::default();
        for query in [&b"\x03DO 0"[..], b"\x03\0\x01DO 0"] {
            assert_eq!(connection.request(&bytes(0, &[query])).unwrap(), ["DO 0"]);
        }
        for (reply, text) in [
            (&[&b"\xff\xb5\x04#HY000no"[..]][..], "(error) no"),
            (&[b"\0\x03\0\x02\0\0\0"], "OK, affected rows: 3"),
            (&[b"\x01", BIGINT, b"\x010", END], "['0']"),
        ] {
            assert_eq!(connection.reply(&bytes(1, reply)).unwrap(), [text]);
        }
        for login in [bytes(1, &[b"\x03hush"]), bytes(0, &[b"\x11me\0hush"])] {
            assert_eq!(connection.request(&login), None);
        }
    }
}
