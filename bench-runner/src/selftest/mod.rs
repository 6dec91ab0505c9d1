//! Verifies the checkers with deliberately broken locks, correct locks and injected harness
//! defects.

pub mod case;
pub mod disturbance;
pub mod evidence;
pub mod faulted;
pub mod lies;
pub mod locks;

// Keeps the path of released versions compiling.
#[doc(hidden)]
pub use crate::store::selftest_score as score;
