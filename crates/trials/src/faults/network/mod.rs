//! Network faults between clients and servers.
//!
//! Most of them are an `Effect`, which says how to change the settings of a link and how to prove
//! the change. `OnLinks` makes a `Fault` of it, with a `LinkFault` that chooses the links, tests
//! each with an `Echo`, and restores them. `isolate-leader` also cuts links between servers, and
//! uses `CutLinks` instead.

mod cut;
pub(crate) mod delay;
pub(crate) mod drop_subscriptions;
pub(crate) mod echo;
pub mod isolate_leader;
pub mod link_fault;
pub(crate) mod lost_reply;
mod on_links;
pub(crate) mod partition;
