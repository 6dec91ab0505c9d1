//! Building blocks of the PostgreSQL lock.

pub mod connection;
pub(crate) mod session;
