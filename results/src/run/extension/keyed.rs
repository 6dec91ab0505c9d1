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
            .map_err(|error| Malformed { key: Self::KEY, error })
    }

    /// Replaces the value. A `carrier` that is no object becomes one.
    fn set(carrier: &mut Value, data: &Self::Data) {
        if !carrier.is_object() {
            *carrier = Map::new().into();
        }
        carrier[Self::KEY] = serde_json::json!(data);
    }
}

/// The value of an extension does not have its type.
#[derive(Debug, thiserror::Error)]
#[error("`{key}` is malformed: {error}")]
pub struct Malformed {
    key: &'static str,
    error: serde_json::Error,
}
