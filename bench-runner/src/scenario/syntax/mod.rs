//! YAML text, diagnostics and the schema of values.

pub(crate) mod characters;
mod complaint;
pub mod diagnostic;
pub mod fields;
pub mod reference;
pub mod secrets;
pub(crate) mod spelling;
pub mod value_schema;
pub mod values;
pub mod yaml;
