//! The translation of text that no run saves.

use crate::text::lang::Lang;

/// Like [`Lang::show`], and also translates help, validation errors and other usage errors.
pub fn show_usage(lang: Lang, english: &str) -> String {
    lang.show_usage(english)
}
