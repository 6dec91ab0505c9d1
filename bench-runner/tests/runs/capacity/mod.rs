//! `lockbench capacity`.

mod bottlenecks;
mod lease;
mod replay;
mod search;
mod sizing;
