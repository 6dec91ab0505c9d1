//! Parsing, escaping, layout and translation of text.
//!
//! Text that is saved or passed between processes is written in English by `text!`, from the Fluent
//! catalogue in `message`. `Lang::show` recognises and translates it when it is displayed (see
//! `docs/decisions/0020-messages.md`). Text that is only displayed can instead give both languages
//! in place, with `tr!` or `Lang::pick`.
//!
//! Names, server replies and saved files are untrusted. They stay unescaped until they are written,
//! and `escape` has a function for each output format. The tables of `grid` and the drawings of
//! `svg` escape their content themselves.

pub mod audit;
pub mod duration;
pub mod escape;
pub mod grid;
pub mod lang;
pub mod message;
pub mod multiple;
pub mod nearest;
pub mod order;
pub mod prose;
pub mod quantity;
pub mod size;
pub mod svg;
pub mod words;

use std::fmt::{Arguments, Write as _};

/// Appends formatted text (`words`) to `text`.
pub fn push(text: &mut String, words: Arguments<'_>) {
    // Writing to a `String` cannot fail.
    let _ = text.write_fmt(words);
}
