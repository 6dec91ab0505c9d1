//! A sentence of an audit. It is saved as a code with values, so that a saved run can be
//! shown in either language.

mod codes;

use std::fmt::Display;

use itertools::Itertools as _;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use crate::audit::codes::Code;
use crate::audit::codes::TEXTS;
use crate::lang::Lang;

impl Code {
    /// The message with these values.
    pub fn with(self, values: impl IntoIterator<Item = impl Display>) -> Message {
        Message { code: self, values: values.into_iter().map(|value| value.to_string()).collect() }
    }
}

impl From<Code> for Message {
    fn from(code: Code) -> Self {
        Self { code, values: Vec::new() }
    }
}

/// A sentence, without a full stop.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "AuditMessage")]
pub struct Message {
    /// Identifies the sentence.
    #[schemars(with = "String")]
    pub code: Code,
    /// Its names, numbers and quoted errors.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub values: Vec<String>,
}

impl Message {
    /// The sentence in `lang`.
    pub fn text(&self, lang: Lang) -> String {
        let (en, zh) = TEXTS[self.code as usize];
        // Odd parts are the numbers between braces. Values are not searched for braces.
        let parts = lang.pick(en, zh).split(['{', '}']).enumerate();
        let value =
            |part: &str| self.values.get(part.parse::<usize>().ok()?).map(|value| lang.show(value));
        let filled = |(n, part): (usize, &str)| {
            if n % 2 == 0 { part.to_owned() } else { value(part).unwrap_or_else(|| "?".to_owned()) }
        };
        parts.map(filled).collect()
    }
}

/// `messages` as a paragraph.
pub fn sentences(messages: &[Message], lang: Lang) -> String {
    let sentence = |message: &Message| {
        let mut text = message.text(lang);
        if let Some(first) = text.get_mut(..1) {
            first.make_ascii_uppercase();
        }
        text + lang.pick(".", "。")
    };
    messages.iter().map(sentence).join(lang.pick(" ", ""))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_languages_use_the_same_values() {
        let places =
            |text: &'static str| text.split(['{', '}']).skip(1).step_by(2).sorted().dedup();
        for (en, zh) in TEXTS {
            assert!(places(en).eq(places(zh)) && !zh.is_ascii(), "{en}");
        }
    }

    #[test]
    fn braces_in_a_value_stay_text() {
        let messages = [Code::LoadViolated.with(["{1}", "leak"]), Code::LoadUndecided.into()];
        let expected = "The load had {1} violations of leak. The load has no verdict.";
        assert_eq!(sentences(&messages, Lang::En), expected);
    }
}
