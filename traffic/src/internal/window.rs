//! Measured windows that end before their planned time, or that consist of slices.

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
/// closed-loop load.
pub fn due_within(assignment: &Assignment, length_ns: u64) -> Option<u64> {
    schedule::due_within(assignment, length_ns)
}

/// Makes the closed-loop workers of `launcher` follow the returned steps.
pub fn take_turns(launcher: &mut Launcher) -> Turns {
    let Assignment { instances, clients, .. } = &*launcher.assignment;
    launcher.turns.insert(Turns::new(instances.len() as u64 * u64::from(clients.workers))).clone()
}
