//! A user's application under test: its processes, the proxies behind them, and its stored rows.
//!
//! See `docs/decisions/0023-applications.md`.

pub(crate) mod client;
pub(crate) mod commands;
mod data;
pub(crate) mod files;
pub(crate) mod instance;
pub(crate) mod kind;
pub(crate) mod kinds;
pub(crate) mod probe;
#[cfg(test)]
pub(crate) mod replay;
pub(crate) mod running;
mod sql;
pub(crate) mod stores;
mod variables;
mod visit;
pub(crate) mod wire;
