//! Finds the users in the logins of MySQL.

use super::permission::{Attempt, Permission, Step};
use crate::tap::mysql::{COMPRESSION, TLS, hide_capabilities, length};
use crate::tap::reader::Reader;
use crate::tap::sql::text;

/// The first byte of the command that logs in again.
const CHANGE_USER: u8 = 0x11;

/// The capability flag of the layout that every current client gives its login.
const PROTOCOL_41: u64 = 1 << 9;

const HEADER: usize = 4;

#[derive(Debug, Default)]
pub(super) struct Session {
    is_greeted: bool,
    is_logged_in: bool,
    /// Whether the next sequence number 0 continues the file of a `LOAD DATA LOCAL`.
    wraps_around: bool,
}

impl Session {
    /// Removes TLS and compression from `reply` if it is the greeting. Returns whether it had TLS.
    pub(super) fn withhold_offers(&mut self, reply: &mut [u8]) -> bool {
        !std::mem::replace(&mut self.is_greeted, true)
            && hide_capabilities(reply, TLS | COMPRESSION) & TLS != 0
    }

    /// Reads the first packet of `bytes`; `None` if it cannot be read.
    pub(super) fn step(&mut self, bytes: &[u8], permission: &dyn Permission) -> Option<Step> {
        let Some(packet) = length(bytes).and_then(|length| bytes.get(..length)) else {
            return Some(Step::Incomplete);
        };
        let sequence = packet[HEADER - 1];
        let payload = &packet[HEADER..];
        let is_command = sequence == 0 && !self.wraps_around;
        self.wraps_around = sequence == u8::MAX && !payload.is_empty();

        let user = match payload {
            _ if !self.is_logged_in => user_in(Reader(payload))?,
            [CHANGE_USER, login @ ..] if is_command => Reader(login).terminated()?,
            _ => return Some(Step::Forward(packet.len())),
        };
        self.is_logged_in = true;
        Some(Step::forward_if(permission.permits(Attempt::Login(&text(user))), packet.len()))
    }
}

/// The user of the first `login`; `None` if that, or what follows it, is unreadable.
fn user_in(mut login: Reader<'_>) -> Option<&[u8]> {
    let capabilities = login.little(4)?;
    if capabilities & (TLS | COMPRESSION) != 0 || capabilities & PROTOCOL_41 == 0 {
        return None;
    }
    // Skip the packet limit, the character set and a filler.
    login.take(28)?;
    login.terminated()
}
