//! The parts of a Redisson client that all its locks and semaphores share.
//!
//! An instance is one client, with one UUID, its command connections, one pub/sub connection and
//! one watchdog.

pub(crate) mod call;
pub(crate) mod channels;
pub(crate) mod client;
pub(crate) mod hash_lock;
pub(crate) mod multi_lock;
pub(crate) mod names;
pub(crate) mod options;
pub(crate) mod own_options;
pub(crate) mod permits;
pub(crate) mod plain_lock;
pub(crate) mod renewal;
mod replicas;
mod retry;
mod shared;
pub(crate) mod spin;
pub(crate) mod strategy;
pub(crate) mod tasks;
pub(crate) mod wall_clock;
pub(crate) mod watchdog;
