//! Integration tests, in one binary so that they link once and run concurrently.

#![allow(clippy::unwrap_used, reason = "a panic fails the test")]

mod cache_rebuild;
mod clearing;
mod concurrency_limit;
mod distributions;
mod fence;
mod long_logs;
mod order_states;
mod rate_limit;
mod read_mostly;
mod reentrant;
mod scheduled_job;
mod seckill;
mod serial_number;
mod support;
mod time_spent;
mod transfer;
