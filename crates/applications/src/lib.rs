//! The controller's side of testing a user's application: its processes, the proxies between them
//! and their servers, and its stored data. See `docs/decisions/0023-applications.md`.
//!
//! `preflight` checks what can be known before anything starts, such as the `scope` of the
//! scenario's statements. After the `build`, `schema` prepares the servers, and `Running` starts
//! the instances. Each of their processes is started through the `Routes` of an instance, which give
//! it its variables and redirects, and within the application's `Boundary`, which keeps it away from
//! real servers. The routes are tapped proxies. They all report to one `Wire`, which classifies and
//! records commands, and can hold one back.
//!
//! The strategy `app` acquires nothing, and the agents send the load with an HTTP workload. The
//! controller sends its own requests through an `AppClient`, and runs the scenario's statements
//! through `Stores`. What differs between a sale, a rate limiter, a cache and invariants is behind
//! `Kind`, which prepares a trial, probes each instance before any load, and observes the data
//! afterwards. The result is an `HttpRecord`, which the `results` crate checks.

pub mod account;
pub mod build;
pub mod client;
pub mod commands;
mod data;
pub mod files;
pub mod isolation;
pub mod kind;
pub mod kinds;
mod never;
pub mod preflight;
pub mod probe;
pub mod process;
mod redirect_address;
pub mod running;
#[cfg(any(test, feature = "samples"))]
pub mod sample;
pub mod schema;
pub mod scope;
pub mod stores;
pub mod supply;
mod visit;
pub mod wire;
