//! Building blocks of the etcd lock.

pub mod connection;
pub mod errors;
pub mod lease_id;
pub(crate) mod options;
mod pacing;
pub(crate) mod session;
pub(crate) mod watches;
