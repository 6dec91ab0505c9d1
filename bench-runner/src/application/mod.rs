//! A user's application under test: its processes, the proxies behind them, and its stored rows.
//!
//! See `docs/decisions/0023-applications.md`.

pub(crate) mod account;
pub(crate) mod client;
pub(crate) mod commands;
mod data;
pub(crate) mod files;
pub(crate) mod isolation;
pub(crate) mod kind;
pub(crate) mod kinds;
mod never;
pub(crate) mod preflight;
pub(crate) mod probe;
pub(crate) mod process;
mod redirect_address;
#[cfg(test)]
pub(crate) mod replay;
pub(crate) mod running;
pub(crate) mod schema;
pub(crate) mod scope;
mod sql;
pub(crate) mod stores;

mod visit;
pub(crate) mod wire;
