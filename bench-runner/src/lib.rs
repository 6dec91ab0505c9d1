//! The library behind the `lockbench` binary: the command line, scenarios, and the course of a run.

pub mod cli;
mod host;
pub mod planning;
pub mod run;
pub mod scenario;
mod selftest;
