//! The library behind the `lockbench` binary: scenarios, servers, agents, faults and the command
//! line.

pub mod agent;
mod application;
mod audit;
mod backends;
mod ceilings;
pub mod cli;
mod compat;
mod drivers;
pub mod exit;
pub mod failure;
pub mod faults;
mod fleet;
mod host;
mod network;
mod os;
pub mod plan;
pub mod planning;
mod run;
pub mod scenario;
pub mod selftest;
mod store;
pub mod supervisor;
pub mod testbed;
pub mod text;
pub mod trial;

/// A TCP proxy between clients and one server, whose traffic can be delayed, blocked or reset.
pub mod proxy {
    pub use traffic::proxy::{Order, Proxy, condition, counts};
}

#[doc(hidden)]
pub use compat::*;
