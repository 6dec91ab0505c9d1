//! Values that a released type has no field for, and that it carries in a JSON value or a map.
//!
//! ARCHITECTURE.md lists each of them with its carrier.

pub(crate) mod changes;
pub(crate) mod environment;
pub(crate) mod keyed;
pub(super) mod open_violations;
pub(crate) mod scenario;
mod sequence;
pub(crate) mod serving;
pub(crate) mod workload;
