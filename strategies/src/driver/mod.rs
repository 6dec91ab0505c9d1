//! Locks that run in another process, a *driver*, behind the protocol of `docs/drivers.md`.

pub mod channel;
mod client;
mod digits;
pub(crate) mod protocol;
pub mod secrets;
pub(crate) mod strategy;
pub(crate) mod version;
