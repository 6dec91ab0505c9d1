//! The requests and replies of ZooKeeper as text. Handshakes, pings and logins are left out.

use std::collections::HashMap;

use history::timeline::meaning::{Access, Answered, Meaning};
use itertools::Itertools as _;

use super::reader::Reader;
use crate::condition::Direction;

/// A longer packet ends the decoding of its connection. It exceeds the server's default limit.
const PACKET_MAX: usize = 4 << 20;
/// The size of the length that precedes each packet.
const LENGTH_FIELD: usize = 4;
/// The id of a notification, in the place of a request's. Other negative ids are housekeeping.
const NOTIFICATION: i64 = -1;

// The operation codes that are used outside the table in `operation_name`.
const CREATE: i64 = 1;
const EXISTS: i64 = 3;
const GET_DATA: i64 = 4;
const GET_CHILDREN: i64 = 8;
const GET_CHILDREN_2: i64 = 12;
const CREATE_2: i64 = 15;
const CREATE_CONTAINER: i64 = 19;

// The operation codes that are not shown.
const CLOSE_SESSION: i64 = -11;
const SASL: i64 = 102;

/// The state of one connection.
#[derive(Debug, Default)]
pub(super) struct ZooKeeper {
    requests: Packets,
    replies: Packets,
    /// The operation of each unanswered request that was shown.
    unanswered: HashMap<i64, &'static str>,
}

/// A request, a reply or a notification.
pub(super) struct Shown {
    pub(super) text: String,
    pub(super) meaning: Meaning,
}

/// One direction of a connection.
#[derive(Debug, Default)]
struct Packets {
    incomplete: Vec<u8>,
    /// Whether the handshake, which is the first packet, has passed.
    greeted: bool,
    /// Whether a packet exceeded `PACKET_MAX`, which ends the decoding.
    broken: bool,
}

/// The length of the packet with which `bytes` begin, including its own field.
pub(super) fn length(bytes: &[u8]) -> Option<usize> {
    Some(LENGTH_FIELD + u32::from_be_bytes(*bytes.first_chunk()?) as usize)
}

impl Packets {
    /// The packets that `piece` completes, except the handshake.
    fn push(&mut self, piece: &[u8]) -> Option<Vec<Vec<u8>>> {
        self.broken |= self.incomplete.len() > PACKET_MAX;
        if self.broken {
            return None;
        }

        self.incomplete.extend(piece);
        let mut packets = Vec::new();
        while let Some(length) = length(&self.incomplete)
            && length <= self.incomplete.len()
        {
            let packet = self.incomplete.drain(..length).skip(LENGTH_FIELD).collect();
            if self.greeted {
                packets.push(packet);
            }
            self.greeted = true;
        }
        Some(packets)
    }
}

impl ZooKeeper {
    pub(super) const fn is_between_packets(&self, direction: Direction) -> bool {
        match direction {
            Direction::ToServer => self.requests.incomplete.is_empty(),
            Direction::ToClient => self.replies.incomplete.is_empty(),
        }
    }

    pub(super) fn request(&mut self, piece: &[u8]) -> Option<Vec<Shown>> {
        let packets = self.requests.push(piece)?;
        Some(packets.iter().filter_map(|packet| self.show_request(Reader(packet))).collect())
    }

    pub(super) fn reply(&mut self, piece: &[u8]) -> Option<Vec<Shown>> {
        let packets = self.replies.push(piece)?;
        Some(packets.iter().filter_map(|packet| self.show_reply(Reader(packet))).collect())
    }

    fn show_request(&mut self, mut packet: Reader<'_>) -> Option<Shown> {
        let id = packet.big(4).filter(|id| *id >= 0)?;
        let code = packet.big(4)?;
        let operation = operation_name(code)?;
        self.unanswered.insert(id, operation);

        let path = string(&mut packet).filter(|path| path.starts_with('/')).unwrap_or_default();
        // The data and the ACL of a new node are not shown. Its mode is in the last byte, as is the
        // watch flag of a read.
        let detail = match (code, packet.0) {
            (CREATE | CREATE_2, [.., 1]) => " ephemeral",
            (CREATE | CREATE_2, [.., 2]) => " sequential",
            (CREATE | CREATE_2, [.., 3]) => " ephemeral sequential",
            (CREATE_CONTAINER, _) => " container",
            (EXISTS | GET_DATA | GET_CHILDREN | GET_CHILDREN_2, [1]) => " watch",
            _ => "",
        };

        let may_write = matches!(operation, "create" | "delete" | "setData" | "multi" | "other");
        let effect = if may_write { Access::Write } else { Access::Read };
        let text = format!("{operation} {path}{detail}");
        Some(Shown { text, meaning: Meaning::of_request(operation, effect) })
    }

    fn show_reply(&mut self, mut packet: Reader<'_>) -> Option<Shown> {
        let id = packet.big(4)?;
        let _transaction = packet.big(8)?;
        let error = packet.big(4)?;
        let meaning =
            Meaning::of_answer(if error == 0 { Answered::Value } else { Answered::Error });
        if id == NOTIFICATION {
            return Some(Shown { text: show_notification(packet)?, meaning });
        }

        let text = match (self.unanswered.remove(&id)?, error) {
            ("create", 0) => string(&mut packet)?,
            ("getChildren", 0) => {
                let count = packet.big(4)?;
                format!("[{}]", (0..count).map_while(|_| string(&mut packet)).join(", "))
            }
            (_, 0) => "OK".to_owned(),
            (_, -7) => "(error) OperationTimeout".to_owned(),
            (_, -101) => "(error) NoNode".to_owned(),
            (_, -102) => "(error) NoAuth".to_owned(),
            (_, -103) => "(error) BadVersion".to_owned(),
            (_, -110) => "(error) NodeExists".to_owned(),
            (_, -111) => "(error) NotEmpty".to_owned(),
            (_, -112) => "(error) SessionExpired".to_owned(),
            (_, -121) => "(error) NoWatcher".to_owned(),
            (_, other) => format!("(error) {other}"),
        };
        Some(Shown { text, meaning })
    }
}

/// The name of the operation `code`; `None` if it is not shown.
const fn operation_name(code: i64) -> Option<&'static str> {
    Some(match code {
        CREATE | CREATE_2 | CREATE_CONTAINER | 21 => "create",
        2 => "delete",
        EXISTS => "exists",
        GET_DATA => "getData",
        5 => "setData",
        GET_CHILDREN | GET_CHILDREN_2 => "getChildren",
        9 => "sync",
        14 | 22 => "multi",
        17 => "checkWatches",
        18 => "removeWatches",
        106 => "addWatch",
        CLOSE_SESSION | SASL => return None,
        _ => "other",
    })
}

/// The event and the path of a watch that has fired; `None` for any other notification.
fn show_notification(mut packet: Reader<'_>) -> Option<String> {
    let kind = packet.big(4)?;
    let _session_state = packet.big(4)?;
    let event = match kind {
        1 => "NodeCreated",
        2 => "NodeDeleted",
        3 => "NodeDataChanged",
        4 => "NodeChildrenChanged",
        _ => return None,
    };
    Some(format!("({event}) {}", string(&mut packet)?))
}

fn string(packet: &mut Reader<'_>) -> Option<String> {
    Some(String::from_utf8_lossy(packet.counted()?).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn packet(numbers: &[i32], rest: &[u8]) -> Vec<u8> {
        let body = [&numbers.iter().flat_map(|it| it.to_be_bytes()).collect_vec(), rest].concat();
        [&u32::try_from(body.len()).unwrap().to_be_bytes()[..], &body].concat()
    }

    #[test]
    fn operations_are_shown_and_logins_and_pings_are_not_however_the_bytes_arrive() {
        let requests = [
            packet(&[0, 1, 5], b"/hush"),
            packet(&[-4, 100, 5], b"/hush"),
            packet(&[1, 1, 3], b"/k/\0\0\0\x04hush\0\0\0\0\0\0\0\x03"),
            packet(&[-2, 11], b""),
            packet(&[2, 8, 2], b"/k\x01"),
            packet(&[3, 102, 5], b"/hush"),
            packet(&[4, 2, 4], b"/k/1\xff\xff\xff\xff"),
        ];
        let replies = [
            packet(&[1, 0, 0, 0, 4], b"hush"),
            packet(&[1, 0, 0, 0, 4], b"/k/1"),
            packet(&[-2, 0, 0, 0], b""),
            packet(&[2, 0, 0, 0, 2, 1], b"0\0\0\0\x011"),
            packet(&[3, 0, 0, 0, 4], b"hush"),
            packet(&[-1, 0, 0, 0, 2, 3, 4], b"/k/0"),
            packet(&[4, 0, 0, -101], b""),
        ];
        let requests = requests.concat();
        let replies = replies.concat();

        for size in 1..=requests.len() {
            let mut connection = ZooKeeper::default();
            let sent = requests.chunks(size).flat_map(|it| connection.request(it).unwrap());
            let expected =
                ["create /k/ ephemeral sequential", "getChildren /k watch", "delete /k/1"];
            assert_eq!(sent.map(|it| it.text).collect_vec(), expected);

            let received = replies.chunks(size).flat_map(|it| connection.reply(it).unwrap());
            let expected = ["/k/1", "[0, 1]", "(NodeDeleted) /k/0", "(error) NoNode"];
            assert_eq!(received.map(|it| it.text).collect_vec(), expected);
        }
    }
}
