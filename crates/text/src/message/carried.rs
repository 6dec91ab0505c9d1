//! A message as a value, from where it arises to where it is saved or shown.

use std::borrow::Cow;
use std::cmp::Ordering;
use std::fmt::{self, Display};
use std::hash::{Hash, Hasher};
use std::ops::Deref;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::lang::Lang;
use crate::message::catalogue;
use crate::message::coded::{Coded, Value, is_message};
use crate::message::recognise::OF_RUNS;

/// A message with its code and its values, or text that arrived without them. It is printed, compared
/// and serialized as its English text.
#[derive(Clone, Default)]
pub struct Message {
    english: String,
    coded: Option<Box<Coded>>,
}

/// Converts a value for `message!`. The method of this name of a [`Message`] takes precedence, and
/// keeps its code.
#[doc(hidden)]
pub trait ToMessage: Display {
    fn to_message(&self) -> Message {
        self.to_string().into()
    }
}

impl<T: Display> ToMessage for T {}

impl Message {
    /// The function behind `message!`.
    #[doc(hidden)]
    pub fn new(code: &str, given: Vec<(&str, Self)>) -> Self {
        let texts = given.iter().map(|(name, it)| (*name, it.english.clone()));
        let english = catalogue::render(Lang::En, code, texts);
        debug_assert!(english.is_some(), "the message `{code}` or one of its values is missing");

        let values = given.into_iter().map(|(name, given)| {
            let nested = if is_message(name) { given.coded().map(Cow::into_owned) } else { None };
            (name.to_owned(), nested.map_or(Value::Text(given.english), Value::Message))
        });
        let coded = Coded { code: code.to_owned(), values: values.collect() };
        Self { english: english.unwrap_or_else(|| code.to_owned()), coded: Some(Box::new(coded)) }
    }

    /// The message that was saved as `coded`, in the wording of this build; `None` if this build does
    /// not know its code, or needs other values.
    pub fn saved_as(coded: &Coded) -> Option<Self> {
        Some(Self { english: coded.text(Lang::En)?, coded: Some(Box::new(coded.clone())) })
    }

    #[doc(hidden)]
    #[must_use]
    pub fn to_message(&self) -> Self {
        self.clone()
    }

    pub fn as_str(&self) -> &str {
        &self.english
    }

    /// Its code and its values; `None` for the text of another program.
    pub fn coded(&self) -> Option<Cow<'_, Coded>> {
        let recognised = || OF_RUNS.message(&self.english).map(Cow::Owned);
        self.coded.as_deref().map(Cow::Borrowed).or_else(recognised)
    }

    /// Whether it has this `code`.
    pub fn is(&self, code: &str) -> bool {
        self.coded().is_some_and(|it| it.code == code)
    }

    /// Whether it, or a message among its values, has this `code`.
    pub fn includes(&self, code: &str) -> bool {
        self.coded().is_some_and(|it| it.contains(code))
    }

    /// Its text in `lang`; `None` if it arrived as text.
    pub(super) fn in_language(&self, lang: Lang) -> Option<String> {
        self.coded.as_ref()?.text(lang)
    }
}

impl From<String> for Message {
    fn from(english: String) -> Self {
        Self { english, coded: None }
    }
}

impl From<&str> for Message {
    fn from(english: &str) -> Self {
        english.to_owned().into()
    }
}

impl From<Message> for String {
    fn from(message: Message) -> Self {
        message.english
    }
}

impl Deref for Message {
    type Target = str;

    fn deref(&self) -> &str {
        &self.english
    }
}

impl Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.english)
    }
}

impl fmt::Debug for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.english, f)
    }
}

impl AsRef<str> for Message {
    fn as_ref(&self) -> &str {
        &self.english
    }
}

impl<T: AsRef<str> + ?Sized> PartialEq<T> for Message {
    fn eq(&self, other: &T) -> bool {
        self.english == other.as_ref()
    }
}

impl Eq for Message {}

impl Ord for Message {
    fn cmp(&self, other: &Self) -> Ordering {
        self.english.cmp(&other.english)
    }
}

impl PartialOrd for Message {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Hash for Message {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.english.hash(state);
    }
}

impl Serialize for Message {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.english.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Message {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer).map(Self::from)
    }
}

impl JsonSchema for Message {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        String::schema_name()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        String::json_schema(generator)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::message::message;

    #[test]
    fn a_message_keeps_values_that_its_text_would_not_give_back() {
        // Too long to be recognised.
        let channel = "x".repeat(5_000);
        let inner = message!("note-channels-left", trial = 1, count = 2, channel);
        let outer = message!("note-trial-partial", trial = 2, why = inner);
        assert!(outer.is("note-trial-partial") && outer.includes("note-channels-left"));
        assert_eq!(Message::from(outer.to_string()).coded(), None);

        let shown = Lang::Zh.show(&outer);
        assert!(shown.contains(&Lang::Zh.show(&inner)) && !shown.contains("trial"), "{shown}");
    }

    #[test]
    fn it_is_saved_as_its_text_and_read_back_with_its_code() {
        let message = message!("note-trial-partial", trial = 2, why = "a reply of a server");
        let json = serde_json::to_string(&message).unwrap();
        assert_eq!(json, r#""trial 2 is partial: a reply of a server""#);
        assert_eq!(serde_json::from_str::<Message>(&json).unwrap().coded(), message.coded());
    }
}
