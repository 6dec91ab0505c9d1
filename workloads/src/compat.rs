//! Keeps the paths of released versions compiling. Nothing in this workspace uses them.

pub use crate::register::guard;
pub use crate::session::{listener, recorder, trap};
