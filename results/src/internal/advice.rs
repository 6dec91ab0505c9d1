//! What the runner and the workloads need to try remedies.

pub use crate::advice::need::{Need, workers_max};
pub use crate::advice::rounds::{REMEDIES_MAX, ROUNDS_MAX, Step, TRIALS_MAX, next};
pub use crate::advice::{goal_of, open_target};
pub use crate::report::conclusion::remedies::advise_command;
pub use crate::run::extension::advice::{Advice, Change, Experiment, Goal, Remedy, RemedyKind};
