//! Faults of the links between clients and servers.

pub(crate) mod delay;
pub(crate) mod drop_subscriptions;
pub mod echo;
pub mod link_fault;
pub(crate) mod lost_reply;
pub(crate) mod partition;
