//! The statements and replies of MySQL as text.

use std::collections::HashMap;

use history::timeline::meaning::Answered;
use itertools::Itertools as _;
use strategies::net::sql::lexer::Lexer;

use super::observer::Obstacle;
use super::reader::Reader;
use super::sql::{NULL, Request, literal, remember, text};
use super::view::View;

// The first byte of a command.
const QUERY: u8 = 0x03;
const PING: u8 = 0x0e;
const PREPARE: u8 = 0x16;
const EXECUTE: u8 = 0x17;
const LONG_DATA: u8 = 0x18;
const CLOSE: u8 = 0x19;
const EXECUTE_BULK: u8 = 0xfa;

// The first byte of a packet in a reply.
const OK: u8 = 0x00;
const EOF: u8 = 0xfe;
const ERROR: u8 = 0xff;

/// The capability flag of TLS.
pub(super) const TLS: u64 = 1 << 11;
/// The capability flags of compression with zlib and with zstd.
pub(super) const COMPRESSION: u64 = 1 << 5 | 1 << 26;

/// The id that stands for the statement that was prepared last. MariaDB's clients use it to execute
/// a statement before the server has told them its real id.
const LATEST: u64 = 0xffff_ffff;

/// The state of one connection.
#[derive(Debug, Default)]
pub(super) struct MySql {
    /// The prepared statements by id.
    statements: HashMap<u64, Statement>,
    has_login: bool,
    /// Whether a preparation is not answered yet.
    is_preparing: bool,
    /// The statement that the latest request executed, whose rows are binary.
    executed: Option<u64>,
    pub(super) in_transaction: bool,
    /// What the latest reply says.
    pub(super) outcome: Answered,
    /// How the latest request and its reply are shown.
    pub(super) view: View,
}

#[derive(Debug, Clone)]
struct Statement {
    text: String,
    /// The type of each parameter, which a client need only send once.
    types: Vec<u8>,
    /// The type of each column of its result.
    columns: Vec<u8>,
}

impl MySql {
    pub(super) fn new(view: View) -> Self {
        Self { view, ..Self::default() }
    }

    /// Fails if `bytes` are a login that makes the connection unreadable.
    pub(super) fn check_login(&mut self, bytes: &[u8]) -> Result<(), Obstacle> {
        let [_, _, _, 1, login @ ..] = bytes else { return Ok(()) };
        let Some(capabilities) = Reader(login).little(4) else { return Ok(()) };
        if self.has_login {
            return Ok(());
        }
        self.has_login = true;

        if capabilities & TLS != 0 {
            return Err(Obstacle::Tls);
        }
        if capabilities & COMPRESSION != 0 {
            return Err(Obstacle::Compression);
        }
        Ok(())
    }

    /// The statements that `bytes` prepare or execute.
    pub(super) fn request(&mut self, bytes: &[u8]) -> Option<Request> {
        let mut request = Request::default();
        for (sequence, mut packet) in packets(bytes)? {
            // Only a command has the sequence number 0.
            if sequence != 0 {
                return None;
            }

            match packet.byte()? {
                QUERY => {
                    self.executed = None;
                    request.execute(text(after_attributes(packet)?), Vec::new());
                }
                PING => request.others.push("PING".to_owned()),
                PREPARE => {
                    let text = text(packet.0);
                    request.others.push(format!("PREPARE {text}"));
                    self.begin_preparation(text);
                }
                command @ (EXECUTE | EXECUTE_BULK) => {
                    let id = packet.little(4)?;
                    self.executed = Some(id);
                    let statement = self.statements.get_mut(&id)?;

                    // The parameters of a bulk execution are not decoded.
                    let values = if command == EXECUTE { statement.values(packet) } else { None };
                    request.execute(statement.text.clone(), values.unwrap_or_default());
                }
                LONG_DATA => {}
                CLOSE => drop(self.statements.remove(&packet.little(4)?)),
                _ => return None,
            }
        }
        Some(request)
    }

    /// Remembers the statement `text` as the latest one, until the reply gives it an id.
    fn begin_preparation(&mut self, text: String) {
        let placeholders =
            Lexer::MySql.tokens(text.as_bytes()).filter(|token| token.text == b"?").count();
        let statement = Statement { text, types: vec![0; placeholders], columns: Vec::new() };
        remember(&mut self.statements, LATEST, statement);
        self.is_preparing = true;
    }

    /// The rows, the number of affected rows, or the error of each reply in `bytes`.
    pub(super) fn reply(&mut self, bytes: &[u8]) -> Option<Vec<String>> {
        let packets = packets(bytes)?;
        // The packets of one reply have consecutive sequence numbers.
        let replies =
            packets.chunk_by(|(previous, _), (next, _)| previous.wrapping_add(1) == *next);
        let shown: Vec<_> = replies.map(|reply| self.one_reply(reply)).collect::<Option<_>>()?;
        Some(if shown.is_empty() { Vec::new() } else { vec![shown.join("; ")] })
    }

    /// The text of one reply, given its packets with their sequence numbers.
    fn one_reply(&mut self, numbered: &[(u8, Reader<'_>)]) -> Option<String> {
        let [(1, first), rest @ ..] = numbered else { return None };
        let mut body = Reader(first.0.get(1..)?);
        let rest = rest.iter().map(|(_, packet)| *packet).collect_vec();

        let answers_preparation = std::mem::take(&mut self.is_preparing);
        if !answers_preparation {
            self.track_transaction(*first, &rest);
        }

        let has_failed = numbered.last().is_some_and(|(_, last)| last.0.starts_with(&[ERROR]));
        self.outcome = match first.0 {
            _ if has_failed => Answered::Error,
            // The number of affected rows follows.
            [OK, 0, ..] if !answers_preparation => Answered::NoEffect,
            _ => Answered::Value,
        };

        Some(match first.0[0] {
            OK if answers_preparation => {
                self.finish_preparation(body, &rest)?;
                "OK".to_owned()
            }
            OK => format!("OK, affected rows: {}", number(&mut body)?),
            // The error number and the SQLSTATE come first.
            ERROR => format!("(error) {}", self.view.error(&text(body.0.get(8..)?))),
            // MariaDB omits the columns that the client knows.
            _ if body.0 == [0] => {
                self.rows(&self.statements.get(&self.executed?)?.columns, &rest)?
            }
            count => {
                let (columns, rows) = rest.split_at_checked(count.into())?;
                self.rows(&column_types(columns.iter()), rows)?
            }
        })
    }

    /// Updates `in_transaction` from the status flags in the last packet of a reply.
    fn track_transaction(&mut self, first: Reader<'_>, rest: &[Reader<'_>]) {
        let flags = match rest.last() {
            None => status(&first),
            // A binary row begins with the same byte as an OK, but has no status.
            Some(last) if self.executed.is_some() && last.0.starts_with(&[OK]) => None,
            Some(last) => status(last),
        };
        if let Some(flags) = flags {
            self.in_transaction = flags & 1 == 1;
        }
    }

    /// Stores the latest statement under the id in the `body` of its reply. The `definitions` that
    /// follow are those of its parameters, and then those of its columns.
    fn finish_preparation(
        &mut self,
        mut body: Reader<'_>,
        definitions: &[Reader<'_>],
    ) -> Option<()> {
        let id = body.little(4)?;
        let column_count = body.little(2)?.try_into().ok()?;

        let statement = self.statements.get_mut(&LATEST)?;
        let definitions = definitions.iter().filter(|packet| !packet.0.starts_with(&[EOF]));
        statement.columns = column_types(definitions.tail(column_count));

        let statement = statement.clone();
        remember(&mut self.statements, id, statement);
        Some(())
    }

    /// The text of the rows in `rest`, whose columns have these `types`.
    fn rows(&self, types: &[u8], rest: &[Reader<'_>]) -> Option<String> {
        let mut shown = Vec::new();
        for mut packet in rest.iter().copied() {
            let values = match *packet.0.first()? {
                // The end of the columns or of the rows.
                EOF => continue,
                ERROR => {
                    return Some(format!("(error) {}", self.view.error(&text(packet.0.get(9..)?))));
                }
                _ if self.executed.is_some() => {
                    // A header byte precedes the bitmap of nulls, whose first two bits are
                    // reserved.
                    let nulls = packet.take(1).and(packet.take((types.len() + 9) / 8))?;
                    binary(&mut packet, types, |index| is_set(nulls, index + 2))
                }
                _ => types.iter().map(|_| string(&mut packet)).collect(),
            };
            shown.push(self.view.row(&values?));
        }
        Some(if shown.is_empty() { self.view.row(&[]) } else { shown.join(" ") })
    }
}

impl Statement {
    /// The parameters in the `packet` of an execution, which has been read up to the statement's
    /// id.
    fn values(&mut self, mut packet: Reader<'_>) -> Option<Vec<String>> {
        // Skip the flags and the number of iterations.
        packet.take(5)?;
        self.bind(packet, false).or_else(|| self.bind(packet, true))
    }

    /// The parameters of an execution, if `packet` has exactly these. `named` is the form of
    /// clients that support query attributes, which follow the parameters.
    fn bind(&mut self, mut packet: Reader<'_>, named: bool) -> Option<Vec<String>> {
        let mut types = self.types.clone();
        let count = self.types.len();
        if named {
            types.resize(u16::try_from(number(&mut packet)?).ok()?.into(), 0);
        }

        let mut values = parameters(&mut packet, &mut types, named)?;
        if !packet.0.is_empty() || values.len() < count {
            return None;
        }

        self.types.copy_from_slice(&types[..count]);
        values.truncate(count);
        Some(values)
    }
}

/// Reads values, and their `types` if those are sent too.
fn parameters(packet: &mut Reader<'_>, types: &mut [u8], named: bool) -> Option<Vec<String>> {
    let nulls = packet.take(types.len().div_ceil(8))?;
    if !types.is_empty() && packet.byte()? == 1 {
        for kind in &mut *types {
            *kind = packet.take(2)?[0];
            if named {
                string(packet)?;
            }
        }
    }
    binary(packet, types, |index| is_set(nulls, index))
}

/// The text of a `query`. A MySQL 8 client puts the number of its attributes, a 1 and their values
/// first.
fn after_attributes(query: Reader<'_>) -> Option<&[u8]> {
    let [count, 1, rest @ ..] = query.0 else { return Some(query.0) };
    let mut rest = Reader(rest);
    parameters(&mut rest, &mut vec![0; (*count).into()], true).and(Some(rest.0))
}

/// The type of each column, which is the sixth byte from the end of its definition.
fn column_types<'a>(columns: impl Iterator<Item = &'a Reader<'a>>) -> Vec<u8> {
    columns.filter_map(|column| column.0.iter().nth_back(5).copied()).collect()
}

/// Whether the server answers the command in `packet`, which has its header.
pub(super) fn gets_reply(packet: &[u8]) -> bool {
    !matches!(packet.get(4), Some(&(LONG_DATA | CLOSE)))
}

/// The length of the first packet.
pub(super) fn length(bytes: &[u8]) -> Option<usize> {
    usize::try_from(4 + Reader(bytes).little(3)?).ok()
}

/// The sequence number and the payload of each packet in `bytes`.
fn packets(bytes: &[u8]) -> Option<Vec<(u8, Reader<'_>)>> {
    let mut rest = Reader(bytes);
    let mut packets = Vec::new();
    while let Some(length) = length(rest.0) {
        let packet = rest.take(length)?;
        packets.push((packet[3], Reader(&packet[4..])));
    }
    Some(packets)
}

/// Removes the offer of TLS from the `greeting` of a server.
pub(super) fn hide_tls(greeting: &mut [u8]) {
    hide_capabilities(greeting, TLS);
}

/// Removes the capability `flags` from the `greeting` of a server, and returns those that it had.
pub(super) fn hide_capabilities(greeting: &mut [u8], flags: u64) -> u64 {
    let [_, _, _, 0, 10, rest @ ..] = greeting else { return 0 };
    let Some(version) = rest.iter().position(|byte| *byte == 0) else { return 0 };

    // Two bytes of capabilities follow the version, the id of the connection, a salt and a filler.
    // Two more follow the character set and the status.
    let mut removed = [0; 8];
    for (index, offset) in [14, 15, 19, 20].into_iter().enumerate() {
        if let Some(byte) = rest.get_mut(version + offset) {
            removed[index] = *byte & flags.to_le_bytes()[index];
            *byte &= !removed[index];
        }
    }
    u64::from_le_bytes(removed)
}

/// The low byte of the status flags, if `packet` is an OK or ends a result.
fn status(packet: &Reader<'_>) -> Option<u8> {
    let mut body = Reader(packet.0.get(1..)?);
    match packet.0[0] {
        OK => {
            let _affected_rows = number(&mut body)?;
            let _last_insert_id = number(&mut body)?;
            body.byte()
        }
        EOF => packet.0.get(3).copied(),
        _ => None,
    }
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
            // `TINYINT`; `SMALLINT` and `YEAR`; `INT` and `MEDIUMINT`; `BIGINT`.
            0x01 => 1,
            0x02 | 0x0d => 2,
            0x03 | 0x09 => 4,
            0x08 => 8,
            // `FLOAT` and `DOUBLE`.
            0x04 => return Some(f32::from_bits(packet.little(4)?.try_into().ok()?).to_string()),
            0x05 => return Some(f64::from_bits(packet.little(8)?).to_string()),
            _ => return string(packet),
        };

        // Shifting left and back extends the sign of the integer.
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
        assert_eq!(
            prepared.unwrap().shown(Lexer::MySql, &View::default()),
            ["PREPARE DO f(?, ?, ?)"]
        );
        assert_eq!(connection.reply(&bytes(1, &[b"\0\x07\0\0\0\0\0\x03\0\0"])).unwrap(), ["OK"]);
        for parameters in
            [&b"\x02\x01\xfd\0\x06\0\x02\0"[..], b"\x02\0", b"\x03\x02\x01\xfd\0\0\x06\0\0\x02\0\0"]
        {
            let execute = [b"\x17\x07\0\0\0\0\x01\0\0\0", parameters, b"\x01k\xfe\xff"].concat();
            let shown = connection.request(&bytes(0, &[&execute]));
            assert_eq!(
                shown.unwrap().shown(Lexer::MySql, &View::default()),
                ["DO f(?, ?, ?) ['k', NULL, -2]"],
                "{parameters:?}"
            );
        }
        let rows = bytes(1, &[b"\x01", BIGINT, END, b"\0\0\x01\0\0\0\0\0\0\0", b"\0\x04", END]);
        assert_eq!(connection.reply(&rows).unwrap(), ["[1] [NULL]"]);
    }

    #[test]
    fn attributes_binary_strings_and_gbk_hide_no_statement() {
        for (query, expected) in [
            (&b"\x03\x01\x01\0\x01\xfe\0\x05trace\x02abDO 0"[..], "DO 0"),
            (b"\x03DO '\xca\xd6\xbb\xfa'", "DO '手机'"),
            (b"\x03DO _binary'\xff'", "DO _binary'\u{fffd}'"),
        ] {
            assert_eq!(
                MySql::default()
                    .request(&bytes(0, &[query]))
                    .unwrap()
                    .shown(Lexer::MySql, &View::default()),
                [expected]
            );
        }
    }

    #[test]
    fn mariadb_executes_before_its_preparation_is_answered() {
        let mut connection = MySql::default();
        let both = [
            bytes(0, &[b"\x16SELECT ? -- ?"]),
            bytes(0, &[b"\x17\xff\xff\xff\xff\0\x01\0\0\0\0\x01\x01\0\x05"]),
        ];
        assert_eq!(
            connection.request(&both.concat()).unwrap().shown(Lexer::MySql, &View::default()),
            ["SELECT ? -- ? [5]"]
        );
        let replies = [
            bytes(1, &[b"\0\x07\0\0\0\x01\0\x01\0\0", BIGINT, BIGINT]),
            bytes(1, &[b"\x01\0", b"\0\0\x05\0\0\0\0\0\0\0", END]),
        ];
        assert_eq!(connection.reply(&replies.concat()).unwrap(), ["OK; [5]"]);
        let again = bytes(0, &[b"\x17\x07\0\0\0\0\x01\0\0\0\0\0\x06"]);
        assert_eq!(
            connection.request(&again).unwrap().shown(Lexer::MySql, &View::default()),
            ["SELECT ? -- ? [6]"]
        );
    }

    #[test]
    fn a_greeting_loses_only_its_offer_of_tls() {
        let mut greeting = bytes(0, &[b"\x0a8.4.0\0\x09\0\0\0saltsalt\0\xff\xff\xff"]);
        hide_tls(&mut greeting);
        assert!(greeting.ends_with(b"saltsalt\0\xff\xf7\xff"));
    }

    #[test]
    fn queries_and_their_replies_are_shown_and_logins_are_not() {
        let mut connection = MySql::default();
        for query in [&b"\x03DO 0"[..], b"\x03\0\x01DO 0"] {
            assert_eq!(
                connection
                    .request(&bytes(0, &[query]))
                    .unwrap()
                    .shown(Lexer::MySql, &View::default()),
                ["DO 0"]
            );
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
