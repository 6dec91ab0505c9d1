//! Comparisons that follow the rules of their scenario.

use std::io;

pub use crate::comparison::assessed::{Assessed, Remarks};
use crate::comparison::table::{write_markdown, write_text};
pub use crate::gate::rulings::align;
use crate::report::html::comparison::write_comparison;
use crate::text::lang::Lang;

/// Writes a comparison in one format.
pub type Writer = fn(Assessed<'_>, Lang, &mut dyn io::Write) -> io::Result<()>;

/// For a terminal.
pub const TEXT: Writer = write_text;
/// For a comment or a step summary.
pub const MARKDOWN: Writer = write_markdown;
/// One offline page.
pub const HTML: Writer = write_comparison;
