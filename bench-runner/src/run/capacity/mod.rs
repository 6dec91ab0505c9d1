//! Runs the capacity search of `results::capacity`.

pub(crate) mod plan;
pub(super) mod probes;
