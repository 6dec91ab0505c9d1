//! The memory that a run needs on an external Redis. A server that runs out of it evicts the keys of its
//! owner, or rejects their writes.

use bytesize::ByteSize;
use text::message::text;

use crate::backends::server_info::Info;

/// The memory of a busy connection: Redis gives each a reply buffer of 16 KiB, and up to 32 KiB for queries.
const PER_CONNECTION: u64 = 48 << 10;

/// The load ends when less than this is free. A flash sale at 20,000 orders/s stores less between two polls.
pub(crate) const RESERVE: u64 = 1 << 20;

/// The memory that must be free before a run with this many `connections`. Its keys get as much as the
/// reserve.
pub(crate) const fn needed(connections: u64) -> u64 {
    connections * PER_CONNECTION + 2 * RESERVE
}

/// The bytes below `maxmemory`; `None` without such a limit.
pub(crate) fn free(info: &Info) -> Option<u64> {
    let limit = info.count("maxmemory").filter(|limit| *limit > 0)?;
    let uncounted = info.count("mem_not_counted_for_evict").unwrap_or(0);
    Some(limit.saturating_sub(info.count("used_memory")?.saturating_sub(uncounted)))
}

/// Whether the server has a limit, or a policy that evicts once it gets one.
pub(crate) fn is_limited(info: &Info) -> bool {
    free(info).is_some() || info.text("maxmemory_policy").is_some_and(|it| it != "noeviction")
}

/// Refuses a server that has less than `room` bytes free.
pub(crate) fn check(info: &Info, room: u64) -> Result<(), String> {
    let Some(free) = free(info).filter(|free| *free < room) else { return Ok(()) };
    let free = ByteSize(free).display().iec();
    let room = ByteSize(room).display().iec();

    let why = match info.text("maxmemory_policy") {
        Some(policy) if policy != "noeviction" => text!("redis-would-evict", policy),
        _ => text!("redis-would-reject"),
    };
    Err(text!("redis-no-room", free, room, why))
}
