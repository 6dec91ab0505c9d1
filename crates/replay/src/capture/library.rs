//! The marks of libraries. They choose the strategy of a scenario, and change no figure.

use history::arrivals::profile::Client;

use crate::capture::calls::Call;

const UUID_LENGTH: usize = 36;

/// The client that sends a script with these `keys` and `values`, as far as this call shows.
pub(super) fn client(call: &Call<'_>, keys: &[&[u8]], values: &[&[u8]]) -> Client {
    let has_key = |start: &[u8]| keys.iter().any(|key| key.starts_with(start));
    let names = call.commands().filter_map(|mut words| words.next());
    match values {
        _ if has_key(b"redisson_lock_queue:") => Client::RedissonFair,
        _ if has_key(b"redisson_lock__channel:") => Client::Redisson,
        [id, _] if process(id) == Some(id) && names.eq([b"GET", b"SET"]) => Client::Spring,
        _ => Client::SetNx,
    }
}

/// The start of `owner` that names a client of Redisson or a registry of Spring.
pub(super) fn process(owner: &[u8]) -> Option<&[u8]> {
    owner.get(..UUID_LENGTH).filter(|id| [8, 13, 18, 23].iter().all(|at| id[*at] == b'-'))
}

/// Whether `call` is a script of Redisson's read-write lock, whose readers share the key.
pub(super) fn is_read_write_lock(call: &Call<'_>) -> bool {
    call.commands().next().is_some_and(|words| words.step_by(2).eq([&b"hget"[..], b"mode"]))
}
