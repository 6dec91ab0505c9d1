//! Business results of each workload.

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
pub mod segments;
pub mod stale_writes;
pub mod transfers;
pub mod transitions;
