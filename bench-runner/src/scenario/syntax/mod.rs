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
pub(crate) mod diagnostic;
pub(crate) mod fields;
mod k6;
pub(crate) mod reference;
pub(crate) mod regexes;
pub(crate) mod secrets;
pub(crate) mod spelling;
mod validation_error;
pub(crate) mod value_schema;
pub(crate) mod values;
pub(crate) mod yaml;
