//! What all blocks of a scenario share: YAML, scalar values, diagnostics and the reference.
//!
//! `characters` decodes a file, and `yaml` parses it into a tree of `Node`s with their positions.
//! The reader of a block takes its keys through `Fields`, which reports those that are left over,
//! and parses scalars with `values`. Each problem is a `ValidationError`. `diagnostic` renders it
//! with its source line, in which `secrets` has masked any password.
//!
//! `reference` describes every key once, for the reference page and, with `value_schema`, for the
//! JSON Schema.

pub(crate) mod characters;
pub mod diagnostic;
pub mod fields;
mod k6;
pub mod reference;
pub(crate) mod regexes;
pub mod secrets;
pub(crate) mod spelling;
mod validation_error;
pub mod value_schema;
pub mod values;
pub mod yaml;
