//! The language in which this process writes for people.

use std::sync::OnceLock;

use results::text::lang::Lang;

static CHOSEN: OnceLock<Lang> = OnceLock::new();

/// Sets the language. Only the first call has an effect.
pub(crate) fn choose(lang: Lang) {
    CHOSEN.get_or_init(|| lang);
}

/// The chosen language, or English.
pub(crate) fn lang() -> Lang {
    CHOSEN.get().copied().unwrap_or_default()
}
