//! Lets a request fail without effect, with an error reply.
//!
//! The proxy cannot answer by itself, because its reply must keep its place among those of the
//! server. So it sends a substitute that the server rejects. Outside Redis, the server's complaint
//! about that substitute is then replaced by the error of a timeout, which clients must expect.

use super::decoding::Decoding;
use super::{mysql, postgres, zookeeper};
use crate::resp::Frame;

/// Gets the error of a Redis that is busy with a script.
const BUSY: &[u8] = b"*3\r\n$4\r\nEVAL\r\n$63\r\n\
    return redis.error_reply('BUSY Redis is busy running a script')\r\n$1\r\n0\r\n";
/// Cannot be queued, so its transaction is aborted.
const NOT_QUEUED: &[u8] = b"*1\r\n$3\r\nGET\r\n";
/// Discards its transaction.
const BAD_EXEC: &[u8] = b"*2\r\n$4\r\nEXEC\r\n$1\r\n-\r\n";

/// A query packet with a syntax error, whether or not the server expects query attributes.
const MYSQL_SUBSTITUTE: &[u8] = b"\x04\0\0\0\x03\0\x01!";
/// The start of the payload of the error 1064, a syntax error.
const MYSQL_COMPLAINT: &[u8] = b"\xff\x28\x04";
/// The packet of the error 1317.
const MYSQL_TIMEOUT: &[u8] = b"\x28\0\0\x01\xff\x25\x05#70100Query execution was interrupted";

/// Fails while it is parsed, with a message that quotes the marker.
const POSTGRES_SUBSTITUTE: &str = "SELECT 'rejected-by-lockbench'::int";
const POSTGRES_MARKER: &[u8] = b"rejected-by-lockbench";
const POSTGRES_TIMEOUT: &[u8] =
    b"SERROR\0VERROR\0C57014\0Mcanceling statement due to statement timeout\0\0";

/// What follows the id in a `create` of the invalid path `-`, without data, ACL or flags.
const ZOOKEEPER_SUBSTITUTE: &[u8] = b"\0\0\0\x01\0\0\0\x01-\0\0\0\0\0\0\0\0\0\0\0\0";
/// The length of a reply without a body: its id, its transaction and its error.
const ZOOKEEPER_HEADER: u32 = 16;
const BAD_ARGUMENTS: i32 = -8;
const OPERATION_TIMEOUT: i32 = -7;

/// The substitute for Redis `commands`, of which the first is `in_transaction` or not. Afterwards,
/// `in_transaction` says whether the server has one open.
pub(super) fn of_commands(commands: &[Frame], in_transaction: &mut bool) -> Vec<u8> {
    let mut substitute = Vec::new();
    for command in commands {
        let name = command.name();
        // The commands that follow `MULTI` in a pipeline need it, to be rejected together.
        if name == "MULTI" && commands.len() > 1 || name == "DISCARD" {
            *in_transaction = name == "MULTI";
            substitute.extend(redis::cmd(&name).get_packed_command());
        } else if !*in_transaction {
            substitute.extend(BUSY);
        } else if name == "EXEC" {
            *in_transaction = false;
            substitute.extend(BAD_EXEC);
        } else {
            substitute.extend(NOT_QUEUED);
        }
    }
    substitute
}

/// The substitute for `request`, which consists of whole messages; `None` if there is none.
pub(super) fn of_messages(decoding: Decoding, request: &[u8]) -> Option<Vec<u8>> {
    match decoding {
        Decoding::MySql => Some(edited(request, mysql::length, |packet| {
            mysql::gets_reply(packet).then(|| MYSQL_SUBSTITUTE.to_vec())
        })),
        Decoding::Postgres => Some(postgres_substitute(request)),
        Decoding::ZooKeeper => Some(edited(request, zookeeper::length, |packet| {
            // Negative ids are those of pings and logins.
            let id = packet.get(4..8).filter(|id| id[0] < 0x80)?;
            let length = u32::try_from(id.len() + ZOOKEEPER_SUBSTITUTE.len()).ok()?;
            Some([&length.to_be_bytes(), id, ZOOKEEPER_SUBSTITUTE].concat())
        })),
        Decoding::Resp | Decoding::Sizes => None,
    }
}

/// Replaces each complaint about a substitute in `reply`, which begins with a message, by a timeout.
pub(super) fn as_timeout(decoding: Decoding, reply: &[u8]) -> Vec<u8> {
    match decoding {
        Decoding::MySql => edited(reply, mysql::length, |packet| {
            packet[4..].starts_with(MYSQL_COMPLAINT).then(|| MYSQL_TIMEOUT.to_vec())
        }),
        Decoding::Postgres => edited(reply, postgres::length, |message| {
            let is_complaint =
                message[0] == b'E' && memchr::memmem::find(message, POSTGRES_MARKER).is_some();
            is_complaint.then(|| postgres_message(b'E', POSTGRES_TIMEOUT))
        }),
        Decoding::ZooKeeper => edited(reply, zookeeper::length, |packet| {
            let header = packet.strip_suffix(&BAD_ARGUMENTS.to_be_bytes())?;
            let has_no_body = header.starts_with(&ZOOKEEPER_HEADER.to_be_bytes());
            has_no_body.then(|| [header, &OPERATION_TIMEOUT.to_be_bytes()].concat())
        }),
        Decoding::Resp | Decoding::Sizes => reply.to_vec(),
    }
}

/// Replaces each simple query. After an error, the server skips the messages of the extended
/// protocol up to the next Sync, so those only get a failing Parse before them.
fn postgres_substitute(request: &[u8]) -> Vec<u8> {
    let query = postgres_message(b'Q', format!("{POSTGRES_SUBSTITUTE}\0").as_bytes());
    let parse =
        postgres_message(b'P', format!("lockbench\0{POSTGRES_SUBSTITUTE}\0\0\0").as_bytes());
    edited(request, postgres::length, |message| match message[0] {
        b'Q' => Some(query.clone()),
        b'P' | b'B' => Some([&parse, message].concat()),
        _ => None,
    })
}

fn postgres_message(kind: u8, body: &[u8]) -> Vec<u8> {
    let length = u32::try_from(body.len() + 4).unwrap_or(u32::MAX);
    [&[kind], &length.to_be_bytes()[..], body].concat()
}

/// `bytes`, in which each whole message for which `edit` has a replacement is replaced. `length`
/// gives that of the first message.
fn edited(
    mut bytes: &[u8],
    length: fn(&[u8]) -> Option<usize>,
    edit: impl Fn(&[u8]) -> Option<Vec<u8>>,
) -> Vec<u8> {
    let mut result = Vec::new();
    while let Some(length @ 1..) = length(bytes)
        && let Some(message) = bytes.split_off(..length)
    {
        result.extend(edit(message).as_deref().unwrap_or(message));
    }
    result.extend(bytes);
    result
}
