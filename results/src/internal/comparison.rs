//! Comparisons that follow the rules of their scenario.

use std::io;

pub use crate::comparison::assessed::{Assessed, Remarks};
pub use crate::comparison::difference::explain;
use crate::comparison::table::{write_markdown, write_text};
pub use crate::gate::rulings::align;
use crate::report::html::comparison::write_comparison;
use crate::text::lang::Lang;

impl Assessed<'_> {
    /// Writes the comparison for a terminal.
    pub fn write_text(self, lang: Lang, out: &mut dyn io::Write) -> io::Result<()> {
        write_text(self, lang, out)
    }

    /// Writes the comparison for a comment or a step summary.
    pub fn write_markdown(self, lang: Lang, out: &mut dyn io::Write) -> io::Result<()> {
        write_markdown(self, lang, out)
    }

    /// Writes the comparison as one offline page.
    pub fn write_html(self, lang: Lang, out: &mut dyn io::Write) -> io::Result<()> {
        write_comparison(self, lang, out)
    }
}
