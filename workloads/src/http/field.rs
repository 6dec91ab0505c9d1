//! Reads one field of a JSON reply, without allocating the others.

use std::borrow::Cow;
use std::fmt;

use serde::Deserialize;
use serde::de::{DeserializeSeed, Deserializer, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde_json::Value;

/// The value that the names and indices in `steps` lead to; `None` if there is none, or `json` is
/// malformed.
pub(super) fn field(json: &[u8], steps: &[String]) -> Option<Value> {
    let json = json.strip_prefix("\u{feff}".as_bytes()).unwrap_or(json);
    let mut parser = serde_json::Deserializer::from_slice(json);
    let found = Path(steps).deserialize(&mut parser).ok()?;
    parser.end().ok().and(found)
}

struct Path<'a>(&'a [String]);

#[derive(Deserialize)]
struct Name<'a>(#[serde(borrow)] Cow<'a, str>);

impl<'de> DeserializeSeed<'de> for Path<'_> {
    type Value = Option<Value>;

    fn deserialize<D: Deserializer<'de>>(self, parser: D) -> Result<Self::Value, D::Error> {
        if self.0.is_empty() {
            Value::deserialize(parser).map(Some)
        } else {
            parser.deserialize_any(self)
        }
    }
}

impl<'de> Visitor<'de> for Path<'_> {
    type Value = Option<Value>;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("an object or an array")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut fields: A) -> Result<Self::Value, A::Error> {
        let mut found = None;
        while let Some(Name(name)) = fields.next_key()? {
            if name == self.0[0] {
                found = fields.next_value_seed(Path(&self.0[1..]))?;
            } else {
                fields.next_value::<IgnoredAny>()?;
            }
        }
        Ok(found)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Self::Value, A::Error> {
        for _ in 0..self.0[0].parse().unwrap_or(usize::MAX) {
            if items.next_element::<IgnoredAny>()?.is_none() {
                return Ok(None);
            }
        }
        let found = items.next_element_seed(Path(&self.0[1..]))?;
        IgnoredAny.visit_seq(items)?;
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
                let steps: Vec<_> = pointer.split('/').skip(1).map(str::to_owned).collect();
                let parsed = serde_json::from_str::<Value>(json).ok();
                let expected = parsed.and_then(|all| all.pointer(pointer).cloned());
                assert_eq!(field(json.as_bytes(), &steps), expected, "{pointer} in {json}");
            }
        }
    }
}
