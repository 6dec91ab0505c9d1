//! The metrics and verdicts of workloads and their controls.

mod business;
mod capture;
mod controls;
pub(super) mod crowds;
mod instruments;
mod late_replies;
mod measurement;
mod operations;
mod periods;
mod replay;
mod retrying_buyers;
mod samples;
mod service;
mod varying_work;
mod verdicts;
