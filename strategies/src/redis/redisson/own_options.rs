//! Options of a specific Redisson lock, which share a block with the client's options.

use schemars::JsonSchema;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

use super::options::RedissonOptions;
use crate::options;
use crate::strategy::OptionError;

/// Splits `block` into the client's options and the lock's own.
pub(crate) fn read<T>(block: &Value) -> Result<(RedissonOptions, T), OptionError>
where
    T: DeserializeOwned + Default + Serialize,
{
    let Value::Object(both) = block else { return Ok((options::read(block)?, T::default())) };
    let names = options::filled(&T::default());
    let is_own = |(name, _): &(String, Value)| names.get(name).is_some();
    let (own, client): (Map<_, _>, Map<_, _>) = both.clone().into_iter().partition(is_own);
    let client =
        options::read(&Value::Object(client)).map_err(|error| add_known_fields(error, &names))?;
    Ok((client, options::read(&Value::Object(own))?))
}

/// Adds the lock's own options to the valid names that an unknown-field error lists.
fn add_known_fields(mut error: OptionError, names: &Value) -> OptionError {
    if error.message.starts_with("unknown field") && !error.path.contains('.') {
        let names = names.as_object().into_iter().flatten();
        error.message.extend(names.map(|(name, _)| format!(", `{name}`")));
    }
    error
}

/// The client's and the lock's options, with defaults filled in.
pub(crate) fn filled(client: &RedissonOptions, own: &impl Serialize) -> Value {
    merged(options::filled(client), &options::filled(own))
}

/// JSON Schema of the block.
pub(crate) fn schema<T: JsonSchema>() -> Value {
    let mut schema = options::schema::<RedissonOptions>();
    let own = options::schema::<T>();
    for part in ["properties", "$defs"] {
        schema[part] = merged(schema[part].take(), &own[part]);
    }
    schema
}

fn merged(mut all: Value, more: &Value) -> Value {
    if let (Value::Object(all), Value::Object(more)) = (&mut all, more) {
        all.extend(more.clone());
    }
    all
}

#[cfg(test)]
mod tests {
    use serde::Deserialize;
    use serde_json::json;

    use super::*;

    #[derive(Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
    #[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
    struct Own {
        how_many: u32,
    }

    #[test]
    fn client_and_lock_options_share_one_block() {
        let (client, own) = read::<Own>(&json!({ "how-many": 3, "nodelay": false })).unwrap();
        assert_eq!((client.nodelay, own.how_many), (false, 3));
        let all = filled(&client, &own);
        assert_eq!((&all["how-many"], &all["nodelay"]), (&json!(3), &json!(false)));
        assert_eq!(read::<Own>(&all), Ok((client, own)));
        assert_eq!(read::<Own>(&Value::Null), Ok(Default::default()));
    }

    #[test]
    fn errors_name_the_option_and_all_that_are_known() {
        let error = |block| read::<Own>(&block).unwrap_err();
        assert_eq!(error(json!({ "how-many": "x" })).path, "how-many");
        assert_eq!(error(json!({ "nodelay": 1 })).path, "nodelay");
        let unknown = error(json!({ "how-mny": 1 }));
        for name in ["unknown field `how-mny`", "`nodelay`", "`how-many`"] {
            assert!(unknown.message.contains(name), "{unknown}");
        }
    }
}
