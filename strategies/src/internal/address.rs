//! The warnings that belong to an address.

use crate::net::address::ServerAddress;

/// What was ignored or changed when `address` was read from a scenario.
pub fn notes(address: &ServerAddress) -> &[String] {
    &address.notes
}

/// `address` with these `notes`.
pub fn with_notes(mut address: ServerAddress, notes: Vec<String>) -> ServerAddress {
    address.notes = notes;
    address
}
