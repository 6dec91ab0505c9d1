//! Finds the databases in the start-up message and the statements of PostgreSQL.

use strategies::internal::sql::Lexer;

use super::permission::{Attempt, Permission, Step, permits_sql};
use crate::proxy::tap::postgres::length;
use crate::proxy::tap::reader::Reader;
use crate::proxy::tap::sql::text;

/// The answer of a server that does not encrypt.
pub(super) const NO_ENCRYPTION: u8 = b'N';

// What a first message may have in place of the version of the protocol.
const CANCEL_REQUEST: i64 = 80_877_102;
const TLS_REQUEST: i64 = 80_877_103;
const GSS_REQUEST: i64 = 80_877_104;

#[derive(Debug, Default)]
pub(super) struct Session {
    has_started: bool,
}

impl Session {
    /// Reads the first message of `bytes`; `None` if it cannot be read.
    pub(super) fn step(&mut self, bytes: &[u8], permission: &dyn Permission) -> Option<Step> {
        // A first message begins with its length, unless the client begins TLS without asking.
        if !self.has_started && matches!(bytes, [1..=u8::MAX, ..]) {
            return None;
        }
        let Some(message) = length(bytes).and_then(|length| bytes.get(..length)) else {
            return Some(Step::Incomplete);
        };
        if !self.has_started {
            return self.start(message, permission);
        }

        let mut body = Reader(message.get(5..)?);
        let sql = match message[0] {
            b'Q' => body.terminated()?,
            // The name of a prepared statement precedes its text.
            b'P' => body.terminated().and(body.terminated())?,
            _ => return Some(Step::Forward(message.len())),
        };
        Some(Step::forward_if(permits_sql(permission, Lexer::Postgres, sql), message.len()))
    }

    fn start(&mut self, message: &[u8], permission: &dyn Permission) -> Option<Step> {
        let mut body = Reader(message.get(4..)?);
        match body.big(4)? {
            TLS_REQUEST | GSS_REQUEST => return Some(Step::Decline(message.len())),
            CANCEL_REQUEST => return Some(Step::Forward(message.len())),
            _ => self.has_started = true,
        }

        let mut user = None;
        let mut database = None;
        while let Some((name, value)) = body.terminated().zip(body.terminated()) {
            match name {
                b"user" => user = Some(value),
                b"database" => database = Some(value),
                _ => {}
            }
        }
        let name = text(database.filter(|name| !name.is_empty()).or(user)?);
        Some(Step::forward_if(permission.permits(Attempt::Database(&name)), message.len()))
    }
}
