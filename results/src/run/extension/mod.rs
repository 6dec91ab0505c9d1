//! Values that a released type has no field for, and that it carries in a JSON value or a map.
//!
//! `RunSettings` has the settings that a plan and a run carry in their scenario. For other JSON
//! values, a type that implements `Extension` gives one key its type. Other code names those keys
//! only to leave them out of a comparison. The remaining files add methods that read a cell's
//! `per_trial` map or the options of its workload.
//!
//! README.md in this folder lists each of these values with its carrier.

mod account;
pub mod advice;
pub mod audits;
pub(crate) mod changes;
pub mod choice;
pub(crate) mod difference;
pub(crate) mod environment;
pub mod keyed;
pub mod over_time;
pub mod period;
pub mod scenario;
mod sequence;
pub(crate) mod serving;
pub mod stops;
mod traffic;
pub mod workload;
