//! Settings that both the workloads and the results name.

pub mod remedy;
pub mod segments;
