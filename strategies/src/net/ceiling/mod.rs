//! Keeps the requests to an external server or cluster (a deployment) within its configured rate
//! limit (its ceiling).
//!
//! Each deployment has one rate limiter per host, a [`Meter`], which every request must pass. A URL
//! option of the address identifies the meter, so all processes of a run on that host share it,
//! even for nodes that they discover later.
//!
//! On lockbench's own sockets, a `Pacer` finds where each request ends in the written bytes,
//! reserves a send time from the meter, and holds the request back until then. The etcd and MySQL
//! clients open their own sockets, so their modules call the meter for each message or statement.

mod allowance;
mod meter;
mod pacer;
mod requests;
pub(crate) mod statements;

pub use allowance::{Allowance, OPTION, batch_size};
pub use meter::{Delays, Meter};
pub(crate) use pacer::Pacer;
