//! Finds the databases that Redis commands name.
//!
//! A command that names a database is decided at once, even in a transaction that may never run.
//! So a connection can only be in a permitted database, or still in database 0, where each begins
//! without asking.

use super::permission::{Attempt, Permission, Step};
use crate::resp::Frame;
use crate::tap::framing::is_tls;
use crate::tap::sql::text;

/// The commands that touch no key, and leave a later `SELECT` its effect.
const WITHOUT_DATABASE: &str = "ACL AUTH CLIENT CLUSTER COMMAND CONFIG ECHO FUNCTION HELLO INFO \
    PING PUBLISH PUBSUB PUNSUBSCRIBE QUIT READONLY ROLE SCRIPT SENTINEL SPUBLISH \
    SUNSUBSCRIBE TIME UNSUBSCRIBE UNWATCH";

/// The commands that touch no key, and after which the server may reject a `SELECT`.
const SUBSCRIPTIONS: &str = "PSUBSCRIBE SSUBSCRIBE SUBSCRIBE";

/// The commands that can change every database, or one of another server.
const OF_SERVER: &str = "DEBUG FLUSHALL MIGRATE REPLICAOF SHUTDOWN SLAVEOF";

/// The commands that have databases among their arguments.
const ACROSS_DATABASES: &str = "COPY MOVE SELECT SWAPDB";

/// The commands that have the source of a script among their arguments.
const WITH_SCRIPT: &str = "EVAL FUNCTION SCRIPT";

fn is_any(word: &[u8], names: &str) -> bool {
    names.split(' ').any(|name| word.eq_ignore_ascii_case(name.as_bytes()))
}

/// The databases that the Redis command with these `words` selects or changes, other than the
/// current one. `*` stands for all, and for those of a script.
pub fn databases_named<'a>(words: &[&'a [u8]]) -> Vec<&'a [u8]> {
    let [name, arguments @ ..] = words else { return Vec::new() };
    let leaves = |called| is_any(called, OF_SERVER) || is_any(called, ACROSS_DATABASES);
    if is_any(name, OF_SERVER) || called_by_script(words).any(leaves) {
        return vec![b"*"];
    }

    let arguments = arguments.iter().copied();
    if is_any(name, "SELECT SWAPDB") {
        arguments.collect()
    } else if is_any(name, "MOVE") {
        arguments.skip(1).collect()
    } else if is_any(name, "COPY") {
        let options = arguments.clone().zip(arguments.skip(1)).skip(2);
        options.filter(|(option, _)| is_any(option, "DB")).map(|(_, value)| value).collect()
    } else {
        Vec::new()
    }
}

/// The commands that a script in `words` calls by a literal name, as in `redis.call('get', key)`.
fn called_by_script<'a>(words: &[&'a [u8]]) -> impl Iterator<Item = &'a [u8]> {
    let has_script = words.first().is_some_and(|name| is_any(name, WITH_SCRIPT));
    // The source is at most the fourth word, as in `FUNCTION LOAD REPLACE source`.
    let sources = words.iter().copied().take(if has_script { 4 } else { 0 });
    sources.flat_map(|source| {
        memchr::memmem::find_iter(source, "call").filter_map(move |start| {
            let arguments = source[start + "call".len()..].trim_ascii_start().strip_prefix(b"(")?;
            let [quote @ (b'\'' | b'"'), name @ ..] = arguments.trim_ascii_start() else {
                return None;
            };
            name.split(|byte| byte == quote).next()
        })
    })
}

#[derive(Debug, Default)]
pub(super) struct Session {
    /// Whether the connection is known to be in a permitted database.
    is_placed: bool,
    has_subscribed: bool,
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
        let may_use = |database: &[u8]| permission.permits(Attempt::Database(&text(database)));
        let flushes = called_by_script(words).chain([*name]).any(|name| is_any(name, "FLUSHDB"));
        if !databases_named(words).into_iter().all(may_use)
            || flushes && !permission.permits(Attempt::Flush)
        {
            return false;
        }

        // `RESET` returns to database 0, and a `SELECT` before the login has probably failed.
        let logs_in = is_any(name, "HELLO") && arguments.iter().any(|word| is_any(word, "AUTH"));
        if logs_in || is_any(name, "AUTH RESET") {
            self.is_placed = false;
        } else if self.is_placed {
            return true;
        } else if is_any(name, "SELECT") {
            self.is_placed = arguments.len() == 1 && !self.has_subscribed;
        } else if is_any(name, SUBSCRIPTIONS) {
            self.has_subscribed = true;
        } else if !is_any(name, WITHOUT_DATABASE) {
            self.is_placed = may_use(b"0");
            return self.is_placed;
        }
        true
    }
}
