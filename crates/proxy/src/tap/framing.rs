//! Collects the bytes of a SQL connection into whole messages, however they arrive.

use super::observer::Obstacle;

/// A longer message ends the decoding of its connection.
const MESSAGE_MAX: usize = 32 << 20;

/// The length of the first message in these bytes; `None` if its header is incomplete.
pub(super) type Length = fn(&[u8]) -> Option<usize>;

/// The incomplete message of one direction.
#[derive(Debug, Default)]
pub(super) struct Framing(Vec<u8>);

impl Framing {
    pub(super) const fn is_between_messages(&self) -> bool {
        self.0.is_empty()
    }

    /// The messages that `piece` completes.
    pub(super) fn push(&mut self, piece: &[u8], length: Length) -> Result<Vec<u8>, Obstacle> {
        self.0.extend(piece);

        let mut complete = 0;
        loop {
            let rest = &self.0[complete..];
            match length(rest) {
                _ if is_tls(rest) => return Err(Obstacle::Tls),
                Some(0 | MESSAGE_MAX..) => return Err(Obstacle::Unknown),
                Some(length) if length <= rest.len() => complete += length,
                _ => return Ok(self.0.drain(..complete).collect()),
            }
        }
    }
}

/// Whether `bytes` begin with the hello of a TLS client.
pub(super) const fn is_tls(bytes: &[u8]) -> bool {
    // A handshake record, its version and length, and the type of a ClientHello.
    matches!(bytes, [0x16, 3, 1..=3, _, _, 1, ..])
}
