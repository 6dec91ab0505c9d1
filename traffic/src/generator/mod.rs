//! The load loop of an agent: the arrival schedule, the workers, and the life cycle of an instance.

pub mod comebacks;
mod contender;
pub(crate) mod early_end;
pub mod instance;
pub mod launcher;
pub mod pacer;
mod parts;
pub mod queue;
pub(crate) mod rehearsal;
pub mod schedule;
pub(crate) mod turns;
pub mod worker;
