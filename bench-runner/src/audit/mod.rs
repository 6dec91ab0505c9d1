//! The checks of `lockbench audit`. Each is a short script that directs a few real clients, and the
//! proxies in front of them, to test one property of a lock.

mod checks;
pub(crate) mod keys;
pub(crate) mod plan;
mod rig;
pub(crate) mod runner;
mod selection;
