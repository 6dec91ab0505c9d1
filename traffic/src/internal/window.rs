//! Measured windows that end before their planned time, consist of slices, or have listed arrivals.

use results::internal::arrivals::Visits;

use crate::assignment::Assignment;
pub use crate::generator::early_end::EarlyEnd;
use crate::generator::launcher::Launcher;
use crate::generator::schedule;
pub use crate::generator::turns::{Step, Turns};

/// The signal that ends the window of the instances of `launcher`.
pub fn early_end(launcher: &Launcher) -> EarlyEnd {
    launcher.early_end.clone()
}

/// The number of operations scheduled in the first `length_ns` of the window; `None` for
/// closed-loop load. `visits` are the arrivals of a replay or a crowd.
pub fn due_within(assignment: &Assignment, visits: Option<&Visits>, length_ns: u64) -> Option<u64> {
    schedule::due_within(assignment, visits, length_ns)
}

/// Makes the instances of `launcher` send `visits` instead of the schedule of their assignment.
pub fn follow(launcher: &mut Launcher, visits: Visits) {
    launcher.visits = Some(visits.into());
}

/// Makes the closed-loop workers of `launcher` follow the returned steps.
pub fn take_turns(launcher: &mut Launcher) -> Turns {
    let Assignment { instances, clients, .. } = &*launcher.assignment;
    launcher.turns.insert(Turns::new(instances.len() as u64 * u64::from(clients.workers))).clone()
}
