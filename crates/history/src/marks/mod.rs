//! Events that mark something about an operation, without being one of its steps.

pub mod late_reply;
pub mod outside_work;
pub mod user_mark;
