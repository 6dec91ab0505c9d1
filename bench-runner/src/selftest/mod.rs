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

pub(crate) mod case;
pub(crate) mod disturbance;
pub(crate) mod evidence;
pub(crate) mod faulted;
pub(crate) mod lies;
pub(crate) mod locks;
