//! Asks for permission before a client logs in to a SQL server, or reaches a database of Redis.
//!
//! The decoders of a tap may skip what they do not understand. A `Screen` may not: it forwards only
//! whole messages that it has read. It therefore keeps clients from negotiating TLS or compression.

mod mysql;
pub mod permission;
mod postgres;
pub mod redis;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use self::permission::{Attempt, Permission, Step};
use super::decoding::Decoding;

/// No server accepts a longer message.
const MESSAGE_MAX: usize = 1 << 30;

#[derive(Debug)]
enum Session {
    MySql(mysql::Session),
    Postgres(postgres::Session),
    Redis(redis::Session),
}

/// The bytes to send on after a part of a request.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Screened {
    pub(crate) to_server: Vec<u8>,
    pub(crate) to_client: Vec<u8>,
}

/// The screen of one connection.
#[derive(Debug)]
pub(crate) struct Screen {
    permission: Arc<dyn Permission>,
    session: Session,
    incomplete: Vec<u8>,
    /// Whether TLS was withheld, and the client has not gone on since.
    may_need_tls: bool,
}

impl Screen {
    /// `None` for a protocol without databases.
    pub(super) fn new(decoding: Decoding, permission: Arc<dyn Permission>) -> Option<Self> {
        let session = match decoding {
            Decoding::MySql => Session::MySql(mysql::Session::default()),
            Decoding::Postgres => Session::Postgres(postgres::Session::default()),
            Decoding::Resp => Session::Redis(redis::Session::default()),
            Decoding::Sizes | Decoding::ZooKeeper => return None,
        };
        Some(Self { permission, session, incomplete: Vec::new(), may_need_tls: false })
    }

    /// Takes the next `piece` from the client. `None` ends the connection.
    pub(crate) fn request(&mut self, piece: &[u8]) -> Option<Screened> {
        self.incomplete.extend(piece);

        let mut screened = Screened::default();
        let mut start = 0;
        loop {
            match self.step(start) {
                Step::Incomplete => break,
                Step::Deny => return None,
                Step::Forward(length) => {
                    screened.to_server.extend(&self.incomplete[start..start + length]);
                    start += length;
                    if std::mem::take(&mut self.may_need_tls) {
                        self.permission.tls_waived();
                    }
                }
                Step::Decline(length) => {
                    screened.to_client.push(postgres::NO_ENCRYPTION);
                    start += length;
                    self.note_withheld_tls();
                }
            }
        }
        self.incomplete.drain(..start);
        Some(screened)
    }

    /// Edits the next `piece` from the server.
    pub(crate) fn reply(&mut self, piece: &mut [u8]) {
        if let Session::MySql(session) = &mut self.session
            && session.withhold_offers(piece)
        {
            self.note_withheld_tls();
        }
    }

    /// Reads the message at the offset `start`.
    fn step(&mut self, start: usize) -> Step {
        let bytes = &self.incomplete[start..];
        let permission = &*self.permission;
        let step = match &mut self.session {
            _ if bytes.len() > MESSAGE_MAX => None,
            Session::MySql(session) => session.step(bytes, permission),
            Session::Postgres(session) => session.step(bytes, permission),
            Session::Redis(session) => session.step(bytes, permission),
        };
        step.unwrap_or_else(|| {
            Step::forward_if(permission.permits(Attempt::Unreadable), bytes.len())
        })
    }

    fn note_withheld_tls(&mut self) {
        if !std::mem::replace(&mut self.may_need_tls, true) {
            self.permission.tls_withheld();
        }
    }
}
