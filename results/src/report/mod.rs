//! Renders the result of a run.
//!
//! A cell is one combination of strategy, workload, load and fault; a trial is one repetition of
//! it.

pub mod audit;
pub(crate) mod business_columns;
mod capacity;
pub(crate) mod column;
pub mod columns;
pub mod commands;
mod conclusion;
pub mod decision;
mod environment;
pub mod exposition;
mod findings;
pub(crate) mod gates;
mod group;
pub mod hosts;
pub mod html;
pub mod model;
pub(crate) mod ranking;
pub(crate) mod remarks;
pub mod reporter;
pub mod reporters;
mod requests;
mod side_columns;
mod value;
mod warnings;
