//! Typed access to one key of a JSON object.

use serde::de::DeserializeOwned;
use serde::{Deserialize as _, Serialize};
use serde_json::{Map, Value};

/// A value under a fixed key of a JSON object, its carrier.
pub trait Extension {
    /// The key in the carrier. It is a part of the saved format.
    const KEY: &'static str;

    /// The type of the value.
    type Data: Serialize + DeserializeOwned;

    /// Whether `carrier` has a value other than `null`, well-formed or not.
    fn is_in(carrier: &Value) -> bool {
        !carrier[Self::KEY].is_null()
    }

    /// The value, or `None` if it is absent or `null`.
    fn get(carrier: &Value) -> Result<Option<Self::Data>, Malformed> {
        Option::deserialize(&carrier[Self::KEY])
            .map_err(|error| Malformed { key: Self::KEY.to_owned(), error })
    }

    /// The value in a carrier that this build wrote, or that was validated when it was read.
    fn of(carrier: &Value) -> Option<Self::Data> {
        Self::get(carrier).ok()?
    }

    /// Replaces the value. A `carrier` that is no object becomes one.
    fn set(carrier: &mut Value, data: &Self::Data) {
        if !carrier.is_object() {
            *carrier = Map::new().into();
        }
        carrier[Self::KEY] = serde_json::json!(data);
    }

    /// Removes the value, and returns it unparsed.
    fn take(carrier: &mut Value) -> Option<Value> {
        carrier.as_object_mut()?.shift_remove(Self::KEY)
    }
}

/// The value of an extension does not have its type.
#[derive(Debug, thiserror::Error)]
#[error("`{key}` is malformed: {error}")]
pub struct Malformed {
    pub(super) key: String,
    pub(super) error: serde_json::Error,
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    struct Count;

    impl Extension for Count {
        const KEY: &str = "count";
        type Data = u32;
    }

    #[test]
    fn absent_and_malformed_values_differ() {
        for absent in [json!(null), json!(3), json!({}), json!({ "count": null })] {
            assert_eq!(Count::get(&absent).unwrap(), None);
        }
        let error = Count::get(&json!({ "count": "three" })).unwrap_err().to_string();
        assert!(error.starts_with("`count` is malformed: invalid type"), "{error}");
    }

    #[test]
    fn setting_keeps_the_other_keys() {
        let mut object = json!({ "name": "a", "count": 1 });
        let mut other = json!([]);
        Count::set(&mut object, &2);
        Count::set(&mut other, &2);
        assert_eq!([object, other], [json!({ "name": "a", "count": 2 }), json!({ "count": 2 })]);
    }
}
