//! Paths such as `$.data[0].code`, which select one field of a JSON reply.
//!
//! Rules test a field of every reply under load, so the body is not parsed into a tree. A serde
//! visitor follows the path, and skips all other values without allocating them.

use std::borrow::Cow;
use std::fmt;

use serde::Deserialize;
use serde::de::{DeserializeSeed, Deserializer, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde_json::Value;

pub(super) const BYTE_ORDER_MARK: &[u8] = "\u{feff}".as_bytes();

/// The keys and array indices that lead from the root of a document to one value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct JsonPath {
    pub(super) segments: Vec<String>,
}

impl JsonPath {
    /// The path `$`, which selects the whole document.
    pub(super) const fn root() -> Self {
        Self { segments: Vec::new() }
    }

    /// Parses a path such as `$.data[0].code`. Returns `None` if it is malformed, or has wildcards,
    /// filters or quoted names, which are not supported.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let after_root = text.strip_prefix('$')?;
        if after_root.contains(['*', '?', '\'', '"']) {
            return None;
        }

        let mut parts = after_root.split(['.', '[']).map(|part| part.trim_end_matches(']'));
        // Nothing may stand between `$` and the first separator, as in `$code`.
        if !parts.next()?.is_empty() {
            return None;
        }

        let segments: Vec<_> = parts.map(str::to_owned).collect();
        if segments.iter().any(String::is_empty) {
            return None;
        }
        Some(Self { segments })
    }

    /// The value at this path; `None` if there is none, or if `json` is malformed.
    pub(super) fn find(&self, json: &[u8]) -> Option<Value> {
        let json = json.strip_prefix(BYTE_ORDER_MARK).unwrap_or(json);
        let mut parser = serde_json::Deserializer::from_slice(json);
        let found = Lookup { segments: &self.segments }.deserialize(&mut parser).ok()?;
        parser.end().ok()?;
        found
    }

    /// The value at this path as text; `None` if it is missing or null. The path `$` also selects
    /// a `body` that is not JSON.
    pub(super) fn find_text(&self, body: &[u8]) -> Option<String> {
        match self.find(body) {
            None if self.segments.is_empty() => {
                Some(String::from_utf8_lossy(body.trim_ascii()).into())
            }
            None | Some(Value::Null) => None,
            Some(value) => Some(as_text(&value)),
        }
    }
}

/// A string without its quotes, or any other value as JSON. This makes `0` and `"0"` equal.
pub(super) fn as_text(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}

/// Deserializes only the value that the remaining `segments` lead to.
struct Lookup<'a> {
    segments: &'a [String],
}

/// The key of an object. It is borrowed from the input unless it has escapes.
#[derive(Deserialize)]
struct Key<'a>(#[serde(borrow)] Cow<'a, str>);

impl<'de> DeserializeSeed<'de> for Lookup<'_> {
    type Value = Option<Value>;

    fn deserialize<D: Deserializer<'de>>(self, parser: D) -> Result<Self::Value, D::Error> {
        if self.segments.is_empty() {
            Value::deserialize(parser).map(Some)
        } else {
            parser.deserialize_any(self)
        }
    }
}

// `deserialize` uses the visitor only while at least one segment remains.
impl<'de> Visitor<'de> for Lookup<'_> {
    type Value = Option<Value>;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("an object or an array")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut fields: A) -> Result<Self::Value, A::Error> {
        // Read to the end of the object: the rest must be valid, and the last of equal keys wins.
        let mut found = None;
        while let Some(Key(key)) = fields.next_key()? {
            if key == self.segments[0] {
                found = fields.next_value_seed(Lookup { segments: &self.segments[1..] })?;
            } else {
                fields.next_value::<IgnoredAny>()?;
            }
        }
        Ok(found)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut elements: A) -> Result<Self::Value, A::Error> {
        // A segment that is not a number skips all elements, and so finds nothing.
        let index = self.segments[0].parse().unwrap_or(usize::MAX);
        for _ in 0..index {
            if elements.next_element::<IgnoredAny>()?.is_none() {
                return Ok(None);
            }
        }
        let found = elements.next_element_seed(Lookup { segments: &self.segments[1..] })?;

        // The parser rejects an array that is not read to its end.
        IgnoredAny.visit_seq(elements)?;
        Ok(found.flatten())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_field_is_what_a_json_pointer_finds() {
        let whole = r#"{"a":[{"b":1},{"b":null},3],"\u0063":{"0":"x"},"d":1,"d":2}"#;
        for json in [whole, &whole[..whole.len() - 1], &format!("{whole}x"), "[]", "7"] {
            for pointer in
                ["", "/a", "/a/0/b", "/a/1/b", "/a/2/b", "/a/3", "/a/b", "/c/0", "/d", "/e"]
            {
                let segments = pointer.split('/').skip(1).map(str::to_owned).collect();
                let path = JsonPath { segments };
                let parsed = serde_json::from_str::<Value>(json).ok();
                let expected = parsed.and_then(|document| document.pointer(pointer).cloned());
                assert_eq!(path.find(json.as_bytes()), expected, "{pointer} in {json}");
            }
        }
    }
}
