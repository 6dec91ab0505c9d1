//! Building blocks of the etcd lock.
//!
//! An instance connects once, and opens an `EtcdSession` for each worker or one for all of them. A
//! session is an etcd lease that a background task keeps alive, and the keys of the lock expire
//! with it. Waiters learn that the key ahead of them is gone through `EtcdWatches`, which carries
//! all watches of the instance on one stream. Requests pass through `session::within`, which adds
//! the timeout and says whether a failed one may have taken effect. The algorithm itself is in
//! `catalog/etcd_mutex.rs`.

pub mod connection;
pub mod errors;
pub mod lease_id;
pub(crate) mod options;
mod pacing;
pub(crate) mod session;
pub(crate) mod watches;
