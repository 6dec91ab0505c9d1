//! The translation of text that no run saves.

use crate::text::lang::Lang;

/// A share from 0 to 1 as a percentage, with more decimals the smaller it is.
pub fn percentage(share: f64) -> String {
    crate::run::wording::percentage(share)
}

/// Like [`Lang::show`], and also translates help, validation errors and other usage errors.
pub fn show_usage(lang: Lang, english: &str) -> String {
    lang.show_usage(english)
}
