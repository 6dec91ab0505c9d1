//! Items for the other crates of lockbench. They may change in any release.
//!
//! Released types do not grow, so these modules offer further operations on them as free functions:
//! `tap` on the taps of proxies, and `window` on the launcher of an agent.

pub mod log;
pub mod rehearsal;
pub mod tap;
pub mod window;
