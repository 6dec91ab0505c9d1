//! Builds, starts and checks drivers: the processes in which real client libraries run.

pub(crate) mod build;
pub(crate) mod conformance;
mod excerpt;
pub(crate) mod inputs;
pub(crate) mod pool;
pub(crate) mod process;
pub(crate) mod project;
pub(crate) mod recipe;
pub(crate) mod sources;
