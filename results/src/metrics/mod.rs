//! Latency, cost and availability.
//!
//! These are the metrics that `result.json` and `run.json` contain, and the accumulators behind
//! them. While a trial is checked, each operation is added to a
//! [`LatencySet`](latency::LatencySet), a `ServiceTally` and, under faults, the `Phases` of its
//! availability. Deadlocks and saturation are computed afterwards, from the history and from the
//! counters of servers and processes. The summary of a cell then combines the trials. It merges
//! their histograms, and computes the percentiles from the result.

pub mod account;
pub mod availability;
pub mod bottleneck;
pub mod cell_metrics;
pub mod cost;
pub(crate) mod deadlocks;
pub mod finding_summary;
pub mod host_load;
pub mod impact;
pub mod latency;
pub mod over_time;
pub mod partial_outage;
pub mod per_outcome;
pub mod periodic;
pub mod rate_bounds;
pub mod saturation;
pub mod service;
pub(crate) mod trial_series;
