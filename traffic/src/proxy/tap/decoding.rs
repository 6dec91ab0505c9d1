//! How a tap reads the traffic of a server. The bytes cannot tell: a MySQL packet starts with its
//! length, which may be any marker of RESP.

use serde::{Deserialize, Serialize};
use strategies::net::address::ServerAddress;
use strategies::net::protocol::{REDIS, ZOOKEEPER};
use strategies::sql::dialect::Dialect;

use super::mysql::MySql;
use super::postgres::Postgres;
use super::zookeeper::ZooKeeper;
use crate::proxy::condition::Direction;

/// The protocol that a tap decodes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Decoding {
    /// The commands and replies of Redis.
    Resp,
    /// The statements and replies of MySQL.
    MySql,
    /// The same for PostgreSQL.
    Postgres,
    /// None: only sizes are recorded.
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

/// Decodes one connection of a protocol other than RESP.
#[derive(Debug)]
pub(super) enum Decoder {
    MySql(MySql),
    Postgres(Postgres),
    ZooKeeper(ZooKeeper),
    Sizes,
}

impl Decoder {
    pub(super) fn new(decoding: Decoding) -> Self {
        match decoding {
            Decoding::MySql => Self::MySql(MySql::default()),
            Decoding::Postgres => Self::Postgres(Postgres::default()),
            Decoding::ZooKeeper => Self::ZooKeeper(ZooKeeper::default()),
            Decoding::Resp | Decoding::Sizes => Self::Sizes,
        }
    }

    /// Whether the last reply said that a SQL transaction is open.
    pub(super) const fn in_transaction(&self) -> bool {
        match self {
            Self::MySql(it) => it.in_transaction,
            Self::Postgres(it) => it.in_transaction,
            Self::ZooKeeper(_) | Self::Sizes => false,
        }
    }

    /// The requests or replies in the next `piece` of `direction`: none if it only maintains the
    /// connection, and its size if it is not understood.
    pub(super) fn lines(&mut self, direction: Direction, piece: &[u8]) -> Vec<String> {
        // Statements that are sent together get one reply.
        let as_one =
            |all: Vec<String>| Vec::from_iter(all.into_iter().reduce(|a, b| a + "; " + &b));
        let decoded = match (self, direction) {
            (Self::MySql(it), Direction::ToServer) => it.request(piece).map(as_one),
            (Self::MySql(it), Direction::ToClient) => it.reply(piece),
            (Self::Postgres(it), Direction::ToServer) => it.request(piece).map(as_one),
            (Self::Postgres(it), Direction::ToClient) => it.reply(piece),
            (Self::ZooKeeper(it), Direction::ToServer) => it.request(piece),
            (Self::ZooKeeper(it), Direction::ToClient) => it.reply(piece),
            (Self::Sizes, _) => None,
        };
        decoded.unwrap_or_else(|| vec![format!("({} bytes)", piece.len())])
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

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
                [Decoding::MySql, Decoding::Postgres, Decoding::ZooKeeper].map(Decoder::new);
            for (index, body) in bodies.iter().enumerate() {
                let (length, reply) = (u8::try_from(body.len()).unwrap(), index % 2);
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
