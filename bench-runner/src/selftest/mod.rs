//! Testing the tester: locks that are broken on purpose, locks that are not, and a harness that lies.

pub mod case;
pub mod disturbance;
pub mod evidence;
pub mod faulted;
pub mod lies;
pub mod locks;

// Released paths.
#[doc(hidden)]
pub use crate::store::selftest_score as score;
