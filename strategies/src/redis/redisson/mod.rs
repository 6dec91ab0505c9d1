//! The parts of a Redisson client that all its locks and semaphores share.
//!
//! An instance is one client, with one UUID, its command connections, one pub/sub connection and
//! one watchdog.
//!
//! Each kind of lock implements `hash_lock::Wire` with its scripts, and `RedissonClient` runs the
//! steps that they have in common. It makes an attempt, subscribes to the lock's channel through
//! `Channels` if that fails, and tries again after each message. An acquired lease that is to be
//! renewed goes to the `Watchdog`. Every script runs through a `Call`, which also waits for the
//! `Replicas` of a master, and `retry` decides which failures are sent again. A multi-lock has one
//! such client for each server.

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
