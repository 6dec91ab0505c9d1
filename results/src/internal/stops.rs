//! The responses of a running load, and the rules of `stop-on` that end it.

pub use crate::gate::stop::responses::{Recent, Responses};
pub use crate::gate::stop::rule::StopRule;
pub use crate::gate::stop::streak::Streak;
pub use crate::run::extension::stops::{LoadStop, STOP_FILE};
