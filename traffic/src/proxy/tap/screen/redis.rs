//! Follows the database of a Redis connection. Each begins in database 0 without asking, so it is
//! the first use of a database that needs permission.

use super::permission::{Attempt, Permission, Step};
use crate::proxy::tap::framing::is_tls;
use crate::resp::Frame;

/// The commands that touch no key.
const WITHOUT_DATABASE: &str = "ACL AUTH CLIENT CLUSTER COMMAND CONFIG DISCARD ECHO EXEC FUNCTION \
    HELLO INFO MULTI PING PSUBSCRIBE PUBLISH PUBSUB PUNSUBSCRIBE QUIT READONLY ROLE SCRIPT \
    SENTINEL SPUBLISH SSUBSCRIBE SUBSCRIBE SUNSUBSCRIBE TIME UNSUBSCRIBE UNWATCH";

const ACROSS_DATABASES: [&str; 4] = ["COPY", "FLUSHALL", "MOVE", "SWAPDB"];

#[derive(Debug, Default)]
pub(super) struct Session {
    database: u32,
    /// Whether that database was permitted.
    is_permitted: bool,
}

impl Session {
    /// Reads the first command of `bytes`; `None` if it cannot be read.
    pub(super) fn step(&mut self, bytes: &[u8], permission: &dyn Permission) -> Option<Step> {
        if is_tls(bytes) {
            return None;
        }
        if bytes.starts_with(b"*") {
            let mut rest = bytes;
            let Some(frame) = Frame::parse(&mut rest).ok()? else { return Some(Step::Incomplete) };
            let is_permitted = self.permits(&frame.words(), permission);
            return Some(Step::forward_if(is_permitted, bytes.len() - rest.len()));
        }

        // An inline command is a line of words.
        let Some(end) = memchr::memchr(b'\n', bytes) else { return Some(Step::Incomplete) };
        let words = bytes[..end].split(|byte| b" \t\r\"'".contains(byte));
        let words: Vec<_> = words.filter(|word| !word.is_empty()).collect();
        Some(Step::forward_if(self.permits(&words, permission), end + 1))
    }

    fn permits(&mut self, words: &[&[u8]], permission: &dyn Permission) -> bool {
        let [name, arguments @ ..] = words else { return true };
        let is = |command: &str| name.eq_ignore_ascii_case(command.as_bytes());
        let text = |word: &&[u8]| String::from_utf8_lossy(word).into_owned();

        if is("SELECT") {
            if let Some(database) = arguments.first().and_then(|word| text(word).parse().ok()) {
                *self = Self { database, is_permitted: false };
            }
            return true;
        }
        if is("RESET") {
            *self = Self::default();
            return true;
        }

        if ACROSS_DATABASES.into_iter().any(is) {
            let command: Vec<_> = words.iter().map(text).collect();
            if !permission.permits(Attempt::Command(&command)) {
                return false;
            }
        }
        if self.is_permitted || WITHOUT_DATABASE.split(' ').any(is) {
            return true;
        }
        self.is_permitted = permission.permits(Attempt::Database(&self.database.to_string()));
        self.is_permitted
    }
}
