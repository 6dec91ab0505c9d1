//! Finds an IPv6 address in the name of a key. It is one id, although it has colons.

use std::borrow::Cow;
use std::net::Ipv6Addr;

/// The colons of an address that omits no group.
const COLONS: usize = 7;
/// The most parts of an address, as in `1:2:3:4:5:6:7::`.
const PARTS_MAX: usize = 9;

/// `name` with a digit in place of its address, if it has one.
pub(super) fn without_address(name: &str) -> Cow<'_, str> {
    if !name.contains("::") && name.matches(':').count() < COLONS {
        return name.into();
    }

    let parts: Vec<&str> = name.split(':').collect();
    for start in 0..parts.len() {
        let mut ends = (start + 1..=parts.len().min(start + PARTS_MAX)).rev();
        if let Some(end) = ends.find(|end| is_address(&parts[start..*end].join(":"))) {
            return [&parts[..start], &["0"], &parts[end..]].concat().join(":").into();
        }
    }
    name.into()
}

/// A name of Spring's cache, such as `feed::12`, has the form of an address, but of none that is in use.
fn is_address(text: &str) -> bool {
    text.parse().is_ok_and(|address: Ipv6Addr| {
        let is_global = address.segments()[0] >> 13 == 1;
        let is_local = address.is_unique_local() || address.is_unicast_link_local();
        is_global || is_local || address.is_loopback() || address.to_ipv4_mapped().is_some()
    })
}
