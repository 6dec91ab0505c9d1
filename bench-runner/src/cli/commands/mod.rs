//! One file per command of the command line.

pub(crate) mod audit;
pub(crate) mod capacity;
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
pub mod report;
pub mod run;
pub mod schema;
pub mod selftest;
pub mod trend;
