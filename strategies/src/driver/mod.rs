//! Locks that run in another process, a *driver*, behind the protocol of
//! `docs/reference/drivers.md`.
//!
//! The runner starts the driver, which listens on a Unix socket in `Endpoints::folder`.
//! `DriverStrategy` opens an instance over a control `Channel`, and gives each worker a further
//! channel, on which every lock call is one line of JSON with one line in reply. All times are
//! measured on this side of the socket, and secrets are masked in whatever the driver reports as an
//! error.

pub mod channel;
mod client;
mod digits;
pub(crate) mod protocol;
pub mod secrets;
pub(crate) mod strategy;
pub(crate) mod version;
