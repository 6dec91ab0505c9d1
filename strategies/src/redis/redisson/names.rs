//! Redisson's names for the keys and channels of a lock.

/// Prefix of the channel for release notifications.
const CHANNEL: &str = "redisson_lock__channel";

/// Prefix of the key that stores the result of a release until the client has received it.
const LATCH: &str = "redisson_unlock_latch";

/// `prefix:{name}`, so that a Cluster keeps it in the lock's slot. A name that already has a hash
/// tag gets no braces.
pub(crate) fn prefixed(prefix: &str, name: &str) -> String {
    format!("{prefix}:{}", slot(name))
}

/// `{name}:suffix`. A name that already has a hash tag gets no braces.
pub(crate) fn suffixed(name: &str, suffix: &str) -> String {
    format!("{}:{suffix}", slot(name))
}

/// `{name}`, which makes the name a Cluster hash tag, or `name` itself if it already has one.
pub(crate) fn slot(name: &str) -> String {
    if name.contains('{') { name.to_owned() } else { format!("{{{name}}}") }
}

/// The channel of a lock.
pub(crate) fn channel(name: &str) -> String {
    prefixed(CHANNEL, name)
}

/// The key that stores the result of one release, which Redisson calls the unlock latch.
pub(crate) fn latch(name: &str, release: u128) -> String {
    format!("{}:{release:032x}", prefixed(LATCH, name))
}

/// A pattern that matches all latches of a lock.
pub(crate) fn latches(name: &str) -> String {
    format!("{}:*", prefixed(LATCH, name))
}

/// A random, hyphenated version 4 UUID that identifies a client.
pub(crate) fn client_id() -> String {
    let bits: u128 = rand::random();
    // Set the version to 4, and then the variant to that of RFC 4122.
    let bits = bits & !(0xf << 76) | (4 << 76);
    let bits = bits & !(0b11 << 62) | (0b10 << 62);

    let digits = format!("{bits:032x}");
    let parts = [&digits[..8], &digits[8..12], &digits[12..16], &digits[16..20], &digits[20..]];
    parts.join("-")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_share_the_slot_of_their_lock() {
        assert_eq!(channel("item"), "redisson_lock__channel:{item}");
        assert_eq!(channel("a:{b}"), "redisson_lock__channel:a:{b}");
        assert_eq!(suffixed("item", "timeout"), "{item}:timeout");
        assert_eq!(suffixed("a:{b}", "timeout"), "a:{b}:timeout");
        let latch = latch("item", 0xabc);
        assert_eq!(latch, "redisson_unlock_latch:{item}:00000000000000000000000000000abc");
    }

    #[test]
    fn a_client_has_a_uuid() {
        let id = client_id();
        assert_eq!(id.len(), 36);
        assert_eq!((id.as_bytes()[14], id.matches('-').count()), (b'4', 4), "{id}");
        assert!("89ab".contains(char::from(id.as_bytes()[19])), "{id}");
        assert_ne!(id, client_id());
    }
}
