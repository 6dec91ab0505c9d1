//! Re-exports modules under the paths that they had in released versions, so that code which uses
//! those paths still compiles. Nothing in this workspace uses them.

pub use crate::register::guard;
pub use crate::session::{listener, recorder, trap};
