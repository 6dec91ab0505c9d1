//! Latency, cost and availability.

pub mod availability;
pub(crate) mod cell_metrics;
pub mod cost;
pub(crate) mod deadlocks;
pub(crate) mod finding_summary;
pub(crate) mod host_load;
pub mod impact;
pub mod latency;
pub(crate) mod open_findings;
pub mod per_outcome;
pub(crate) mod saturation;
pub mod service;
pub(crate) mod trial_series;
