//! The parts of the `lockbench` binary that measured requests pass through: the load generator and
//! the proxies.
//!
//! They have their own crate so that `bench-runner` can be built without optimisation. Generic and
//! `async` functions are compiled in the crate that calls them, so `bench-runner` enters timed code
//! only through functions that are neither.

pub mod address;
pub mod assignment;
pub mod counting_proxy;
pub mod generator;
pub mod log;
pub mod neighbour;
pub mod proxy;
mod resp;
