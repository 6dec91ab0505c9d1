//! The time that a trial spent at each number of concurrent requests.

use itertools::Itertools as _;
use text::order::Ordered as _;

/// The time at one number of concurrent requests.
#[derive(Clone, Copy, Default)]
pub(super) struct Level {
    pub(super) time: f64,
    /// The total time that other requests waited meanwhile.
    pub(super) waited: f64,
}

/// A change in the numbers of waiting and active requests.
#[derive(Clone, Copy)]
pub(super) struct Change {
    pub(super) at: f64,
    pub(super) waiting: i32,
    pub(super) active: i32,
}

impl Level {
    /// The time at each number of active requests, from `changes` in any order.
    pub(super) fn all(changes: impl Iterator<Item = Change>) -> Vec<Self> {
        let mut levels: Vec<Self> = Vec::new();
        let mut waiting = 0;
        let mut active = 0;
        let changes = changes.ordered_by(|one, other| one.at.total_cmp(&other.at));
        for (change, next) in changes.tuple_windows() {
            waiting += change.waiting;
            active += change.active;

            let index = usize::try_from(active).unwrap_or(0);
            if levels.len() <= index {
                levels.resize(index + 1, Self::default());
            }
            let length = next.at - change.at;
            levels[index].time += length;
            levels[index].waited += length * f64::from(waiting);
        }
        levels
    }
}
