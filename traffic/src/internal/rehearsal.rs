//! The keys on which drivers rehearse before the load.

pub use crate::generator::rehearsal::key;
