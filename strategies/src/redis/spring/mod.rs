//! The lock registry of Spring Integration.
//!
//! The workers of an instance first queue on a local lock for each key, so that only one of them
//! contacts the server. If another instance holds the key, that worker waits for a release message,
//! which `Notices` receives on one pattern subscription for all locks.

pub(crate) mod notices;
pub(crate) mod registry;
