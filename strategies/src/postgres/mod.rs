//! Building blocks of the PostgreSQL locks.
//!
//! `connection` opens a client, over lockbench's own stream where possible, so that the ceiling and
//! the reply limit apply. A `PostgresSession` holds the advisory locks of one worker on such a
//! client, and `statements` implements the `Connection` through which row locks and resources send
//! SQL. Both lift the server's `TimeLimits`, which would otherwise cut a wait for a lock short.

pub mod connection;
pub mod limits;
mod paced_tls;
pub(crate) mod session;
pub(crate) mod statements;
