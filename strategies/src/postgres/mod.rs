//! Building blocks of the PostgreSQL locks.

pub mod connection;
pub(crate) mod limits;
pub(crate) mod session;
pub(crate) mod statements;
