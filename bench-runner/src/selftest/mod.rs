//! Verifies the checkers with deliberately broken locks, correct locks and injected harness
//! defects.
//!
//! A `LockCase` is a cell together with its expected result. `locks` lists the cases without a
//! fault from the catalogue, and `faulted` those with one. `lockbench selftest` runs each as a
//! trial, in which `disturbance` may pause or kill agents, and compares the checked result with the
//! expected one.
//!
//! A harness defect (`Lie`) is applied to a recorded trial instead. It corrupts a copy in memory
//! (`Evidence`), saves that and runs the checkers on it, which must notice the corruption.

pub mod case;
pub mod disturbance;
pub mod evidence;
pub mod faulted;
pub mod lies;
pub mod locks;

// Keeps the path of released versions compiling.
#[doc(hidden)]
pub use crate::store::selftest_score as score;
