//! The report of `lockbench profile`: the locks that a capture of Redis shows.
//!
//! It is no run, so it has no `Report`. `sentences` and `table` say what it has, for all `formats`.

pub mod formats;
mod sentences;
mod table;
