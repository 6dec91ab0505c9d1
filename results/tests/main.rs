//! Integration tests, in one binary so that they link once and run concurrently.

#![allow(clippy::unwrap_used, reason = "a panic fails the test")]

mod checker_properties;
mod facts;
mod golden;
mod hdr_tools;
#[path = "facts/header.rs"]
mod header;
mod hosts;
mod modes;
mod reader;
mod refused_histories;
mod several_locks;
