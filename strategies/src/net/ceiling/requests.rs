//! Detects where each request starts in the bytes that a client sends, however they are split into
//! writes. The rate limiter uses this to count requests, and the statements in those of SQL.

use crate::net::ceiling::statements;
use crate::net::protocol::Framing;

const HTTP2_PREFACE: usize = 24;
const HTTP2_DATA: u8 = 0;
const TLS_HANDSHAKE: u8 = 22;
const TLS_DATA: u8 = 23;
/// The first two bytes of the codes with which a PostgreSQL client asks for encryption.
const POSTGRES_NEGOTIATION: [u8; 2] = [0x04, 0xd2];
/// The length and the sequence number of the packet with which a MySQL client asks for encryption.
const MYSQL_TLS_REQUEST: (usize, u8) = (32, 1);
/// The command that precedes the text of a MySQL query.
const COM_QUERY: u8 = 3;
/// The most bytes of a query in which statements are counted.
const QUERY_MAX: usize = 16 << 20;
/// The longest protocol line that Redis accepts.
const LINE_MAX: usize = 64 << 10;

/// What the parser expects next.
#[derive(Debug, Clone, Copy)]
enum State {
    /// Counts commands. Holds the number of arguments left in the current command.
    Redis(usize),
    /// Counts packets, including pings.
    ZooKeeper,
    PostgresStartup,
    /// Counts the statements of queries, and executions of prepared statements.
    Postgres,
    /// Counts commands, which are the packets with the sequence number 0, and the statements of
    /// queries.
    MySql,
    /// Counts the data frames of gRPC.
    Http2,
    /// Counts TLS records, for a client that does its own encryption. Requests in the same record
    /// count as one.
    Tls,
}

/// Where a request can be held back, and what it costs.
#[derive(Debug)]
pub(super) struct Request {
    /// The bytes that were consumed. The server cannot execute the request without the last one.
    pub(super) length: usize,
    pub(super) commands: usize,
}

/// What a complete header says about its message.
struct Header {
    /// The number of bytes that follow it.
    body: usize,
    /// Whether the message starts a request.
    is_request: bool,
}

/// An incremental parser for the bytes that a client sends on one connection.
#[derive(Debug)]
pub(super) struct Requests {
    state: State,
    /// The header bytes of the current message that have been read so far.
    header: Vec<u8>,
    /// The number of body bytes to skip before the next header.
    body: usize,
    /// The body so far, if it may have several statements.
    query: Option<Vec<u8>>,
}

impl Requests {
    pub(super) const fn new(framing: Framing) -> Self {
        let (state, body) = match framing {
            Framing::Resp => (State::Redis(0), 0),
            Framing::ZooKeeper => (State::ZooKeeper, 0),
            Framing::Postgres => (State::PostgresStartup, 0),
            Framing::MySql => (State::MySql, 0),
            Framing::Grpc => (State::Http2, HTTP2_PREFACE),
        };
        Self { state, header: Vec::new(), body, query: None }
    }

    /// Consumes `bytes` to the end of the next request's header, or of its body if it may have
    /// several statements. If they complete neither, consumes them all and returns `None`.
    pub(super) fn next(&mut self, bytes: &[u8]) -> Option<Request> {
        let mut at = 0;
        loop {
            // Consume the body of the current message, and keep it if it has statements to count.
            let skipped = self.body.min(bytes.len() - at);
            if let Some(query) = &mut self.query {
                query.extend(&bytes[at..][..skipped.min(QUERY_MAX - query.len())]);
            }
            self.body -= skipped;
            at += skipped;
            if self.body == 0
                && let Some(query) = self.query.take()
            {
                return Some(Request { length: at, commands: self.state.commands_in(&query) });
            }

            // Read the next header byte by byte, because its length is not always known.
            self.header.push(*bytes.get(at)?);
            at += 1;
            if let Some(Header { body, is_request }) = self.state.read(&self.header) {
                let has_text = is_request && self.state.may_have_statements(&self.header);
                self.header.clear();
                self.body = body;
                self.query = has_text.then(Vec::new);
                if is_request && !has_text {
                    return Some(Request { length: at, commands: 1 });
                }
            }
        }
    }
}

impl State {
    const fn may_have_statements(self, header: &[u8]) -> bool {
        matches!((self, header), (Self::MySql, _) | (Self::Postgres, [b'Q', ..]))
    }

    fn commands_in(self, body: &[u8]) -> usize {
        match (self, body) {
            (Self::MySql, [COM_QUERY, text @ ..]) => statements::of_mysql(text),
            (Self::Postgres, text) => statements::of_postgres(text),
            _ => 1,
        }
    }

    /// Interprets `header`, and moves to the state for the next one. Returns `None` while it is
    /// incomplete.
    fn read(&mut self, header: &[u8]) -> Option<Header> {
        let number = |bytes: &[u8]| bytes.iter().fold(0, |sum, it| sum << 8 | usize::from(*it));

        match (*self, header) {
            (Self::PostgresStartup, [TLS_HANDSHAKE]) => {
                *self = Self::Tls;
                None
            }
            (Self::Redis(arguments), [.., b'\n']) => Some(self.read_line(arguments, header)),
            (Self::Redis(_), _) => {
                (header.len() > LINE_MAX).then_some(Header { body: 0, is_request: true })
            }
            (Self::ZooKeeper, [_, _, _, _]) => {
                Some(Header { body: number(header), is_request: true })
            }
            (Self::PostgresStartup, [_, _, _, _, high, low, _, _]) => {
                let starts = [*high, *low] != POSTGRES_NEGOTIATION;
                if starts {
                    *self = Self::Postgres;
                }
                Some(Header { body: number(&header[..4]).saturating_sub(8), is_request: starts })
            }
            // The requests are the messages Query, Execute and FunctionCall.
            (Self::Postgres, [kind, _, _, _, _]) => Some(Header {
                body: number(&header[1..]).saturating_sub(4),
                is_request: b"QEF".contains(kind),
            }),
            (Self::MySql, [low, middle, high, sequence]) => {
                let length = number(&[*high, *middle, *low]);
                if (length, *sequence) == MYSQL_TLS_REQUEST {
                    *self = Self::Tls;
                }
                Some(Header { body: length, is_request: *sequence == 0 })
            }
            (Self::Http2, [_, _, _, kind, _, _, _, _, _]) => {
                let length = number(&header[..3]);
                Some(Header { body: length, is_request: *kind == HTTP2_DATA && length > 0 })
            }
            (Self::Tls, [kind, _, _, _, _]) => {
                Some(Header { body: number(&header[3..]), is_request: *kind == TLS_DATA })
            }
            _ => None,
        }
    }

    /// Interprets one line of RESP, in a command that has `arguments` left.
    fn read_line(&mut self, arguments: usize, line: &[u8]) -> Header {
        let length = || str::from_utf8(line[1..].trim_ascii()).ok()?.parse::<usize>().ok();

        // Inside a command, the line has the length of an argument, which a CRLF follows.
        if arguments > 0 {
            *self = Self::Redis(arguments - 1);
            return Header { body: length().unwrap_or(0).saturating_add(2), is_request: false };
        }

        if line[0] == b'*' {
            *self = Self::Redis(length().unwrap_or(0));
        }
        Header { body: 0, is_request: !line.trim_ascii().is_empty() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::net::address::ServerAddress;

    #[test]
    fn requests_are_counted_for_every_size_of_a_write() {
        let preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
        let grpc = [
            preface.as_bytes(),
            b"\0\0\x01\x01\x04\0\0\0\x01h\0\0\x02\0\0\0\0\0\x01ab\0\0\0\0\x01\0\0\0\x01",
        ];
        let postgres = b"\0\0\0\x08\x04\xd2\x16\x2f\0\0\0\x09\0\x03\0\0\0Q\0\0\0\x06Q\0B\0\0\0\x05EE\0\0\0\x04S\0\0\0\x04";
        let tls = b"\x16\x03\x01\0\x01\x17\x17\x03\x03\0\x02ab\x17\x03\x03\0\0";

        for (url, bytes, expected) in [
            (
                "redis://a",
                &b"*2\r\n$3\r\nGET\r\n$6\r\n\r\n*1\r\n\r\nPING\r\n\r\n*1\r\n$0\r\n\r\n"[..],
                3,
            ),
            ("zookeeper://a", b"\0\0\0\x04\x16\0\0\0\0\0\0\x01x", 2),
            ("postgres://a", postgres, 3),
            ("postgres://a", &[&postgres[..8], tls].concat(), 2),
            ("mysql://a", b"\x02\0\0\x01me\x04\0\0\0\x03\0\0\0\x01\0\0\0\x0e", 2),
            ("mysql://a", &[&b"\x20\0\0\x01"[..], &[0; 32], tls].concat(), 2),
            ("postgres://a", &[&postgres[8..17], b"Q\0\0\0\x0ea;b';';c;\0"].concat(), 4),
            ("mysql://a", b"\x0b\0\0\0\x03\0\x01a;b';';c\x04\0\0\0\x17a;b", 4),
            ("etcd://a", &grpc.concat(), 1),
        ] {
            let framing = ServerAddress::new(url).protocol().unwrap().framing;
            for size in 1..=bytes.len() {
                let mut requests = Requests::new(framing);
                let mut count = 0;
                for mut write in bytes.chunks(size) {
                    while let Some(request) = requests.next(write) {
                        write = &write[request.length..];
                        count += request.commands;
                    }
                }
                assert_eq!(count, expected, "{url}, in writes of {size}");
            }
        }
    }
}
