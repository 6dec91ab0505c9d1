//! Keeps the requests to an external server or cluster (a deployment) within its configured rate
//! limit (its ceiling).
//!
//! Each deployment has one rate limiter per host, a [`Meter`], which every request must pass. A URL
//! option of the address identifies the meter, so all processes of a run on that host share it,
//! even for nodes that they discover later.

mod allowance;
mod meter;
mod pacer;
mod requests;
pub(crate) mod statements;

pub use allowance::{Allowance, OPTION, batch_size};
pub use meter::{Delays, Meter};
pub(crate) use pacer::Pacer;
