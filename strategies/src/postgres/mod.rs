//! Building blocks of the PostgreSQL locks.

pub mod connection;
pub(crate) mod limits;
mod paced_tls;
pub(crate) mod session;
pub(crate) mod statements;
