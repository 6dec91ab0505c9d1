//! The library behind the `lockbench` binary: scenarios, servers, agents, faults and the command
//! line.

pub mod agent;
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
pub mod proxy;
mod run;
pub mod scenario;
pub mod selftest;
mod store;
pub mod supervisor;
pub mod testbed;
pub mod text;
pub mod trial;

#[doc(hidden)]
pub use compat::*;
