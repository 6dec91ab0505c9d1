//! Builds, starts and checks drivers: the processes in which real client libraries run.
//!
//! The `sources` of the drivers are embedded in the binary. A `Recipe` names the files and the
//! toolchain of a library, and `build::command` builds them once for each version into the user's
//! cache. A user's own driver brings its command instead. A `DriverProcess` runs the command in a
//! process group of its own, masks secrets in its log, and waits for it to answer on its socket.
//! The `Drivers` pool lends one process to each agent of a trial, and keeps it for later trials.
//!
//! `project` generates a driver for a user's Java module, and `conformance` tests any driver.

pub mod build;
pub mod conformance;
mod excerpt;
mod inherited;
pub mod inputs;
pub mod pool;
pub mod process;
pub mod project;
pub mod recipe;
pub mod sources;
