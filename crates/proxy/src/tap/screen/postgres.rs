//! Finds the user and the database in the start-up message of PostgreSQL. A connection keeps both.

use super::permission::{Attempt, Permission, Step};
use crate::tap::postgres::length;
use crate::tap::reader::Reader;
use crate::tap::sql::text;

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
        if self.has_started && !bytes.is_empty() {
            return Some(Step::Forward(bytes.len()));
        }
        // A first message begins with its length, unless the client begins TLS without asking.
        if matches!(bytes, [1..=u8::MAX, ..]) {
            return None;
        }
        match length(bytes).and_then(|length| bytes.get(..length)) {
            Some(message) => self.start(message, permission),
            None => Some(Step::Incomplete),
        }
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
        let is_permitted = permission.permits(Attempt::Login(&text(user?)))
            && permission.permits(Attempt::Database(&name));
        Some(Step::forward_if(is_permitted, message.len()))
    }
}
