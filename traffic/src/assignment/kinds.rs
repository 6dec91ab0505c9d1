//! Serialises maps from backend kinds under the names of the backends. The derived form would be
//! wrong for [`BackendKind::MYSQL`].

use std::collections::BTreeMap;

use serde::de::value::{Error, StrDeserializer};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use strategies::strategy::BackendKind;

/// The kind of the backend `name`.
pub fn named(name: &str) -> Result<BackendKind, Error> {
    if name == BackendKind::MYSQL.backend_name() {
        return Ok(BackendKind::MYSQL);
    }
    BackendKind::deserialize(StrDeserializer::new(name))
}

/// Writes `map` with the names of its kinds.
pub fn serialize<T: Serialize, S: Serializer>(
    map: &BTreeMap<BackendKind, T>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.collect_map(map.iter().map(|(kind, value)| (kind.backend_name(), value)))
}

/// Reads what [`serialize`] wrote.
pub fn deserialize<'de, T: Deserialize<'de>, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<BTreeMap<BackendKind, T>, D::Error> {
    let map = BTreeMap::<String, T>::deserialize(deserializer)?.into_iter();
    let kinds = map.map(|(name, value)| Ok((named(&name)?, value)));
    kinds.collect::<Result<_, Error>>().map_err(serde::de::Error::custom)
}
