//! Redis Cluster hash slots. Each key maps to one slot, and each slot to one master.

use std::ops::RangeInclusive;

use crc16::{State, XMODEM};
use redis::Value;

/// The number of hash slots.
pub const SLOTS: u16 = 16_384;

/// The slot of `key`, computed from its hash tag (the text in the first braces) if that is
/// non-empty, or from the whole key.
pub fn slot_of(key: &str) -> u16 {
    State::<XMODEM>::calculate(tag(key).as_bytes()) % SLOTS
}

fn tag(key: &str) -> &str {
    let inner = key.split_once('{').and_then(|(_, rest)| rest.split_once('}'));
    inner.map(|(tag, _)| tag).filter(|tag| !tag.is_empty()).unwrap_or(key)
}

/// Parses a `CLUSTER SLOTS` reply. Each entry has the first and last slot, the master (host, port
/// and more) and the replicas.
///
/// The host is empty if it is that of the server that was asked, as with
/// `cluster-preferred-endpoint-type unknown-endpoint`.
pub fn read_slots(answer: &Value) -> Option<Vec<(RangeInclusive<u16>, String)>> {
    let Value::Array(entries) = answer else { return None };
    let read = |entry: &Value| {
        let Value::Array(entry) = entry else { return None };
        let [Value::Int(first), Value::Int(last), Value::Array(master), ..] = &entry[..] else {
            return None;
        };
        let (host, port) = match &master[..] {
            [Value::BulkString(host), Value::Int(port), ..] => (&host[..], port),
            [Value::Nil, Value::Int(port), ..] => (&[][..], port),
            _ => return None,
        };
        let slots = u16::try_from(*first).ok()?..=u16::try_from(*last).ok()?;
        Some((slots, format!("{}:{port}", std::str::from_utf8(host).ok()?)))
    };
    entries.iter().map(read).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slots_match_cluster_keyslot() {
        // Expected values from `CLUSTER KEYSLOT`.
        for (key, slot) in [("123456789", 12_739), ("foo", 12_182), ("", 0)] {
            assert_eq!(slot_of(key), slot, "{key}");
        }
    }

    #[test]
    fn hash_tag_selects_the_slot() {
        assert_eq!(slot_of("{item}:timeout"), slot_of("item"));
        assert_eq!(slot_of("a{b}{c}"), slot_of("b"));
        assert_ne!(slot_of("a{}{b}"), slot_of("b"));
        assert_eq!(slot_of("a{{b}}c"), slot_of("{b"));
    }
}
