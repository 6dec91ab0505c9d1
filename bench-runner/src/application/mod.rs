//! A user's application under test: its processes, the proxies behind them, and its stored rows.
//!
//! See `docs/decisions/0023-applications.md`.

pub(crate) mod commands;
pub(crate) mod files;
pub(crate) mod instance;
pub(crate) mod probe;
pub(crate) mod running;
pub(crate) mod storefront;
pub(crate) mod stores;
mod variables;
pub(crate) mod wire;
