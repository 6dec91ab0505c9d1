//! Finds the databases in the logins and commands of MySQL.

use strategies::internal::sql::Lexer;

use super::permission::{Attempt, Permission, Step, permits_sql};
use crate::proxy::tap::mysql::{
    COMPRESSION, PREPARE, QUERY, TLS, after_attributes, hide_capabilities, length, number,
};
use crate::proxy::tap::reader::Reader;
use crate::proxy::tap::sql::text;

// The first byte of a command.
const INIT_DB: u8 = 0x02;
const CHANGE_USER: u8 = 0x11;

// The capability flags that decide the layout of a login.
const WITH_DATABASE: u64 = 1 << 3;
const PROTOCOL_41: u64 = 1 << 9;
const COUNTED_PASSWORD: u64 = 1 << 15;
const LONG_PASSWORD: u64 = 1 << 21;

const HEADER: usize = 4;
/// A packet of this length is continued in the next.
const FULL_PACKET: usize = HEADER + 0xff_ffff;

#[derive(Debug, Default)]
pub(super) struct Session {
    is_greeted: bool,
    /// Those of the client, once it has sent its login.
    capabilities: Option<u64>,
    /// Whether the next sequence number 0 continues the file of a `LOAD DATA LOCAL`.
    wraps_around: bool,
}

impl Session {
    /// Removes TLS and compression from `reply` if it is the greeting. Returns whether it had TLS.
    pub(super) fn withhold_offers(&mut self, reply: &mut [u8]) -> bool {
        !std::mem::replace(&mut self.is_greeted, true)
            && hide_capabilities(reply, TLS | COMPRESSION) & TLS != 0
    }

    /// Reads the first message of `bytes`; `None` if it cannot be read.
    pub(super) fn step(&mut self, bytes: &[u8], permission: &dyn Permission) -> Option<Step> {
        let Some(message) = first_message(bytes) else { return Some(Step::Incomplete) };
        let parts: Vec<_> = message.chunks(FULL_PACKET).map(|packet| &packet[HEADER..]).collect();
        let payload = parts.concat();

        let sequence = message[HEADER - 1];
        let is_command = sequence == 0 && !self.wraps_around;
        self.wraps_around = sequence == u8::MAX && !payload.is_empty();

        let may_use =
            |name: &[u8]| name.is_empty() || permission.permits(Attempt::Database(&text(name)));
        let is_permitted = match (self.capabilities, &payload[..]) {
            (None, login) => may_use(self.log_in(Reader(login))?),
            _ if !is_command => true,
            (_, [INIT_DB, name @ ..]) => may_use(name),
            (Some(capabilities), [CHANGE_USER, login @ ..]) => {
                may_use(database_after_account(Reader(login), capabilities & !LONG_PASSWORD)?)
            }
            (_, [QUERY, query @ ..]) => {
                permits_sql(permission, Lexer::MySql, after_attributes(Reader(query))?)
            }
            (_, [PREPARE, sql @ ..]) => permits_sql(permission, Lexer::MySql, sql),
            _ => true,
        };
        Some(Step::forward_if(is_permitted, message.len()))
    }

    /// The database of the first `login`, which may be empty; `None` if what follows is unreadable.
    fn log_in<'a>(&mut self, mut login: Reader<'a>) -> Option<&'a [u8]> {
        let capabilities = login.little(4)?;
        if capabilities & (TLS | COMPRESSION) != 0 || capabilities & PROTOCOL_41 == 0 {
            return None;
        }
        self.capabilities = Some(capabilities);
        if capabilities & WITH_DATABASE == 0 {
            return Some(b"");
        }

        // Skip the packet limit, the character set and a filler.
        login.take(28)?;
        database_after_account(login, capabilities)
    }
}

/// The packets of the first message, if it is complete.
fn first_message(bytes: &[u8]) -> Option<&[u8]> {
    let mut end = 0;
    loop {
        let packet = length(bytes.get(end..)?)?;
        end += packet;
        if packet < FULL_PACKET {
            return bytes.get(..end);
        }
    }
}

/// The name that follows the user and the password in `login`.
fn database_after_account(mut login: Reader<'_>, capabilities: u64) -> Option<&[u8]> {
    login.terminated()?;
    if capabilities & LONG_PASSWORD != 0 {
        let length = number(&mut login)?;
        login.take(length.try_into().ok()?)?;
    } else if capabilities & COUNTED_PASSWORD != 0 {
        let length = login.byte()?;
        login.take(length.into())?;
    } else {
        login.terminated()?;
    }
    login.0.split(|byte| *byte == 0).next()
}
