//! Typed access to the values that plans and runs carry as JSON.

pub use crate::run::extension::keyed::{Extension, Malformed};
