//! YAML text, diagnostics and the schema of values.

pub(crate) mod characters;
pub mod diagnostic;
pub mod fields;
pub mod reference;
pub(crate) mod regexes;
pub mod secrets;
pub(crate) mod spelling;
mod validation_error;
pub mod value_schema;
pub mod values;
pub mod yaml;
