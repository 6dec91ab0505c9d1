//! The languages of reports.

/// The most names that [`Lang::list`] spells out.
const LISTED_MAX: usize = 5;

/// The language of text for people. Saved results and output for programs are always in English.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Lang {
    /// English.
    #[default]
    En,
    /// Simplified Chinese.
    Zh,
}

impl Lang {
    /// Selects the English or the Chinese text.
    pub const fn pick<'a>(self, en: &'a str, zh: &'a str) -> &'a str {
        match self {
            Self::En => en,
            Self::Zh => zh,
        }
    }

    /// What separates a label from its text.
    pub const fn colon(self) -> &'static str {
        self.pick(": ", "：")
    }

    /// What ends a sentence.
    pub const fn stop(self) -> &'static str {
        self.pick(".", "。")
    }

    /// What separates two sentences.
    pub const fn space(self) -> &'static str {
        self.pick(" ", "")
    }

    /// Joins at most five of `names`, followed by the number of the rest.
    pub fn list(self, names: &[&str]) -> String {
        let (shown, rest) = names.split_at(names.len().min(LISTED_MAX));
        let shown = shown.join(self.pick(", ", "、"));
        let more = rest.len();
        if more == 0 {
            shown
        } else {
            tr!(self, "{shown} and {more} more", "{shown} 及另外 {more} 个")
        }
    }
}

/// Formats the English or the Chinese text.
#[doc(hidden)]
#[macro_export]
macro_rules! lang_tr {
    ($lang:expr, $en:literal, $zh:literal) => {
        match $lang {
            $crate::lang::Lang::En => format!($en),
            $crate::lang::Lang::Zh => format!($zh),
        }
    };
}
#[doc(inline)]
pub use lang_tr as tr;
