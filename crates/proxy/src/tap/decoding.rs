//! Chooses and drives the decoder for the protocol of a server. The protocol cannot be detected
//! from the bytes: a MySQL packet starts with its length, which may equal any type marker of RESP.

use history::timeline::meaning::{Access, Answered, Meaning};
use serde::{Deserialize, Serialize};
use strategies::net::address::ServerAddress;
use strategies::net::protocol::{REDIS, ZOOKEEPER};
use strategies::net::sql::lexer::Lexer;
use strategies::sql::dialect::Dialect;

use super::framing::{Framing, is_tls};
use super::mysql::{self, MySql};
use super::observer::{Content, Obstacle};
use super::postgres::{self, Postgres};
use super::sql::Request;
use super::view::View;
use super::zookeeper::{Shown, ZooKeeper};
use crate::condition::Direction;

/// The protocol that a tap decodes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Decoding {
    /// The commands and replies of Redis.
    Resp,
    /// The statements and replies of MySQL.
    MySql,
    /// The statements and replies of PostgreSQL.
    Postgres,
    /// No decoding: only sizes are recorded.
    Sizes,
    /// The requests and replies of ZooKeeper.
    ZooKeeper,
}

impl Decoding {
    /// The decoding for the server at `address`.
    pub fn of(address: &ServerAddress) -> Self {
        let is = |product| address.protocol().is_ok_and(|protocol| protocol.product == product);
        match Dialect::of(address) {
            Some(Dialect::MySql) => Self::MySql,
            Some(Dialect::Postgres) => Self::Postgres,
            _ if is(REDIS.product) => Self::Resp,
            _ if is(ZOOKEEPER.product) && !address.is_encrypted() => Self::ZooKeeper,
            _ => Self::Sizes,
        }
    }
}

/// A request or a reply that is not RESP.
#[derive(Debug)]
pub(super) enum Line {
    Sql(Request, Lexer),
    Text(String, Meaning),
    /// The number of bytes that were not decoded, and the reason.
    Unreadable(usize, Obstacle),
}

impl Line {
    pub(super) fn content(&self) -> Content<'_> {
        match self {
            Self::Sql(request, _) => Content::Sql(&request.executed),
            Self::Text(..) => Content::Other,
            Self::Unreadable(_, obstacle) => Content::Unreadable(*obstacle),
        }
    }

    pub(super) fn meaning(&self) -> Meaning {
        match self {
            Self::Sql(request, lexer) => request.meaning(*lexer),
            Self::Text(_, meaning) => meaning.clone(),
            Self::Unreadable(..) => {
                Meaning { effect: Some(Access::Undecoded), ..Meaning::default() }
            }
        }
    }

    pub(super) fn text(&self, view: &View) -> String {
        match self {
            Self::Sql(request, lexer) => request.shown(*lexer, view).join("; "),
            Self::Text(text, _) => text.clone(),
            Self::Unreadable(size, _) => format!("({size} bytes)"),
        }
    }
}

#[derive(Debug)]
enum State {
    MySql(MySql),
    Postgres(Postgres),
    ZooKeeper(ZooKeeper),
    Unreadable(Obstacle),
}

/// Decodes one connection of a protocol other than RESP.
#[derive(Debug)]
pub(super) struct Decoder {
    state: State,
    requests: Framing,
    replies: Framing,
    /// The view of a request, before anything is known about it.
    blank_view: View,
}

impl Decoder {
    pub(super) fn new(decoding: Decoding, view: View) -> Self {
        let state = match decoding {
            Decoding::MySql => State::MySql(MySql::new(view.clone())),
            Decoding::Postgres => State::Postgres(Postgres::new(view.clone())),
            Decoding::ZooKeeper => State::ZooKeeper(ZooKeeper::default()),
            Decoding::Resp | Decoding::Sizes => State::Unreadable(Obstacle::Unknown),
        };
        Self { state, requests: Framing::default(), replies: Framing::default(), blank_view: view }
    }

    /// The view of the latest request.
    pub(super) const fn view(&self) -> &View {
        match &self.state {
            State::MySql(connection) => &connection.view,
            State::Postgres(connection) => &connection.view,
            State::ZooKeeper(_) | State::Unreadable(_) => &self.blank_view,
        }
    }

    /// Whether the last reply said that a SQL transaction is open.
    pub(super) const fn in_transaction(&self) -> bool {
        match &self.state {
            State::MySql(connection) => connection.in_transaction,
            State::Postgres(connection) => connection.in_transaction,
            State::ZooKeeper(_) | State::Unreadable(_) => false,
        }
    }

    /// Whether the bytes of `direction` are decoded, and the next one begins a message.
    pub(super) const fn is_between_messages(&self, direction: Direction) -> bool {
        match (&self.state, direction) {
            (State::Unreadable(_), _) => false,
            (State::ZooKeeper(connection), _) => connection.is_between_packets(direction),
            (_, Direction::ToServer) => self.requests.is_between_messages(),
            (_, Direction::ToClient) => self.replies.is_between_messages(),
        }
    }

    /// The requests or replies that the next `piece` of `direction` completes: none if it only
    /// maintains the connection, and its size if it is not understood.
    pub(super) fn lines(&mut self, direction: Direction, piece: &[u8]) -> Vec<Line> {
        let obstacle = match self.decode(direction, piece) {
            Ok(Some(lines)) => return lines,
            Ok(None) => Obstacle::Unknown,
            Err(obstacle) => {
                self.state = State::Unreadable(obstacle);
                obstacle
            }
        };
        vec![Line::Unreadable(piece.len(), obstacle)]
    }

    /// Decodes `piece`. Returns `None` if only this piece is not understood, and fails if the rest
    /// of the connection cannot be decoded either.
    fn decode(
        &mut self,
        direction: Direction,
        piece: &[u8],
    ) -> Result<Option<Vec<Line>>, Obstacle> {
        let Self { state, requests, replies, blank_view } = self;

        // Statements that are sent together get one reply, so they form one line.
        let sql = |request: Request, lexer, view: &mut View| {
            if request == Request::default() {
                return Vec::new();
            }
            *view = blank_view.clone().of_statements(&request.executed);
            vec![Line::Sql(request, lexer)]
        };
        let answers = |texts: Vec<String>, outcome: Answered| {
            texts.into_iter().map(|text| Line::Text(text, Meaning::of_answer(outcome))).collect()
        };
        let packets = |shown: Vec<Shown>| {
            let line = |Shown { text, meaning }| Line::Text(blank_view.names(text), meaning);
            shown.into_iter().map(line).collect()
        };

        Ok(match (state, direction) {
            (State::Unreadable(obstacle), _) => {
                return Err(if is_tls(piece) { Obstacle::Tls } else { *obstacle });
            }
            (State::MySql(connection), Direction::ToServer) => {
                let packets = requests.push(piece, mysql::length)?;
                connection.check_login(&packets)?;
                connection
                    .request(&packets)
                    .map(|request| sql(request, Lexer::MySql, &mut connection.view))
            }
            (State::MySql(connection), Direction::ToClient) => {
                let texts = connection.reply(&replies.push(piece, mysql::length)?);
                texts.map(|texts| answers(texts, connection.outcome))
            }
            (State::Postgres(connection), Direction::ToServer) => {
                let messages = requests.push(piece, postgres::length)?;
                connection
                    .request(&messages)
                    .map(|request| sql(request, Lexer::Postgres, &mut connection.view))
            }
            (State::Postgres(connection), Direction::ToClient)
                if connection.negotiates_tls(piece) =>
            {
                None
            }
            (State::Postgres(connection), Direction::ToClient) => {
                let texts = connection.reply(&replies.push(piece, postgres::length)?);
                texts.map(|texts| answers(texts, connection.outcome))
            }
            (State::ZooKeeper(connection), Direction::ToServer) => {
                connection.request(piece).map(packets)
            }
            (State::ZooKeeper(connection), Direction::ToClient) => {
                connection.reply(piece).map(packets)
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    #[test]
    fn a_statement_is_decoded_however_its_bytes_arrive() {
        for (decoding, bytes) in [
            (Decoding::MySql, &b"\x05\0\0\0\x03DO 0"[..]),
            (Decoding::Postgres, b"Q\0\0\0\x09DO 0\0"),
        ] {
            for size in 1..=bytes.len() {
                let mut decoder = Decoder::new(decoding, View::default());
                let lines =
                    bytes.chunks(size).flat_map(|piece| decoder.lines(Direction::ToServer, piece));
                assert_eq!(
                    lines.map(|line| line.text(&View::default())).collect::<Vec<_>>(),
                    ["DO 0"]
                );
            }
        }
    }

    #[test]
    fn unreadable_traffic_has_its_reason() {
        for (decoding, start, reason) in [
            (Decoding::MySql, &b"\x04\0\0\x01\0\x0a\0\0"[..], Obstacle::Tls),
            (Decoding::MySql, b"\x04\0\0\x01\x20\x02\0\0", Obstacle::Compression),
            (
                Decoding::Postgres,
                b"\0\0\0\x08\x04\xd2\x16\x2f\x16\x03\x01\x02\0\x01",
                Obstacle::Tls,
            ),
            (Decoding::Resp, b"\x16\x03\x01\x02\0\x01", Obstacle::Tls),
        ] {
            let mut decoder = Decoder::new(decoding, View::default());
            let [_, later] = [start, b"abc"].map(|piece| decoder.lines(Direction::ToServer, piece));
            assert!(
                matches!(later[..], [Line::Unreadable(3, found)] if found == reason),
                "{later:?}"
            );
        }
    }

    /// Small values are valid lengths, commands and types.
    fn body() -> impl Strategy<Value = Vec<u8>> {
        let byte = prop_oneof![0..4_u8, 0x16..0x18_u8, any::<u8>()];
        prop::collection::vec(byte, 0..24)
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..Default::default() })]

        #[test]
        fn no_body_makes_a_decoder_panic(bodies in prop::collection::vec(body(), 1..40)) {
            let mut decoders =
                [Decoding::MySql, Decoding::Postgres, Decoding::ZooKeeper]
                    .map(|decoding| Decoder::new(decoding, View::default()));
            for (index, body) in bodies.iter().enumerate() {
                let length = u8::try_from(body.len()).unwrap();
                let reply = index % 2;
                let kind = b"QPBDCE"[index / 2 % 6];
                let heads: [&[u8]; 3] =
                    [&[length, 0, 0, [0, 1][reply]], &[kind, 0, 0, 0, length + 4], &[0, 0, 0, length]];
                for (decoder, head) in decoders.iter_mut().zip(heads) {
                    let direction = [Direction::ToServer, Direction::ToClient][reply];
                    prop_assert!(decoder.lines(direction, &[head, body].concat()).len() <= 1);
                }
            }
        }
    }
}
