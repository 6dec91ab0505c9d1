//! What a run prints, saves and serves for its readers.

mod chinese_reports;
pub(super) mod debug_log;
mod language;
mod metrics;
mod printed_commands;
mod reports;
mod served;
pub(super) mod traces;
mod violations;
mod wire;
