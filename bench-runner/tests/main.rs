//! Integration tests, in one binary so that they link once and run concurrently.

#![allow(clippy::unwrap_used, reason = "a panic fails the test")]

mod addresses;
mod agent_protocol;
mod cli;
mod compose;
mod docs;
mod installed;
mod misleading_input;
mod readme;
mod remedies;
mod runs;
mod scenario_syntax;
mod scripts;
mod selftest;
mod support;
mod tidy;
