//! The metrics and verdicts of workloads and their controls.

mod business;
mod controls;
mod instruments;
mod measurement;
mod operations;
mod retrying_buyers;
mod samples;
mod verdicts;
