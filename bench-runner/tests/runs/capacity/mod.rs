//! `lockbench capacity`.

mod bottlenecks;
mod search;
mod sizing;
