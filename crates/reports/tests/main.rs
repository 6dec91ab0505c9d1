//! Integration tests, on the golden histories of `results`.

#![allow(clippy::unwrap_used, reason = "a panic fails the test")]

mod application_kinds;
#[path = "../../../results/tests/facts/mod.rs"]
mod facts;
mod traces;
