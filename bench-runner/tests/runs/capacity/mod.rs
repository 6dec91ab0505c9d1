//! `lockbench capacity`.

mod bottlenecks;
mod replay;
mod search;
mod sizing;
