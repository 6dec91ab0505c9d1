//! Run directories and other saved state.

pub mod run_directory;
pub mod saved_run;
pub mod selftest_score;
mod traces;
