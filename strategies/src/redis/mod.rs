//! Building blocks of the Redis locks.

pub mod client;
pub(crate) mod line;
pub(crate) mod polling;
pub(crate) mod redisson;
pub(crate) mod redlock;
pub(crate) mod spring;
