//! Compares lockbench's clients with the real Redisson in a JVM (`drivers/java`).
//!
//! Needs Java 25 and Maven; without them these tests fail and say what to install.

mod callers;
mod contention;
mod fidelity;
mod gate;
mod listing;
mod peer;
mod replicated;
mod trace;
mod upstream_quirks;
