//! Business results of each workload.
//!
//! The protected resource logs what each operation did to it. Each workload's file replays that log
//! from the trial's final state, and returns the workload's metrics, such as a [`Sale`](sale::Sale)
//! or an [`Admission`](admission::Admission). Their `sum` methods combine the trials of a cell. The
//! checkers of the data use the same replays, several of which are cached as a `Review`.
//!
//! A client that died, was cancelled or got no reply is *interrupted*. Its write can arrive
//! arbitrarily late, even under a correct lock, so the replays excuse what such a write explains;
//! see `late_write`.

pub mod admission;
pub mod allowance;
pub mod business;
pub mod cache;
pub mod jobs;
pub(crate) mod lapse;
pub(crate) mod late_write;
pub mod numbers;
pub mod permits;
pub mod reading;
pub(crate) mod rebuilds;
pub mod reentry;
pub mod sale;
pub mod stale_writes;
pub mod transfers;
pub mod transitions;
