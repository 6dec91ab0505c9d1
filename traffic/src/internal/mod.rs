//! Items for the other crates of lockbench. They may change in any release.

pub mod rehearsal;
pub mod tap;
pub mod window;
