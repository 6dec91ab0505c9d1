//! How a run and its processes start, end, fail and resume.

mod agent;
mod cleanup;
mod endings;
mod file_size_limit;
mod lanes;
mod reliability;
mod request_errors;
mod resuming;
pub(super) mod saved_runs;
mod stop_on;
mod supervisor;
