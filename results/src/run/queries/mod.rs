//! What follows from the fields of a run and of its cells, one file for each subject.

mod account;
pub mod audit;
pub mod audits;
pub(crate) mod censoring;
mod changes;
mod choice;
mod findings;
mod over_time;
mod period;
pub(crate) mod rule_kind;
mod sequence;
pub mod serving;
