//! Messages in English and Chinese, from the Fluent files in `crates/text/messages`.
//!
//! Results, errors and the agent protocol carry a message as its English text. `Message::of`
//! recovers the code and the values from that text, to save them or to show the message in another
//! language. See `docs/decisions/0020-messages.md`.

mod catalogue;
mod coded;
mod recognise;
mod template;
#[cfg(test)]
mod tests;

use std::fmt::Display;
use std::sync::LazyLock;

pub use coded::Message;
use coded::{Value, is_message};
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

impl Message {
    /// The message whose English text is `english`, if there is one.
    pub fn of(english: &str) -> Option<Self> {
        OF_RUNS.message(english)
    }

    pub fn code(&self) -> &str {
        &self.code
    }

    /// Whether this message, or one nested in its values, has this `code`.
    pub fn contains(&self, code: &str) -> bool {
        let inner = |value: &Value| matches!(value, Value::Message(inner) if inner.contains(code));
        self.code == code || self.values.values().any(inner)
    }

    /// The text in `lang`; `None` if this build does not know the code or needs other values.
    pub fn text(&self, lang: Lang) -> Option<String> {
        let values = self.values.iter().map(|(name, value)| match value {
            Value::Text(text) => Some((name.as_str(), text.clone())),
            Value::Message(message) => Some((name.as_str(), message.text(lang)?)),
        });
        catalogue::render(lang, &self.code, values.collect::<Option<Vec<_>>>()?.into_iter())
    }
}

impl Lang {
    /// Translates the messages in `english`, line by line. Indentation stays, and so does any other
    /// text, such as the reply of a server.
    pub fn show(self, english: &str) -> String {
        self.translate(english, &OF_RUNS)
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
