//! Multiplies the rows of a recording.
//!
//! A log is a sample, in which some keys and seconds are busy by chance. `users` adds the arrivals
//! of further users, and so must not multiply that chance: `popularity` estimates how much each key
//! is wanted, `periods` finds where a rate really changes, and `sessions` the keys that belong to
//! one user. `same_key` takes the log literally instead. `service` applies either to each family of a capture.

mod draws;
mod periods;
pub mod popularity;
pub(super) mod same_key;
pub(super) mod service;
mod sessions;
#[cfg(test)]
mod tests;
pub(super) mod users;
