//! Building blocks of the ZooKeeper locks.

pub mod connection;
pub(crate) mod context;
pub(crate) mod errors;
pub(crate) mod locks;
pub(crate) mod node;
pub(crate) mod options;
pub(crate) mod queue;
pub(crate) mod session;
pub(crate) mod sessions;
