//! The library behind the `lockbench` binary: scenarios, servers, agents, faults and the command
//! line.

pub mod agent;
mod application;
mod audit;
mod backends;
mod ceilings;
pub mod cli;
mod drivers;
pub mod exit;
mod failure;
pub mod faults;
pub mod fleet;
mod host;
mod network;
pub mod os;
pub mod plan;
mod planning;
pub mod run;
pub mod scenario;
mod selftest;
mod store;
pub mod supervisor;
mod testbed;
mod text;
pub mod trial;
