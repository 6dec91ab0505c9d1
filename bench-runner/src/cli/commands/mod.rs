//! One module for each command of the command line.
//!
//! `run`, `choose`, `capacity` and `audit` each build a plan, and then share `run::start`, which checks and
//! executes it. A public `run` function is released API and keeps its signature. Where a command
//! has further flags, it calls `run_with` with their defaults.

pub(crate) mod audit;
pub(crate) mod capacity;
pub(crate) mod choose;
pub mod clean;
pub mod compare;
pub mod completions;
pub mod doctor;
pub(crate) mod driver;
pub mod explain;
pub mod gate;
pub mod history;
pub mod init;
pub mod judge;
pub(crate) mod kubernetes;
pub mod list;
pub(crate) mod man;
pub mod plan;
pub(crate) mod profile;
pub mod report;
pub mod run;
pub mod schema;
pub mod selftest;
pub mod trend;
