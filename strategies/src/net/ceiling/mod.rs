//! Keeps the requests to an external deployment within its ceiling.
//!
//! An address names the [`Meter`] of its deployment in a URL option, so every process of a run on one host finds the same one,
//! also for nodes that it discovers later. Each connection passes its requests through it.

mod allowance;
mod meter;
mod pacer;
mod requests;

pub use allowance::{Allowance, OPTION, batch_size};
pub use meter::{Delays, Meter};
pub(crate) use pacer::{Pacer, poll_write};
