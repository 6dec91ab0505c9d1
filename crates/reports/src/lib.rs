//! Renders the result of a run.
//!
//! A cell is one combination of strategy, workload, load and fault; a trial is one repetition of
//! it.
//!
//! `Report::new` in `model` derives everything that a reader sees from a `RunResult`: the groups of
//! cells that differ only in their strategy and so can be compared, the warnings, the gates, the
//! decision matrix, the environment, and a `Body` for its kind of run. `conclusion`, `capacity`,
//! `choice` and `audit` supply statements, from which `statement` selects the answer. `review` does
//! that for a run that gates a change.
//! Each metric is a `Column`, which has its name and
//! definition in both languages and reads a `Value` from a cell.
//!
//! Every format in `reporters` renders that `Report`, and escapes its strings. The formats for
//! programs ignore the derived parts and write only its run. The templates, the script and the
//! vendored uPlot of the `html` format are in `crates/reports/templates/`.

mod account;
pub mod audit;
mod body;
pub(crate) mod business_columns;
pub(crate) mod capacity;
mod causes;
mod choice;
pub(crate) mod column;
pub mod columns;
pub mod commands;
pub mod conclusion;
pub mod decision;
mod environment;
pub mod exposition;
mod findings;
pub mod gates;
mod group;
mod growth;
pub mod hosts;
pub mod html;
pub mod model;
pub mod profile;
pub mod ranking;
pub(crate) mod remarks;
pub mod reporter;
pub mod reporters;
mod requests;
mod review;
mod side_columns;
pub mod statement;
mod summary;
mod sweep;
pub mod trace;
mod value;
mod warnings;
