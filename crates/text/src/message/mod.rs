//! Messages in English and Chinese, from the Fluent files in `crates/text/messages`.
//!
//! Findings, notes and warnings carry a [`Message`], which has its code and its values. An error or a
//! reply of another process arrives as English text, from which `recognise` recovers them. See
//! `docs/decisions/0020-messages.md`.

mod carried;
mod catalogue;
mod coded;
mod recognise;
mod template;
#[cfg(test)]
mod tests;

use std::fmt::Display;
use std::sync::LazyLock;

pub use carried::{Message, ToMessage};
pub use coded::Coded;
use coded::is_message;
use itertools::Itertools as _;
use recognise::{OF_RUNS, WITH_USAGE, Wordings};

use crate::lang::Lang;

/// Formats a message: `text!("code", name = value, other)` in English, or
/// `text!(lang, "code", ...)` in `lang`.
///
/// A value whose name begins with `what` or `why` is itself a message, and is translated too. One
/// whose name begins with `count` is one word with a digit.
#[doc(hidden)]
#[macro_export]
macro_rules! message_text {
    (@value $name:ident) => { $name };
    (@value $name:ident $value:expr) => { $value };
    ($code:literal $($values:tt)*) => {
        $crate::message_text!($crate::lang::Lang::En, $code $($values)*)
    };
    ($lang:expr, $code:literal $(, $name:ident $(= $value:expr)?)* $(,)?) => {
        $crate::message::format(
            $lang,
            $code,
            &[$((stringify!($name), &$crate::message_text!(@value $name $($value)?))),*],
        )
    };
}
#[doc(inline)]
pub use message_text as text;

/// Builds a [`Message`]: `message!("code", name = value, other)`. The values are those of [`text!`].
#[doc(hidden)]
#[macro_export]
macro_rules! message_value {
    ($code:literal $(, $name:ident $(= $value:expr)?)* $(,)?) => {
        $crate::message::Message::new($code, vec![$((stringify!($name), {
            #[allow(unused_imports, reason = "a message has its own method")]
            use $crate::message::ToMessage as _;
            $crate::message_text!(@value $name $($value)?).to_message()
        })),*])
    };
}
#[doc(inline)]
pub use message_value as message;

/// The function behind [`text!`].
#[doc(hidden)]
pub fn format(lang: Lang, code: &str, values: &[(&str, &dyn Display)]) -> String {
    let values = values.iter().map(|(name, value)| {
        let value = value.to_string();
        (*name, if is_message(name) { lang.show(&value) } else { value })
    });
    let text = catalogue::render(lang, code, values);
    debug_assert!(text.is_some(), "the message `{code}` or one of its values is missing");
    text.unwrap_or_else(|| code.to_owned())
}

/// What [`Lang::show`] accepts.
pub trait Translate {
    fn translate(&self, lang: Lang) -> String;
}

/// Translates the messages in the text, line by line. Indentation stays, and so does any other text,
/// such as the reply of a server.
impl Translate for str {
    fn translate(&self, lang: Lang) -> String {
        lang.translate(self, &OF_RUNS)
    }
}

impl Translate for String {
    fn translate(&self, lang: Lang) -> String {
        self.as_str().translate(lang)
    }
}

impl Translate for Message {
    fn translate(&self, lang: Lang) -> String {
        self.in_language(lang).unwrap_or_else(|| self.as_str().translate(lang))
    }
}

impl<T: Translate + ?Sized> Translate for &T {
    fn translate(&self, lang: Lang) -> String {
        (**self).translate(lang)
    }
}

impl Lang {
    /// Translates a message, or English text that contains messages.
    pub fn show(self, english: &(impl Translate + ?Sized)) -> String {
        english.translate(self)
    }

    /// Like [`Lang::show`], and also translates help, validation errors and other usage errors.
    pub fn show_usage(self, english: &str) -> String {
        self.translate(english, &WITH_USAGE)
    }

    fn translate(self, english: &str, wordings: &LazyLock<Wordings>) -> String {
        if self == Self::En {
            return english.to_owned();
        }

        let translate = |(index, line): (usize, &str)| {
            let text = line.trim();
            // The lines after the first may quote the log of another program.
            let message =
                if index == 0 { wordings.message(text) } else { wordings.message_in_log(text) };
            match message.and_then(|message| message.text(self)) {
                Some(translated) => line.replacen(text, &translated, 1),
                None => line.to_owned(),
            }
        };
        english.split('\n').enumerate().map(translate).join("\n")
    }
}
