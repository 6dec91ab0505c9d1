//! Carries the load of an agent: when operations are due, who takes them, and one instance from its connections to
//! its last recorded event.

pub mod comebacks;
pub(crate) mod contender;
pub mod instance;
pub mod pacer;
mod parts;
pub mod queue;
pub mod schedule;
pub mod worker;
