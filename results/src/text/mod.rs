//! Parsing, escaping and layout of text.

pub mod duration;
pub mod escape;
pub(crate) mod grid;
pub mod lang;
pub mod message;
pub mod nearest;
pub mod quantity;
pub(crate) mod svg;
