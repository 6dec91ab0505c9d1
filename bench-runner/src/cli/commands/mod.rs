//! One module for each command of the command line.
//!
//! `run`, `choose`, `capacity` and `audit` each build a plan, and then share `run::start`, which checks and
//! executes it.

pub(crate) mod audit;
pub(crate) mod capacity;
pub(crate) mod choose;
pub(crate) mod clean;
pub(crate) mod compare;
pub(crate) mod completions;
pub(crate) mod doctor;
pub(crate) mod driver;
pub(crate) mod explain;
pub(crate) mod gate;
pub(crate) mod history;
pub(crate) mod init;
pub(crate) mod judge;
pub(crate) mod kubernetes;
pub(crate) mod list;
pub(crate) mod man;
pub(crate) mod plan;
pub(crate) mod profile;
pub(crate) mod report;
pub(crate) mod run;
pub(crate) mod schema;
pub(crate) mod selftest;
pub(crate) mod trend;
