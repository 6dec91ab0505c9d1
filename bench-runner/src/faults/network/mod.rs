//! Network faults between clients and servers.

mod cut;
pub(crate) mod delay;
pub(crate) mod drop_subscriptions;
pub mod echo;
pub(crate) mod isolate_leader;
pub mod link_fault;
pub(crate) mod lost_reply;
mod on_links;
pub(crate) mod partition;
